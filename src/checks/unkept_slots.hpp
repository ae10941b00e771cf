// Logical slots that a change of primary would lose, and the commands that keep them.
#pragma once

#include "checks/facts.hpp"

namespace matriarch::checks {

// A logical slot in use on the primary that the next one would not have.
struct UnkeptSlot {
  std::string name, says;
  std::string remedy;  // the command that keeps it, without the program
};

// Not the permanent ones that a standby has yet to copy: its member key tells of those.
std::vector<UnkeptSlot> find_unkept_slots(const Facts& facts);

}  // namespace matriarch::checks
