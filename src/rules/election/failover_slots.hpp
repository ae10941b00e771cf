// Slots that PostgreSQL 17 and later synchronize to the standbys.
#pragma once

#include <set>
#include <string>

#include "rules/engine/facts.hpp"

namespace matriarch::rules {

// On a primary: the slots that its successor should have.
std::set<std::string> failover_slots(const Situation& s);

// On a standby that synchronizes slots: the slots that have no copy that would survive its promotion.
std::set<std::string> unfinished_slots(const Situation& s);
// On a primary: the logical slots that are copied to no standby, so that their consumers will not find them on the next
// primary.
std::vector<std::string> unkept_slots(const Situation& s);

}  // namespace matriarch::rules
