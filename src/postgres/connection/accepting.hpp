// Whether the postmaster still takes connections, apart from what a session then has to wait for: a disk, a lock on a
// catalog, an answer of LDAP.
#pragma once

#include "postgres/formats/conninfo.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

// Connects, says nothing and waits until the server hangs up, which only a process does that it has forked for us. A
// refusal is an answer, too. False when nobody reacted until the deadline, or the queue of connections is full.
asio::awaitable<bool> accepts_connections(Conninfo address, Deadline deadline);

// Whether a server answers a login there, if only to refuse it. So its certificate has passed the sslmode of `address`.
// Blocks, for up to its connect_timeout.
bool answers_login(const Conninfo& address);

}  // namespace matriarch::postgres
