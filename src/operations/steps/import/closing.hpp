// Closing a side: applications cannot connect to its databases, because their CONNECT privileges are revoked.
//
// A connection limit would also lock out the import's own role if that is not a superuser. Read-only defaults are no
// barrier, because any client can override them.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Revokes CONNECT, and saves the privileges in our schema. On a side that is already closed, it revokes the privileges
// that were granted since.
void lock_out(Database& database, Side side);
void let_in(Database& database, Side side);

// Terminates the sessions of roles that are locked out of these databases, and returns their number.
int end_sessions(Session& server, const Words& databases);
// The login roles that lock_out() does not affect.
Words never_locked_out(const Sides& sides, Session& server);
// Why the side cannot be closed now, or empty if it can.
std::string why_not_closable(const Sides& sides, Session& server);

// Closes the writable side, waits until the inactive side has all its commits, and copies the sequences and the CONNECT
// privileges to the inactive side. Afterwards both sides are closed.
void hand_over(Sides& sides);

}  // namespace matriarch::operations::importing
