// What members remember of what happened (Matriarch members only).
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ctl/showing/event_text.hpp"
#include "ctl/reaching/history_sources.hpp"

namespace matriarch::ctl {

// Of all members, merged by time. `after` holds the last id seen of each member that has answered, and moves on.
std::vector<MemberEvent> fetch_events(Context& context, const model::Cluster& cluster, std::map<std::string, std::uint64_t>& after, std::size_t last = 0);

// What a member answers; nothing when that is no list.
std::optional<std::vector<MemberEvent>> read_events(const std::string& body, const std::string& member);

// One story of all members' events: each once, though several tell it, and in words.
class EventStory {
 public:
  // Those that are new since the last call. `last`: of each member at most so many; 0: all.
  std::vector<MemberEvent> read_on(Context& context, const HistorySources& sources, std::size_t last = 0);
  // Who has never answered.
  std::vector<std::string> silent_members(const model::Cluster& cluster) const;

 private:
  std::map<std::string, std::uint64_t> after_;
  std::vector<MemberEvent> told_;
};

}  // namespace matriarch::ctl
