// Before its server stops, a synchronous standby asks to leave the synchronous set, so that no commit waits for it.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Check this before the server stops. True if commits wait for this standby, and its wait to be released has not timed
// out.
bool must_leave_sync_first(const Situation& s);
Plan leave_sync(const Situation& s);

}  // namespace matriarch::rules
