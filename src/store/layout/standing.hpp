// What a failover depends on and GET /cluster leaves out, for clients that check a cluster through a member's API:
// {"members": {NAME: {...}}, "quorum": N, "offers_takeover": BOOL, "fenced": [NAME]}.
#pragma once

#include <boost/json.hpp>

#include "model/cluster.hpp"

namespace matriarch::store::layout {

// Everybody may read it, so it names no session.
boost::json::object standing_document(const model::Cluster& cluster);
// What cannot be read is left out.
void add_standing(model::Cluster& cluster, const boost::json::value& document);

}  // namespace matriarch::store::layout
