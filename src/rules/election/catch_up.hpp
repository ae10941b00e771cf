// A switchover lets its candidates catch up while the old primary still serves, because every client has to wait for
// whatever they replay afterwards.
#pragma once

#include <string>
#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// These duties maintain Memory::catch_up.
std::vector<Rule> catch_up_duties();

bool candidates_must_catch_up(const Situation& s);
Plan await_catch_up(const Situation& s);
bool catch_up_is_overdue(const Situation& s);
// One sentence for each candidate that is behind.
std::vector<std::string> why_candidates_are_behind(const Situation& s);

// True if commits should wait for this standby too: a switchover names it, and it is close enough not to delay them.
bool joins_for_switchover(const Situation& s, const model::MemberName& name, const model::WalSender& sender);
// The named candidate is not synchronous, and there is time left for it to become so.
bool candidate_must_become_synchronous(const Situation& s);
Plan await_synchronous_candidate(const Situation& s);
// Empty if the candidate is synchronous, or need not be.
std::string why_candidate_is_not_synchronous(const Situation& s, bool it_streams);

}  // namespace matriarch::rules
