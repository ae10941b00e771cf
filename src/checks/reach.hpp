// What the members' answers together say about the primary, where one node's own view would mislead.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// In a store without a leader: why a failover to `candidate` might create a second primary. Empty if there is no such
// sign.
std::string sign_of_another_primary(const Facts& facts, const std::string& candidate);

// A member that runs as a primary and will not get the leader key automatically, as after a manual promotion in a
// paused cluster. When the pause ends its agent stops it, and a rewind may delete what was written on it. Empty if
// there is no such member.
std::string primary_without_key(const Facts& facts);

// What the operator must make sure of before a failover in a paused cluster, where the old primary may still run
// unnoticed. Empty if there is nothing.
std::string caution_before_failover(const Facts& facts);

// While the embedded store has no quorum and no member is known to reach one: its voting members that respond on no
// port, like a host that is off. They may also be behind a network partition.
std::vector<std::string> voters_to_start(const Facts& facts);

// The standbys, if there are several and none of them can connect to the running primary.
std::vector<std::string> standbys_shut_out(const Facts& facts);

// How long the primary's commits have waited for a standby, once the wait is longer than a load peak explains.
std::optional<double> seconds_commits_wait(const Facts& facts);

}  // namespace matriarch::checks
