// When a standby's replay takes priority over its readers. At all other times max_standby_streaming_delay decides.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

std::vector<Rule> replay_duties();

}  // namespace matriarch::rules
