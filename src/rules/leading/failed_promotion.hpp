// When a promotion is refused, fails or hangs, the lock holder steps down in favour of a member that has every
// acknowledged commit.
//
// By then the holder has made itself the only member of the synchronous set, so no other member may be promoted. But
// the holder has acknowledged nothing yet, so a member with all of its WAL lacks nothing. The holder records those
// members in /sync before it releases the lock. The promote signal cannot be taken back, so after the signal the holder
// first makes sure that no commit can be acknowledged (docs/reference/invariants.md S5).
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table "situation", because these rules apply both during a task and between tasks.
std::vector<Rule> failed_promotion_duties();
Rule overdue_promotion_verdict();
Rule overdue_preparation_verdict();
Rule lingering_preparation_verdict();

// For the table "leader".
Rule await_successor_verdict();
Rule refused_promotion_verdict();
Rule failed_promotion_verdict();

bool is_being_promoted(const Situation& s);
// Kills a server that does not accept writes yet, releases the lock, and lets the other members go first.
Plan stop_and_give_way(const Situation& s, const std::string& why);

}  // namespace matriarch::rules
