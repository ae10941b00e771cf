// How this server comes to be complete, and so gets its vote (docs/reference/invariants.md S31).
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> completeness_duties();

}  // namespace matriarch::rules
