// Whom rows ask, and the rows that find out who is there.
#pragma once

#include "checks/facts.hpp"
#include "operations/machines/state_machine.hpp"

namespace matriarch::operations {

// Those of `names` that take part in the operation, and whose part has not been left for later.
Words present(const Turn& turn, Words names);
// The holder of the leader key, if it runs as the primary; else null.
const model::Member* serving_primary(const model::Cluster& cluster);
// That, or the leader of a standby cluster whose server runs.
const model::Member* serving_leader(const model::Cluster& cluster);
// The name of the primary, or none.
Words whoever_leads(const Turn& turn);

inline constexpr Whom kEverybody{"all members", [](const Turn& turn) { return present(turn, turn.operation.all()); }};
inline constexpr Whom kThePrimary{"the primary",
                                  [](const Turn& turn) { return present(turn, {turn.operation.primary}); }};
inline constexpr Whom kTheStandbys{"the standbys",
                                   [](const Turn& turn) { return present(turn, turn.operation.standbys()); }};
inline constexpr Whom kTheLate{"those that were silent", [](const Turn& turn) { return turn.operation.late; }};
// Once the cluster serves again, it may fail over.
inline constexpr Whom kTheLeader{"whoever leads", whoever_leads, true};

// Notes the primary and the members in the operation. With a primary, the members are those whose servers run now;
// without one, all whose agents do, and `primary` is empty.
void note_present_members(Turn& turn);
// The same, and there must be a primary.
void note_running_members(Turn& turn);

// Of a member that has a key, or is one of the other site. Else empty.
std::string api_url_of(const model::Cluster& cluster, const std::string& member);
// Whether what is sent to that member's API is encrypted, or stays on this host.
bool has_private_api(const Turn& turn, const std::string& member);
// Throws Failure unless that holds for all of them. `command` is the one that takes --allow-plain-http.
void require_private_apis(const Turn& turn, const Words& members, std::string_view secrets, std::string_view command);

// A row that calls the members' API. It does not fail when a call does: its `then` judges the reports.
Rows call(std::string name, std::string_view whom, const std::function<Calls(const Turn&)>& calls);
// "status code=401, (no auth header received)" or "connection refused".
std::string answer_text(const Report& report);
// Asks everybody who has a key how it is.
Rows look_at_members();
// What look_at_members() has found, for the `then` of that row.
std::vector<checks::MemberFacts> members_seen(const Turn& turn);

Rows patch_configuration(std::string name, json::object (*patch)(const Turn&));

}  // namespace matriarch::operations
