// Whether the postmaster still takes connections, apart from what a session then has to wait for: a disk, a lock on a
// catalog, an answer of LDAP.
#pragma once

#include "postgres/formats/conninfo.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

enum class Reception {
  kAnswer,     // a refusal is one, too
  kSilence,    // nobody reacted until the deadline, or the queue of connections is full
  kNoProcess,  // the postmaster could not fork: the only error that it sends unasked
};

// Connects, says nothing and waits until the server hangs up, which only a process does that it has forked for us.
asio::awaitable<Reception> knock_without_a_word(Conninfo address, Deadline deadline);

// Whether a server answers a login there, if only to refuse it. So its certificate has passed the sslmode of `address`.
// Blocks, for up to its connect_timeout.
bool answers_login(const Conninfo& address);

}  // namespace matriarch::postgres
