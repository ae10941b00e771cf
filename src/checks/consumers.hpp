// The logical consumers, and which of their slots a change of the primary would lose.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// A logical slot in use on the primary that the next one would not have.
struct UnkeptSlot {
  std::string name, says;
  model::NextStep remedy;  // the command that keeps it
  bool restarts_standbys = true;
};

// Whether the standby's key in the store says that it is to get a copy of this slot, and has none yet.
bool says_it_lacks(const model::Member& standby, const std::string& slot);

// A standby that says it lacks its copy of a failover slot does not count here: the check `lacks_slots` names that.
std::vector<UnkeptSlot> find_unkept_slots(const Facts& facts);

// Permanent logical slots that the primary has not made.
std::vector<std::string> find_unmade_slots(const Facts& facts);

struct Consumer {
  std::string member;
  model::PhysicalOrLogicalSlot slot;
  std::uint64_t lag_bytes = 0;
  bool is_on_standby = false;  // a standby cannot hold its consumer back until the synchronous standbys have a commit
};

// The consumers on the primary first. A standby's copy of a slot has no consumer, and is left out.
std::vector<Consumer> consumers_of(const Facts& facts);

}  // namespace matriarch::checks
