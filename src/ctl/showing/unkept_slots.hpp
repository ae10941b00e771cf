// Warns of logical slots that a change of primary would lose.
#pragma once

#include "ctl/reaching/facts.hpp"

namespace matriarch::ctl {

// Before a change of primary. Returns their names.
boost::json::array warn_of_unkept_slots(Context& context, const Facts& facts);

// One question to the leader, so that a cluster without any need not wait for the answers of all members.
bool leader_has_logical_slots(Context& context, const model::Cluster& cluster);

}  // namespace matriarch::ctl
