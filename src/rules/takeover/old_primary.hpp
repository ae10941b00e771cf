// The primary's part in a fast failover: it vetoes the failover, doubts that it is still the primary, or finds that it
// was replaced.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> old_primary_duties();
Rule deposed_verdict();
Rule cut_off_verdict();

}  // namespace matriarch::rules
