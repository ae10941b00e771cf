// Asking for the leader key, and giving it back.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

bool asked_for_the_lock_already(const Situation& s);
Plan acquire(const Situation& s, std::string says);
// The key carries our name, but not from this run of the agent: it is bound to our session, unless it is gone
// meanwhile.
Plan take_over_own_key(const Situation& s);
// Releases the key. Only for a holder that has not been promoted.
Plan give_back(const Situation& s, std::string why);

// This node has given the lock back for a standby that is ready sooner. If that one does not take it, this node does.
bool has_just_yielded(const Situation& s);

}  // namespace matriarch::rules
