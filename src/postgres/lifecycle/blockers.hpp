// Other people's sessions that block a standby's replay or a fast shutdown, and how they are terminated.
#pragma once

#include <map>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Sets node().replay_blockers (PostgreSQL manual, "Handling Query Conflicts").
asio::awaitable<void> learn_replay_blockers(LocalServer& local, Deadline deadline);

// Ends those sessions in the background (ports::Postgres::free_replay). PostgreSQL itself does so only after
// max_standby_streaming_delay, also in a promotion, and reads no new value of that setting while it waits.
void free_replay(const std::shared_ptr<LocalServer>& local, std::string reason);

// On a read-only member, terminates the transactions that are older than its --longest-report, because they hold back
// the primary's vacuum.
asio::awaitable<void> end_overlong_reports(LocalServer& local);

struct ConnectedClient {
  model::ClientSession session;
  bool is_behind = false;  // a WAL sender with much left to send
};

// In a fast shutdown PostgreSQL waits without a limit: for all sessions to end; for logical consumers to acknowledge,
// and for other receivers to read (WalSndWaitStopping); and after its last checkpoint for those receivers to
// acknowledge it (WalSndDone).
struct StopBlockers {
  std::map<int, ConnectedClient> clients;  // by pid
  bool another_site_takes_over = false;    // every receiver gets all WAL, unless it stops responding
  // How long a primary with rows in unlogged tables waits for sessions before it is killed, which would empty those
  // tables.
  model::Milliseconds to_keep_unlogged_rows{0};
  bool was_fenced = false;
};

// To be called just before the signal to stop: a server that stops answers no query.
asio::awaitable<std::map<int, ConnectedClient>> connected_clients(LocalServer& local, Deadline deadline);

// Until the postmaster is gone: terminates the WAL senders of non-members when their time is up, and kills the server
// when a session or such a sender does not exit.
asio::awaitable<void> keep_stop_free(std::shared_ptr<LocalServer> local, ProcessId postmaster,
                                     std::shared_ptr<StopBlockers> blockers);

}  // namespace matriarch::postgres
