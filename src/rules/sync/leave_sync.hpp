// A synchronous standby asks for its release before its server stops, so that no commit waits for it.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Commits wait for this standby, and it has not waited for its release for too long: before its server stops.
bool must_leave_sync_first(const Situation& s);
Plan leave_sync(const Situation& s);

}  // namespace matriarch::rules
