// The user's WAL archive, for the cases in which the agent runs archive_command or restore_command itself.
#pragma once

#include <string>

#include "postgres/formats/archive_backlog.hpp"
#include "postgres/local_server.hpp"
#include "postgres/repair/source_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// The files of pg_wal, with their archive status. Blocking: for the file threads.
model::Result<WalFiles> list_wal_files(const std::string& data_directory, model::Timeline timeline);

// The value of a setting according to the configuration files. Empty: it is not set, or could not be read.
asio::awaitable<std::string> configured(LocalServer& local, std::string name);

// Archives the WAL that the server had not archived yet, and that a rewind would lose. WAL after the point where
// `leader` left that timeline is omitted: a standby that restores from the archive would replay it, and diverge. WAL
// from `below` on is omitted too, because the primary archives it.
asio::awaitable<void> archive_leftovers(LocalServer& local, const Remote& leader, std::optional<model::Lsn> below);

// For a primary that has stopped cleanly: archives the pending files, then the one with its shutdown checkpoint.
asio::awaitable<void> archive_to_the_end(LocalServer& local);

// In its asynchronous mode pgBackRest sends the files that are marked as ready, whichever file it is given. Our calls
// turn that mode off by an environment variable, which has no effect if the command itself has the options. True for
// such a command.
bool serves_only_ready_files(const std::string& command);
// Sends one file of pg_wal by this archive_command.
asio::awaitable<Outcome> send_to_archive(LocalServer& local, std::string command, std::string file);
// In pg_wal/archive_status, NAME.ready tells the server's archiver to send a file, and NAME.done that it need not.
enum class ArchiveStatus { kReady, kDone };
// Gives the file that mark. A failure is logged.
asio::awaitable<void> mark_file(LocalServer& local, std::string file, ArchiveStatus status);

// The restore_command as the user wrote it, even on a primary. Empty: there is none.
std::string restore_command_of(const LocalServer& local);

struct ArchiveAnswer {
  std::uint64_t size = 0;   // 0: it was not found
  bool has_failed = false;  // the file may exist nevertheless
};
// Whether restore_command finds the file. Nothing is kept.
asio::awaitable<ArchiveAnswer> ask_archive(LocalServer& local, std::string file, model::Milliseconds limit);

// Fetches one file into pg_wal. A failure is logged.
asio::awaitable<bool> fetch_wal(LocalServer& local, const std::string& restore_command, const std::string& file);

}  // namespace matriarch::postgres
