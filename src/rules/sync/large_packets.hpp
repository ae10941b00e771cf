// A network that drops the primary's large packets, as after a change of the MTU. Its lease and its probes pass, while
// WAL and the applications' rows do not.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// While commits hang: sends each standby a packet of full size.
Rule large_packets_duty();

// For the first seconds of a hang, unless such a packet has arrived somewhere. No standby is given up meanwhile, or
// none could take over.
bool large_packets_may_be_lost(const Situation& s);

// Twice in a row, on the way to every standby. It takes several: a single one may be at fault itself.
bool large_packets_are_lost(const Situation& s);

}  // namespace matriarch::rules
