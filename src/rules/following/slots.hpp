// Permanent logical slots of a standby: without a copy of them their consumers would miss changes after its promotion.
#pragma once

#include <string>
#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// The primary has such slots, this standby lacks them, and nothing speaks against copying them now.
bool must_copy_slots(const Situation& s);
// Published in the member key, so that standbys take turns: each is restarted for it.
bool awaits_or_copies_slots(const Situation& s);
// A copy that was just made, and is about to be restarted for slots that it can get now: it is not in service before.
bool new_copy_lacks_slots(const Situation& s);
std::vector<Rule> slot_copying_duties();
std::vector<Rule> slot_copying_rows();

}  // namespace matriarch::rules
