// A switchover lets its candidates catch up while the old primary still serves: what they replay afterwards, every
// client waits for.
#pragma once

#include <string>
#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// They keep Memory::catch_up.
std::vector<Rule> catch_up_duties();

bool candidates_must_catch_up(const Situation& s);
Plan await_catch_up(const Situation& s);
bool catch_up_is_overdue(const Situation& s);
// A sentence for each.
std::vector<std::string> why_candidates_are_behind(const Situation& s);

// Commits are to wait for this standby too: a switchover names it, and it is near enough not to hold them up.
bool joins_for_switchover(const Situation& s, const model::MemberName& name, const model::WalSender& sender);
// The named candidate is not synchronous, and there is time left for it to become so.
bool candidate_must_become_synchronous(const Situation& s);
Plan await_synchronous_candidate(const Situation& s);
// Empty: it is, or need not be.
std::string why_candidate_is_not_synchronous(const Situation& s, bool it_streams);

}  // namespace matriarch::rules
