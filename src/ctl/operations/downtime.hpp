// The steps that a restore and a major upgrade share: out of service, and back in.
#pragma once

#include "ctl/operations/operation.hpp"

namespace matriarch::ctl {

PlannedStep forbid_failover(Operation& operation);
// The primary first, so that the standbys get all its WAL. Leaves "checkpoint" in the record, unless that has
// "without_primary": then the servers may be in any state. Returns the primary's answer.
boost::json::object stop_servers(Operation& operation, const std::string& step_of_primary = "stop");
void hold_members(const Members& members);
// REQUIRES: every member is held.
void reset_store(const Members& members, const std::string& system_id);
// The same, but the pause goes on.
void reset_store_in_pause(const Members& members, const std::string& system_id);
// Starts the primary without a time as a standby, which would empty its unlogged tables, and releases it. False: it has
// not stopped cleanly, or the pause has ended; release_to_lead() starts it then. Throws StepFailed if it does not
// start.
bool start_primary_in_pause(const Members& members);
void allow_failover(const Operation& operation);
// Returns when one of them serves as the primary.
void release_to_lead(const Members& members, const Words& names);
// Returns when they stream.
void release_to_follow(const Members& members, const Words& names);
// A failure is only told, for the cluster serves. `status` keeps it in view.
void take_first_backup(const Members& members);

}  // namespace matriarch::ctl
