// What a member remembers about earlier leaders.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// True if the previous leader had the same fault a moment ago. The next leader would then get it as well.
bool follows_the_lead(const Situation& s, model::TroubleKind kind);

std::vector<Rule> predecessor_duties();

}  // namespace matriarch::rules
