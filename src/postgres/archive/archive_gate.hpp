// Keeps a standby from waiting for its archive when it turns to an upstream, and when it is promoted; and from reading
// an archive whose files it would mistake.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Makes restore_command find nothing, ends a call that is under way, and keeps the server from sleeping between its
// attempts to stream. Lasts for model::kReconnectFor, and longer while the server replays what it has in pg_wal.
void skip_archive(const std::shared_ptr<LocalServer>& local);
// Ends the skipping, also where an earlier agent began it.
asio::awaitable<void> allow_archive(std::shared_ptr<LocalServer> local);
// The same for an agent that ends, and may leave the server running.
void leave_archive_allowed(LocalServer& local);

// Shuts this node out of its archive or lets it in again, as formats/own_timelines.hpp says. The decision is kept in a
// file, and outlasts the agent. After an error the server must not be started.
asio::awaitable<Outcome> review_archive(std::shared_ptr<LocalServer> local);
// The same in the background, if this node is shut out or belongs to a standby cluster.
void review_archive_soon(const std::shared_ptr<LocalServer>& local);
// Lets this node in whatever its timelines are. A rewind needs the WAL that this site wrote itself.
asio::awaitable<Outcome> reopen_archive(std::shared_ptr<LocalServer> local);

// Ends a running archive_cleanup_command. It holds up the checkpointer, which promotions and stops need, and its next
// call makes up for it.
void interrupt_cleanup(LocalServer& local);

// A promotion that skips the archive must still not reuse the number of a timeline there, such as that of a trial
// restore. This looks for their history files in the background, unless the last search began less than `unless_within`
// ago. The result goes to site.archive_gate.
void look_for_timelines(const std::shared_ptr<LocalServer>& local, model::Milliseconds unless_within);

// As ports::Postgres says.
asio::awaitable<void> consult_archive(std::shared_ptr<LocalServer> local, model::ArchiveReading reading);
// To be called repeatedly during the promotion that follows. Skips the archive, unless consult_archive() has decided to
// read it and the time for that is not up.
void pace_archive(const std::shared_ptr<LocalServer>& local, model::Lsn replayed);

}  // namespace matriarch::postgres
