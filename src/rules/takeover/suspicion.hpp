// A standby watches the primary's host, and begins to fence it when it falls silent.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> suspicion_duties();

}  // namespace matriarch::rules
