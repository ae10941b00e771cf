// When a primary may be replaced before its lease ends (docs/takeover.md).
#pragma once

#include "model/cluster.hpp"
#include "model/settings.hpp"

namespace matriarch::succession {

// The condition that is missing; empty: the leader may offer a take-over, if it has a synchronous standby.
std::string why_no_offer(const model::Cluster& cluster, const model::DynamicSettings& settings);
bool is_offered(const model::Cluster& cluster);

// A former primary may still run and have standbys, whatever the leader key says.
bool somebody_is_deposed(const model::SyncKey& record);

// By its own key.
bool is_standby_on(const model::Member& member, model::Timeline timeline);

// How many unplanned changes of the primary there were lately beyond what is borne, and then some: 0, all is calm.
int changes_too_many(const model::Cluster& cluster, const model::DynamicSettings& settings, model::WallTime now);

}  // namespace matriarch::succession
