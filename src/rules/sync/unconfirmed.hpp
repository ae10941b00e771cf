// Strict mode: a primary that crashed is a primary again only when the standbys have its last commits.
//
// What waited for a standby is hidden by shared memory alone. After a crash it is there for every reader, and would
// vanish again with the next failover. So the server comes up as a standby, sends its WAL, and is promoted then. Who
// reads from it meanwhile has the promise of any standby: none. An operator's restart takes the same way while a voter
// is away. Without strict mode only a quorum needs care, because its voters outlast a promotion.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Of a lock holder whose server is down: it starts as a standby.
bool own_wal_must_be_shared(const Situation& s);

// Of a former primary that is to be promoted with a quorum, without strict mode: its voters could elect one that lacks
// what it is about to show.
bool voters_lack_own_wal(const Situation& s);

// Of a running primary: a standby that could take over is not connected, and would not get the last WAL from the stop.
bool restart_would_show_unconfirmed(const Situation& s);

// For the table of the promotion.
Rule share_own_wal_verdict();

}  // namespace matriarch::rules
