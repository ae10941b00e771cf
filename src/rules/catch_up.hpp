// A switchover lets its candidates catch up while the old primary still serves: what they replay afterwards, every
// client waits for.
#pragma once

#include <string>
#include <vector>

#include "rules/rule.hpp"

namespace matriarch::rules {

// They keep Memory::catch_up.
std::vector<Rule> catch_up_duties();

bool candidates_must_catch_up(const Situation& s);
Plan await_catch_up(const Situation& s);
bool catch_up_is_overdue(const Situation& s);
// A sentence for each.
std::vector<std::string> why_candidates_are_behind(const Situation& s);

}  // namespace matriarch::rules
