// When a primary may be replaced before its lease ends (docs/fast-failover.md).
#pragma once

#include "model/cluster.hpp"
#include "model/settings.hpp"

namespace matriarch::succession {

// The condition that is missing. Empty if the leader may offer a fast failover, provided that it has a synchronous
// standby.
std::string why_no_offer(const model::Cluster& cluster, const model::DynamicSettings& settings);
bool is_offered(const model::Cluster& cluster);

// A former primary may still run and have standbys, whatever the leader key says.
bool somebody_is_deposed(const model::SyncKey& record);

// According to the member's own key.
bool is_standby_on(const model::Member& member, model::Timeline timeline);

// Counts the unplanned changes of the primary within failover_window: 1 when they reach failover_backoff_after, and one
// more for each further change. 0: fewer, or there is no limit.
int changes_too_many(const model::Cluster& cluster, const model::DynamicSettings& settings, model::WallTime now);

}  // namespace matriarch::succession
