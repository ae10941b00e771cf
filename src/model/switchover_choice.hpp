// Which standby a switchover chooses when the operator names none. The primary decides with these functions, and the
// command uses them to predict whose cache to warm.
#pragma once

#include <string>
#include <tuple>

#include "model/cluster.hpp"

namespace matriarch::model {

inline bool may_succeed(const Member& member, bool is_synchronous) {
  return member.is_running() && fitness_of(member.notes) == Fitness::kFit && member.notes.lacks_slots.empty() &&
         !(is_synchronous && member.tags.nosync());
}

// The greater value is preferred. A standby that is already synchronous need not be made synchronous first.
inline auto preference_in_switchover(const Member& member, const Cluster& cluster, const std::string& site_of_primary,
                                     bool replays_slowly) {
  return std::tuple(member.tags.failover_priority(), member.site() == site_of_primary, !replays_slowly,
                    cluster.sync.is_voter(member.name));
}

}  // namespace matriarch::model
