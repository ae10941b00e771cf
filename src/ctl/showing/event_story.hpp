// The merged events of all members, as sentences. An event that several members report appears once.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/history_sources.hpp"
#include "ctl/context.hpp"
#include "ctl/showing/event_text.hpp"

namespace matriarch::ctl {

class EventStory {
 public:
  // `names_sessions`: the members are asked for the users and applications of sessions, which needs admin credentials.
  explicit EventStory(bool names_sessions = false) : names_sessions_(names_sessions) {}
  // The events that are new since the last call. `last` limits the number from each member; 0 means all.
  std::vector<MemberEvent> read_on(Context& context, const client::HistorySources& sources, std::size_t last = 0);
  // The members that have never answered.
  std::vector<std::string> silent_members(const model::Cluster& cluster) const;

 private:
  bool names_sessions_;
  std::map<std::string, std::uint64_t> after_;
  std::vector<MemberEvent> told_;
};

}  // namespace matriarch::ctl
