// What operators have requested: from the cluster in /failover, and from this node through its API.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// True if the request in /failover governs the election: it is readable, and neither scheduled for later nor stale.
bool request_is_in_force(const Situation& s);
// True if an operator's failover names this node, whatever data that loses.
bool was_asked_for(const Situation& s);
// "switchover", "manual failover" or "failover".
std::string_view action_name(const Situation& s);

const model::OperatorWish* wish_of(const Situation& s, model::OperatorWish::Kind kind);
// An operator waits for a restart or a reinitialization.
bool server_is_asked_for(const Situation& s);
// Like server_is_asked_for(), and also true if a scheduled restart is due.
bool wish_needs_the_server(const Situation& s);

}  // namespace matriarch::rules
