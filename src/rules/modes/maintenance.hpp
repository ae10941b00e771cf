// Work on one member, and the end of what was announced with a time.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// An operator works on this member: what he stopped stays stopped.
bool is_in_maintenance(const Situation& s);
// Of a stopped server: whether it runs again is the operator's business, and its files are not touched.
bool stays_down_in_pause(const Situation& s);
bool stays_down_in_maintenance(const Situation& s);
bool stays_down_for_manual_work(const Situation& s);
bool stays_down(const Situation& s);  // for any reason of the operator's
// Who led in a pause and was lost before it is known to have heard of its end; empty: nobody. No lease ends a primary that believes in a pause:
// it was cut off, or left without its agent. Also in the configuration, for agents that are restarted meanwhile.
model::MemberName primary_of_the_pause(const Situation& s);
// Of a view with a leader: the one that is remembered tells more of what that leader may believe.
bool would_forget_a_pause(const Situation& s);
std::vector<Rule> maintenance_duties();

}  // namespace matriarch::rules
