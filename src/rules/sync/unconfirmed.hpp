// In strict mode, a primary that crashed becomes a primary again only when the standbys have its last commits.
//
// A commit that waits for a standby is hidden from readers by shared memory alone. After a crash it is visible to every
// reader, and would disappear again with the next failover. So the server starts as a standby, sends its WAL, and is
// promoted afterwards. A client that reads from it meanwhile has the same guarantee as on any standby: none. An
// operator's restart takes the same path while a synchronous standby is disconnected. Without strict mode only a quorum
// needs this care, because its voters stay in /sync across a promotion.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For a lock holder whose server is down: true if it has to start as a standby.
bool own_wal_must_be_shared(const Situation& s);

// For a former primary that is to be promoted with a quorum, without strict mode: true if its voters could elect a
// member that lacks commits which this node is about to make visible.
bool voters_lack_own_wal(const Situation& s);

// For a running primary: true if a standby that could take over is not connected, and would not receive the last WAL
// during the shutdown.
bool restart_would_show_unconfirmed(const Situation& s);

// For the table "promotion".
Rule share_own_wal_verdict();

}  // namespace matriarch::rules
