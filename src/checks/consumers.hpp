// The logical consumers, and which of their slots a change of the primary would lose.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// A logical slot in use on the primary that the next one would not have.
struct UnkeptSlot {
  std::string name, says;
  std::string remedy;  // the command that keeps it, without the program
  bool restarts_standbys = true;
};

// By its member key: it is set to get a copy, and has none yet.
bool says_it_lacks(const MemberFacts& standby, const std::string& slot);

// Not those that a standby says it lacks.
std::vector<UnkeptSlot> find_unkept_slots(const Facts& facts);

// Permanent logical slots that the primary has not made.
std::vector<std::string> find_unmade_slots(const Facts& facts);

struct Consumer {
  std::string member;
  model::PhysicalOrLogicalSlot slot;
  std::uint64_t lag_bytes = 0;
  bool is_on_standby = false;  // which does not know what the synchronous standbys have
};

// Those of the primary first. A standby's copy of a slot has no consumer.
std::vector<Consumer> consumers_of(const Facts& facts);

}  // namespace matriarch::checks
