// The winner of an election yields to a standby that would accept writes clearly sooner.
//
// The winner has every acknowledged commit, and acknowledges nothing while it is in recovery. The other standbys follow
// the holder of the lock, so they fetch from it the WAL that they lack. Once a faster one has flushed all of it, the
// winner names that one in /sync and gives the lock back (docs/reference/invariants.md S5). Its own replay continues
// meanwhile, so the wait costs nothing.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table "promotion", before the record with which this node would be promoted.
std::vector<Rule> yielding_verdicts();

}  // namespace matriarch::rules
