// Keeps a standby from waiting for its archive when it switches to an upstream, and when it is promoted. Also keeps it
// from reading an archive whose files it would mistake for another site's.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Makes restore_command find nothing, ends a running call, and keeps the server from sleeping between its attempts to
// stream. Lasts for model::kReconnectFor, and longer while the server replays what it has in pg_wal.
void skip_archive(const std::shared_ptr<LocalServer>& local);
// Ends the skipping, even if an earlier agent began it.
asio::awaitable<void> allow_archive(std::shared_ptr<LocalServer> local);
// The same, for an agent that exits and may leave the server running.
void leave_archive_allowed(LocalServer& local);

// Disables or re-enables reading the archive on this node, as formats/own_timelines.hpp describes. The decision is kept
// in a file, and outlasts the agent. After an error the server must not be started.
asio::awaitable<Outcome> review_archive(std::shared_ptr<LocalServer> local);
// The same in the background, if this node is shut out or belongs to a standby cluster.
void review_archive_soon(const std::shared_ptr<LocalServer>& local);
// Re-enables reading the archive regardless of timelines. A rewind needs the WAL that this site wrote itself.
asio::awaitable<Outcome> reopen_archive(std::shared_ptr<LocalServer> local);

// Ends a running archive_cleanup_command. It blocks the checkpointer, which promotions and shutdowns need, and its next
// call does the remaining work.
void interrupt_cleanup(LocalServer& local);

// A promotion that skips the archive must still not reuse the number of a timeline there, such as that of a restore
// test. This searches for their history files in the background, unless the last search began less than `unless_within`
// ago. The result goes to local->archive_gate.
void look_for_timelines(const std::shared_ptr<LocalServer>& local, model::Milliseconds unless_within);

// See ports::Postgres.
asio::awaitable<void> consult_archive(std::shared_ptr<LocalServer> local, model::ArchiveReading reading);
// To be called repeatedly during the promotion that follows. Skips the archive, unless consult_archive() has decided to
// read it and the time for that is not up.
void pace_archive(const std::shared_ptr<LocalServer>& local, model::Lsn replayed);

}  // namespace matriarch::postgres
