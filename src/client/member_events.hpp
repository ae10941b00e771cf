// What members remember of what happened (Matriarch members only).
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/client.hpp"


namespace matriarch::client {

struct MemberEvent {
  std::string at, member, kind;  // the time as ISO 8601
  std::uint64_t id = 0;          // counts per member
  boost::json::object details;
  std::string severity = {}, text = {};  // "info", "warning" or "error"; the sentence follows the member's name
};

// Those of one moment keep their order.
void sort_by_time(std::vector<MemberEvent>& events);

// Of all members, merged by time. `after` holds the last id seen of each member that has answered, and moves on.
// With `names_sessions`, a member that has withheld the details of sessions is asked again, with the login.
std::vector<MemberEvent> fetch_events(Client& context, const model::Cluster& cluster, std::map<std::string, std::uint64_t>& after, std::size_t last = 0,
                                      bool names_sessions = false);

// What a member answers; nothing when that is no list.
std::optional<std::vector<MemberEvent>> read_events(const std::string& body, const std::string& member);

}  // namespace matriarch::client
