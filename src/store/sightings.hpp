// When one agent last saw each member, and what the roster should therefore say. Pure.
#pragma once

#include <map>
#include <optional>

#include "model/cluster.hpp"

namespace matriarch::store {

// Beyond this number the oldest entries of absent members are dropped. Otherwise the roster would grow forever where
// each new host has a new name.
inline constexpr std::size_t kMostAbsentMembers = 64;
// `last_seen` of a present member is written this often. That bounds its error when no agent sees the member go, as in
// a power cut of all hosts.
inline constexpr std::chrono::minutes kRosterRenewal{10};

class Sightings {
 public:
  // A removed member counts as back when its key has been there for `time_to_leave` since.
  void note(const model::Cluster& cluster, model::WallTime now, model::Milliseconds ttl,
            model::Milliseconds time_to_leave);
  // Call it when the store is unreachable. Keys in the next view may be left over from members that are gone, as in the
  // very first view.
  void interrupt() { watching_since_.reset(); }
  // The roster to write; nothing while the stored one is right. REQUIRES: `cluster` was passed to the last note().
  std::optional<model::Roster> next_roster(const model::Cluster& cluster, model::WallTime now) const;

 private:
  struct Sighting {
    model::Revision first_revision;  // of its key in the first view
    model::WallTime at{};
    std::optional<model::WallTime> back_at;  // of a removed member whose key is there
  };
  std::map<model::MemberName, Sighting> seen_;
  std::optional<model::WallTime> watching_since_;
};

}  // namespace matriarch::store
