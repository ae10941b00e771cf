// When a standby goes past its archive. PostgreSQL asks restore_command before every attempt to stream and several
// times in a promotion, and waits for it without a limit.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Whether everything that was confirmed is here. For the view in which the lock was won: the winner rewrites /sync.
bool has_all_confirmed_wal(const Situation& s);
// For the promotion of this node.
model::ArchiveReading archive_reading(const Situation& s);

std::vector<Rule> reconnecting_duties();

}  // namespace matriarch::rules
