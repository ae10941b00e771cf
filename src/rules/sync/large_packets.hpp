// A network that drops the primary's large packets, as after a change of the MTU. Its lease and its probes pass, while
// WAL and the applications' rows do not. No commit need hang for that: the rows may never get to the server.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Sends each standby a packet of full size now and then, and at once when commits hang or one was lost. It takes
// several standbys: a single one may be at fault itself.
Rule large_packets_duty();

// For the first seconds of a hang, unless such a packet has arrived somewhere. No standby is given up meanwhile, or
// none could take over.
bool large_packets_may_be_lost(const Situation& s);

// Twice in a row, on the way to every standby.
bool large_packets_are_lost(const Situation& s);

}  // namespace matriarch::rules
