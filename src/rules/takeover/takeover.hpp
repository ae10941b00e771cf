// A standby's part in a fast failover, once the primary is fenced in /sync.
//
// This is the ordinary election, run as if the key of the fenced holder were free. So every reason that keeps a standby
// from being promoted applies here too. The last steps are in takeover_table() in engine/tables.hpp.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// The observation without the key of a fenced holder. Returns nothing if there is no such key, and the view stands as
// it is.
std::optional<model::Observation> view_without_void_key(const Situation& s);

// While a fenced member may run as a primary, a standby cuts its stream before it votes.
std::vector<Rule> cut_duties();

}  // namespace matriarch::rules
