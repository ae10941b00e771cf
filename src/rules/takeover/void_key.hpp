// A take-over is the ordinary race, run as if the key of the fenced holder were free. So every reason that keeps a
// standby from leading holds for it too.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Nothing: the view stands as it is.
std::optional<model::Observation> view_without_void_key(const Situation& s);

}  // namespace matriarch::rules
