// The part of the primary in a take-over: it vetoes, doubts, or finds itself replaced.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> old_primary_duties();
Rule deposed_verdict();
Rule cut_off_verdict();

}  // namespace matriarch::rules
