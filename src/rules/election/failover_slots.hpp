// Slots that PostgreSQL 17 and later copy to the standbys by themselves.
#pragma once

#include <set>
#include <string>

#include "rules/engine/facts.hpp"

namespace matriarch::rules {

// Of a primary: those that its successor should have.
std::set<std::string> failover_slots(const Situation& s);

// Of a standby that is set to copy them: those of which no copy would outlive its promotion.
std::set<std::string> unfinished_slots(const Situation& s);
// Of a primary: the logical slots of which no standby gets a copy, so that their consumers miss them on the next one.
std::vector<std::string> unkept_slots(const Situation& s);

}  // namespace matriarch::rules
