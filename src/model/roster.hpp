// The members that belong to a cluster. A member's own key expires with its session; its entry here stays.
#pragma once

#include <map>
#include <string>

#include "model/names.hpp"
#include "model/time.hpp"

namespace matriarch::model {

struct RosterEntry {
  enum class State { kPresent, kLost, kRemoved };
  State state = State::kPresent;
  WallTime last_seen{};
  std::string conn_url = {}, api_url = {};
  std::string unit = {};  // its systemd unit; empty: not known
  bool is_removed() const { return state == State::kRemoved; }
  bool operator==(const RosterEntry&) const = default;
};

struct Roster {
  std::map<MemberName, RosterEntry> entries;
  Revision revision;  // of the record that it was read from
  bool has_removed(const MemberName& name) const { return entries.contains(name) && entries.at(name).is_removed(); }
  bool operator==(const Roster&) const = default;
};

// The exit code of an agent whose member was removed. The same as system::kRemoved.
inline constexpr int kExitRemoved = 79;

}  // namespace matriarch::model
