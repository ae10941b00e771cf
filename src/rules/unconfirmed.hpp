// Strict mode: a primary that crashed shows its last commits only when a standby has them.
//
// What waited for a standby is hidden by shared memory alone. After a crash it is there for every reader, and would
// vanish again with the next failover. So the server comes up as a standby, sends its WAL, and is promoted then. That
// delays no commit, since none is confirmed before a standby has caught up.
#pragma once

#include "rules/rule.hpp"

namespace matriarch::rules {

// Strict mode, and another member's server runs that could receive this one's WAL.
bool own_wal_must_be_shared(const Situation& s);

// For the table of the promotion.
Rule share_own_wal_verdict();

}  // namespace matriarch::rules
