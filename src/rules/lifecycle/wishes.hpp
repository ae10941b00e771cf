// What operators asked this node for: restart, reinitialize.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Wishes that need no server: schedules are kept, dropped, refused.
std::vector<Rule> wish_duties();

}  // namespace matriarch::rules
