// A promotion that is refused, fails or hangs gives way to a member that has every confirmed commit.
//
// The holder has made itself the only member of the synchronous set by then, so nobody else may lead. But it has
// confirmed nothing yet, and whoever has all its WAL lacks nothing: it records those members before it gives the lock
// back. The signal to promote cannot be taken back, so after the signal it first makes sure that no commit could be
// confirmed (docs/reference/invariants.md S5).
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table "situation": they hold with a task and between two.
std::vector<Rule> failed_promotion_duties();
Rule overdue_promotion_verdict();
Rule overdue_preparation_verdict();
Rule lingering_preparation_verdict();

// For the table "leader".
Rule await_successor_verdict();
Rule refused_promotion_verdict();
Rule failed_promotion_verdict();

bool is_being_promoted(const Situation& s);
// Kills a server that takes no writes yet, gives the lock back, and lets the others go first.
Plan stop_and_give_way(const Situation& s, const std::string& why);

}  // namespace matriarch::rules
