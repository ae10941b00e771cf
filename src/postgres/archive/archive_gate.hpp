// Keeps a standby from waiting for its archive when it turns to an upstream, and when it is promoted; and from reading
// an archive whose files it would mistake.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// For model::kReconnectFor, and on while the server replays what it has in pg_wal: restore_command finds nothing, one
// under way is ended, and the server does not sleep between its attempts.
void skip_archive(const std::shared_ptr<Site>& site);
// Ends that, also where an earlier agent began it.
asio::awaitable<void> allow_archive(std::shared_ptr<Site> site);
// The same for an agent that ends, and may leave the server running.
void leave_archive_allowed(Site& site);

// Shuts this node out of its archive or lets it in again, as formats/own_timelines.hpp says. That outlasts the agent.
// An error: the server must not be started.
asio::awaitable<Outcome> review_archive(std::shared_ptr<Site> site);
// The same in the background, where it can change something.
void review_archive_soon(const std::shared_ptr<Site>& site);
// For a rewind, which needs the WAL that this site wrote itself.
asio::awaitable<Outcome> reopen_archive(std::shared_ptr<Site> site);

// An archive_cleanup_command holds up the checkpointer, which promotions and stops need. The next one does its work.
void interrupt_cleanup(Site& site);

// A promotion that skips the archive must still pass over its timelines, as that of a trial restore. Looks for them in
// the background, unless the last look is younger than this; the result goes to site.archive_gate.
void look_for_timelines(const std::shared_ptr<Site>& site, model::Milliseconds unless_within);

// As ports::Postgres says.
asio::awaitable<void> consult_archive(std::shared_ptr<Site> site, model::ArchiveReading reading);
// Again and again during the promotion that follows: skips the archive unless it is to be read, and its time is not up.
void pace_archive(const std::shared_ptr<Site>& site, model::Lsn replayed);

}  // namespace matriarch::postgres
