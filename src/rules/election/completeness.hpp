// How this server becomes complete, and thereby gets its vote (docs/reference/invariants.md S31).
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> completeness_duties();

}  // namespace matriarch::rules
