// From standby to primary.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// The user's script; none, or exit code 0: success.
asio::awaitable<Outcome> run_pre_promote(std::shared_ptr<Site> site);
// The highest that its server, control file, history files and archive tell of.
asio::awaitable<ports::PostgresResult<model::Timeline>> newest_timeline(std::shared_ptr<Site> site);
// Takes back what a promotion that did not come about has put into pg_wal.
asio::awaitable<void> stay_standby(Site& site);
// Signals the server, which begins `timeline`, and returns when it has left recovery, that is, accepts writes.
asio::awaitable<Outcome> promote_server(std::shared_ptr<Site> site, model::Timeline timeline, model::Milliseconds timeout);
// PostgreSQL only warns of a recovery_end_command that fails.
void interrupt_recovery_end(Site& site);

}  // namespace matriarch::postgres
