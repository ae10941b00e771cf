// Keeping node() true: the status query, and events between two of them.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Only the query; node() gets what it says. Also watches the processes at the other ends of replication, so that their
// end is an event.
asio::awaitable<Outcome> query_status(std::shared_ptr<Site> site, Deadline deadline);

// Looks several times a second while something matters that no process tells: senders of a primary with synchronous
// replication, a standby that does not stream. Ends with the postmaster.
asio::awaitable<void> watch_replication(std::shared_ptr<Site> site, ProcessId process);

// Opens a new connection to a primary each loop_wait: node().unanswered_since tells how long that has been in vain.
asio::awaitable<void> watch_connecting(std::shared_ptr<Site> site, ProcessId process);

// How a client would be received now. Rejected: the server is starting, recovering or stopping.
enum class Welcome { kAccepted, kRejected, kNone };
asio::awaitable<Welcome> knock(Site& site);

}  // namespace matriarch::postgres
