// When one agent has seen each member, and what the roster should therefore say. Pure.
#pragma once

#include <map>
#include <optional>

#include "model/cluster.hpp"

namespace matriarch::store {

// Where every new host has a new name, the oldest entries of absent members go.
inline constexpr std::size_t kMostAbsentMembers = 64;
// For a member that is lost while nobody looks, as in a power cut of all hosts.
inline constexpr std::chrono::minutes kRosterRenewal{10};

class Sightings {
 public:
  // A removed member counts as back when its key has been there for `time_to_leave` since.
  void note(const model::Cluster& cluster, model::WallTime now, model::Milliseconds ttl,
            model::Milliseconds time_to_leave);
  // The store is out of reach: the next view is a first one.
  void interrupt() { watching_since_.reset(); }
  // Nothing while the roster is right. REQUIRES: `cluster` was noted last.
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
