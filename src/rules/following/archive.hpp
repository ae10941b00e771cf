// When a standby skips its archive. PostgreSQL runs restore_command before every attempt to stream and several times in
// a promotion, and waits for it without a timeout.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Whether this node has every acknowledged commit. Call this on the view in which the lock was won, since the winner
// rewrites /sync.
bool has_all_confirmed_wal(const Situation& s);
// How the promotion of this node reads the archive.
model::ArchiveReading archive_reading(const Situation& s);

std::vector<Rule> reconnecting_duties();

}  // namespace matriarch::rules
