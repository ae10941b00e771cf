// The clients that hold up a fast stop. PostgreSQL waits, without a limit: for all sessions to end; for logical
// consumers to confirm, and for other receivers to read (WalSndWaitStopping); and after its last checkpoint for those
// to confirm it (WalSndDone).
#pragma once

#include <map>

#include "postgres/site.hpp"

namespace matriarch::postgres {

struct ConnectedClient {
  model::ClientSession session;
  bool is_behind = false;  // a WAL sender with much left to send
};

struct StopBlockers {
  std::map<int, ConnectedClient> clients;  // by pid
  bool another_site_takes_over = false;    // whoever receives WAL gets all of it, unless it falls silent
  bool was_fenced = false;
};

// Just before the signal: a server that stops answers no query.
asio::awaitable<std::map<int, ConnectedClient>> connected_clients(Site& site, Deadline deadline);

// Until the postmaster is gone: ends the senders to receivers that are no members when their time is up, and fences the
// server when a session or such a sender does not end.
asio::awaitable<void> keep_stop_free(std::shared_ptr<Site> site, ProcessId postmaster,
                                     std::shared_ptr<StopBlockers> blockers);

}  // namespace matriarch::postgres
