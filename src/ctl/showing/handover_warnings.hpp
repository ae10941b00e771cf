// What a planned change of primary would cost: logical slots, and sessions that are terminated.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "client/facts.hpp"
#include "ctl/context.hpp"

namespace matriarch::ctl {

// Warns of each logical slot that the next primary would lack. Returns their names.
boost::json::array warn_of_unkept_slots(Context& context, const Facts& facts);
// Throws Failure unless `slots` is empty.
void refuse_loss_of(const boost::json::array& slots);

// Asks only the leader, so that a cluster without logical slots need not wait for the answers of all members.
bool leader_has_logical_slots(Context& context, const model::Cluster& cluster);

// For a dry run. Queries the members whose sessions would be terminated, and prints a line for each that has any.
// Returns the sessions by member. `candidate` may be empty.
boost::json::object tell_sessions_in_the_way(Context& context, const model::Cluster& cluster,
                                             const std::string& candidate);

}  // namespace matriarch::ctl
