// The user's archive of WAL, where we call its commands ourselves.
#pragma once

#include <string>

#include "postgres/formats/archive_backlog.hpp"
#include "postgres/local_server.hpp"
#include "postgres/repair/source_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// The files of pg_wal, with their marks for the archiver. Blocking: for the file threads.
model::Result<WalFiles> list_wal_files(const std::string& data_directory, model::Timeline timeline);

// The value of a setting as the configuration files give it; empty: none, or it could not be asked.
asio::awaitable<std::string> configured(LocalServer& local, std::string name);

// Archives what the server had not archived yet, and a rewind would lose. WAL behind the point where `leader` left its
// timeline is left out: a standby that restores from the archive would replay it, and go another way than the leader.
// WAL from `below` on is left out too, because the leader sends it.
asio::awaitable<void> archive_leftovers(LocalServer& local, const Remote& leader, std::optional<model::Lsn> below);

// For a primary that has stopped cleanly: archives the files that wait, then the one with its shutdown checkpoint.
asio::awaitable<void> archive_to_the_end(LocalServer& local);

// In its asynchronous mode pgBackRest sends what is marked as ready, whichever file it is given. Our calls turn that
// mode off by a variable, which does not work if the command itself has the options. True for such a command.
bool serves_only_ready_files(const std::string& command);
// Sends one file of pg_wal by this archive_command.
asio::awaitable<Outcome> send_to_archive(LocalServer& local, std::string command, std::string file);
// In pg_wal/archive_status, NAME.ready tells the server's archiver to send a file, NAME.done that nobody has to.
enum class ArchiveStatus { kReady, kDone };
// Gives the file that mark. A failure is logged.
asio::awaitable<void> mark_file(LocalServer& local, std::string file, ArchiveStatus status);

// The restore_command as the site wrote it, also on a primary; empty: there is none.
std::string restore_command_of(const LocalServer& local);

struct ArchiveAnswer {
  std::uint64_t size = 0;   // 0: it was not found
  bool has_failed = false;  // it may be there all the same
};
// Whether restore_command finds the file. Nothing is kept.
asio::awaitable<ArchiveAnswer> ask_archive(LocalServer& local, std::string file, model::Milliseconds limit);

// Fetches one file into pg_wal. A failure is logged.
asio::awaitable<bool> fetch_wal(LocalServer& local, const std::string& restore_command, const std::string& file);

}  // namespace matriarch::postgres
