// The logical consumers, and which of their slots a change of the primary would lose.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// A logical slot that is in use on the primary, and that the next primary would not have.
struct UnkeptSlot {
  std::string name, says;
  model::NextStep remedy;  // the command that preserves the slot
  bool restarts_standbys = true;
};

// Whether the standby's key in the store says that it should get a copy of this slot, but has none yet.
bool says_it_lacks(const model::Member& standby, const std::string& slot);

// A standby that reports a missing copy of a failover slot does not count here: the check `lacks_slots` covers it.
std::vector<UnkeptSlot> find_unkept_slots(const Facts& facts);

// Permanent logical slots that the primary has not created.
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
