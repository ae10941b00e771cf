// The sets of members that rows address, and the rows that find out which members are present.
#pragma once

#include "checks/facts.hpp"
#include "operations/machines/state_machine.hpp"

namespace matriarch::operations {

// Those of `names` that take part in the operation, and whose steps have not been postponed.
Words present(const Turn& turn, Words names);
// The holder of the leader key, if it runs as the primary; else null.
const model::Member* serving_primary(const model::Cluster& cluster);
// As serving_primary(), or the leader of a standby cluster if its server is running.
const model::Member* serving_leader(const model::Cluster& cluster);
// The name of the primary, or none.
Words whoever_leads(const Turn& turn);

inline constexpr Whom kEverybody{"all members", [](const Turn& turn) { return present(turn, turn.operation.all()); }};
inline constexpr Whom kThePrimary{"the primary",
                                  [](const Turn& turn) { return present(turn, {turn.operation.primary}); }};
inline constexpr Whom kTheStandbys{"the standbys",
                                   [](const Turn& turn) { return present(turn, turn.operation.standbys()); }};
inline constexpr Whom kTheLate{"the members that were unreachable",
                               [](const Turn& turn) { return turn.operation.late; }};
// The cluster may fail over once it is online again.
inline constexpr Whom kTheLeader{"the current primary", whoever_leads, true};

// Records the primary and the members in the operation. With a primary, the members are those whose servers are
// running. Without one, they are all whose agents are running, and `primary` is empty.
void note_present_members(Turn& turn);
// The same, but throws Failure if there is no primary.
void note_running_members(Turn& turn);

// For a member that has a key in the store, or belongs to the other site. Otherwise empty.
std::string api_url_of(const model::Cluster& cluster, const std::string& member);
// Whether what is sent to that member's API is encrypted, or stays on this host.
bool has_private_api(const Turn& turn, const std::string& member);
// Throws Failure unless all `members` have a private API. `command` is the command that takes --allow-plain-http.
void require_private_apis(const Turn& turn, const Words& members, std::string_view secrets, std::string_view command);

// A row that calls the members' API. A failed call does not fail the row: its `then` evaluates the reports.
Rows call(std::string name, std::string_view whom, const std::function<Calls(const Turn&)>& calls);
// "status code=401, (no auth header received)" or "connection refused".
std::string answer_text(const Report& report);
// Asks every member that has a key in the store for its status.
Rows look_at_members();
// What look_at_members() has found, for the `then` of that row.
std::vector<checks::MemberFacts> members_seen(const Turn& turn);

Rows patch_configuration(std::string name, json::object (*patch)(const Turn&));

}  // namespace matriarch::operations
