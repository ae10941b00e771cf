// The winner of an election yields to a standby that would accept writes clearly sooner.
//
// The winner has every acknowledged commit, and acknowledges nothing while it is in recovery. The other standbys follow
// the holder of the lock, so they fetch from it the WAL that they lack. Once a faster standby has flushed all of that
// WAL, the winner names the standby in /sync and releases the lock (docs/reference/invariants.md S5). The winner's own
// replay continues meanwhile, so the wait costs nothing.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table "promotion", before the record with which this node would be promoted.
std::vector<Rule> yielding_verdicts();

}  // namespace matriarch::rules
