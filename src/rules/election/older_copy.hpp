// The last primary comes back from an older copy, and has the lock.
//
// Nothing in the store tells that commits are missing. A standby that has more of its WAL does, and is left
// the lock. It has all that is here, too: so where no standby is on record as synchronous, it is put there first.
//
// Or the store is the older copy, and names as the last primary one that was replaced since.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table of the promotion: only the holder of the lock writes /sync (docs/invariants.md S7).
Rule await_standbys_verdict();
Rule ask_for_heir_verdict();
Rule name_heir_verdict();
Rule leave_lock_to_heir_verdict();
Rule forgotten_failover_under_lock_verdict();

// For the table of the race.
Rule forgotten_failover_verdict();

}  // namespace matriarch::rules
