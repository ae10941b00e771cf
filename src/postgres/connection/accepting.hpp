// Whether the postmaster still accepts connections, regardless of what a session then has to wait for: a disk, a lock
// on a catalog, or an answer from LDAP.
#pragma once

#include "postgres/formats/conninfo.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

enum class Reception {
  kAnswer,     // a refusal counts as an answer
  kSilence,    // no reaction before the deadline, or the listen queue is full
  kNoProcess,  // the postmaster could not fork: the only error that it sends unasked
};

// Connects, sends nothing, and waits until the server closes the connection. Only a process that the postmaster has
// forked for us does that.
asio::awaitable<Reception> knock_without_a_word(Conninfo address, Deadline deadline);

// Whether a server there answers a connection attempt, if only to refuse it. Its certificate has then passed the
// sslmode of `address`. Blocks for up to its connect_timeout.
bool answers_login(const Conninfo& address);

}  // namespace matriarch::postgres
