// While a fenced member may run as a primary, a standby cuts its stream before it votes.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> cut_duties();

}  // namespace matriarch::rules
