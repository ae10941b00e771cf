// A standby probes the primary's host, and starts to fence it when the host stops answering.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> suspicion_duties();

}  // namespace matriarch::rules
