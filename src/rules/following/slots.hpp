// Permanent logical slots of a standby: without a copy of them their consumers would miss changes after its promotion.
#pragma once

#include <string>
#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// True if the primary has such slots, this standby lacks them, and they can be copied now.
bool must_copy_slots(const Situation& s);
// Published in the member key, so that standbys take turns: copying the slots needs a restart.
bool awaits_or_copies_slots(const Situation& s);
// True for a standby that was just created, and is about to be restarted for slots that it can get now. It is not in
// service until then.
bool new_copy_lacks_slots(const Situation& s);
std::vector<Rule> slot_copying_duties();
std::vector<Rule> slot_copying_rows();

}  // namespace matriarch::rules
