#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// The request in /failover is due, addressed to this leader, and another member can take over.
bool request_can_be_met(const Situation& s);

}  // namespace matriarch::rules
