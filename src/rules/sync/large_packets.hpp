// Detects a network that drops the primary's large packets, as after a change of the MTU. Lease renewals and probes get
// through, while WAL and the applications' rows do not. Commits do not necessarily hang, since the rows may never reach
// the server.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Sends each standby a full-size packet periodically, and at once when commits hang or such a packet was lost. This
// needs several standbys, since a single one may be at fault itself.
Rule large_packets_duty();

// True for the first seconds in which commits hang, unless a full-size packet has reached some standby. No standby
// leaves the synchronous set meanwhile, or none could take over.
bool large_packets_may_be_lost(const Situation& s);

// True if two packets in a row were lost on the way to every standby.
bool large_packets_are_lost(const Situation& s);

}  // namespace matriarch::rules
