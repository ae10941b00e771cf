// A standby that replays clearly slower than another is the last choice for the synchronous role.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// A standby that is already synchronous counts as too slow only after it has been slow for a while.
bool is_too_slow(const Situation& s, const model::MemberName& name);

// Keeps that part of SyncProgress up to date.
Rule slow_standbys_duty();

}  // namespace matriarch::rules
