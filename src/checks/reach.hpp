// What the members' answers together say of the primary, where one node's own view would mislead.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// In a store without a leader: why a failover to `candidate` might make a second primary. Empty: nothing says so.
std::string sign_of_another_primary(const Facts& facts, const std::string& candidate);

// A member that runs as a primary and will not get the leader key by itself, as after a promotion by hand in a pause.
// When the pause ends its agent stops it, and a rewind may delete what was written there. Empty: there is none.
std::string primary_without_key(const Facts& facts);

// What the operator must make sure of before a failover in a pause, where the old primary may still run unseen. Empty:
// nothing.
std::string caution_before_failover(const Facts& facts);

// While the embedded store lacks its majority and nobody is known to reach one: its voting members that are silent
// altogether, as a host is that is off. They may also be behind a broken network.
std::vector<std::string> voters_to_start(const Facts& facts);

// The standbys, if there are several and none of them can connect to the running primary.
std::vector<std::string> standbys_shut_out(const Facts& facts);

// For how long the primary's commits have waited for a standby, once that is more than a busy moment.
std::optional<double> seconds_commits_wait(const Facts& facts);

}  // namespace matriarch::checks
