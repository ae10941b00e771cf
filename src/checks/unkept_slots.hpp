// Logical slots that a change of primary would lose, and the commands that keep them.
#pragma once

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

}  // namespace matriarch::checks
