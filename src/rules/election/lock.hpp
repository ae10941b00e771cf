// Acquiring and releasing the leader key.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

bool asked_for_the_lock_already(const Situation& s);
Plan acquire(const Situation& s, std::string says);
// The key has our name, but was created by an earlier run of the agent. Binds it to our session, unless it has
// disappeared meanwhile.
Plan take_over_own_key(const Situation& s);
// Releases the key. Only for a holder that has not been promoted.
Plan give_back(const Situation& s, std::string why);

// This node has released the lock for a standby that is ready sooner. If that standby does not acquire it, this node
// does.
bool has_just_yielded(const Situation& s);

}  // namespace matriarch::rules
