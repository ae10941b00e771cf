#include "postgres/archive/wal_archive.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <vector>

#include "postgres/files/timeline_ends.hpp"
#include "postgres/formats/archive_command.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/interruptible.hpp"
#include "postgres/formats/recovery_settings.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/local_server.hpp"
#include "system/fd.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

FileResult set_archive_status(const std::string& data_directory, const std::string& file, ArchiveStatus status) {
  const std::string stem = fmt::format("{}/pg_wal/archive_status/{}", data_directory, file);
  std::string wanted = stem + ".done", other = stem + ".ready";
  if (status == ArchiveStatus::kReady) wanted.swap(other);
  const mode_t mode = file_mode_in(data_directory);
  if (::rename(other.c_str(), wanted.c_str()) == 0) return {};
  if (errno == ENOENT && system::Fd(::open(wanted.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode))) return {};
  return std::unexpected(fmt::format("could not create {}: {}", wanted, std::generic_category().message(errno)));
}

constexpr model::Milliseconds kArchiveLimit(600'000);

std::vector<std::string> ready_files(const std::string& data_directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator entry(data_directory + "/pg_wal/archive_status", error), end; !error && entry != end;
       entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (!is_ready_file(name)) continue;
    name.erase(name.rfind(".ready"));
    if (fs::exists(fmt::format("{}/pg_wal/{}", data_directory, name), error)) names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  return names;
}

// Whether a WAL file, such as "0000000A0000000100000003", ends before the primary left that timeline.
bool is_common(const std::string& file, std::uint64_t size, const Remote& leader) {
  const model::Timeline timeline{static_cast<std::uint32_t>(std::stoul(file.substr(0, 8), nullptr, 16))};
  if (timeline >= leader.timeline) return false;
  const auto left_at = switch_point(leader.history, timeline);
  return !left_at || file.substr(0, 24) < wal_file_name(timeline, *left_at, size);
}

// Runs the command as the server does: in the data directory, with a relative path.
Command call_of(const LocalServer& local, const std::string& command, const std::string& file,
                const std::string& here) {
  const std::map<char, std::string> values{{'p', "pg_wal/" + here}, {'f', file}, {'r', "000000010000000000000001"}};
  Command call{.argv = {"/bin/sh", "-c", fill_placeholders(command, values)},
               .working_directory = local.directory.real_path};
  // Also for restore_command: an asynchronous call takes a lock that the server's archiver then cannot get.
  if (!serves_only_ready_files(command)) call.environment = {"PGBACKREST_ARCHIVE_ASYNC=n"};
  return call;
}

asio::awaitable<Outcome> run_in_shell(LocalServer& local, Command request, std::string what) {
  const auto outcome = co_await run_child(local.files, std::move(request), deadline_in(kArchiveLimit));
  if (outcome && outcome->success()) co_return Outcome();
  co_return failure(fmt::format("{} {}", what, outcome ? outcome->describe() : outcome.error()));
}

// Whether the outcome leaves open that the file exists. Most commands use one exit code both for "not found" and for
// their failures. Codes above 125 are the shell's, or ssh's.
bool tells_nothing(const std::string& command, const CommandResult& outcome) {
  const int highest_for_absent = command.contains("pgbackrest") ? 1 : 125;
  return outcome.timed_out || outcome.status.by_signal || outcome.status.value > highest_for_absent;
}

// Empty: the server does not archive.
asio::awaitable<std::string> command_in_force(LocalServer& local) {
  const std::string mode = co_await configured(local, "archive_mode");
  if (mode != "on" && mode != "always") co_return std::string();
  co_return co_await configured(local, "archive_command");
}

asio::awaitable<bool> archive_file(LocalServer& local, std::string command, std::string file) {
  const auto sent = co_await send_to_archive(local, std::move(command), file);
  if (sent)
    co_await mark_file(local, file, ArchiveStatus::kDone);
  else
    local.warn(sent.error().what);
  co_return sent.has_value();
}

asio::awaitable<void> archive_ready(LocalServer& local, std::string command, std::optional<Remote> leader,
                                    std::optional<model::Lsn> below) {
  auto list = [path = local.data_directory(), leader = std::move(leader), below] {
    auto files = ready_files(path);
    if (leader) {
      std::erase_if(files, [&](const std::string& file) {
        std::error_code failed;
        const std::uintmax_t size = fs::file_size(path + "/pg_wal/" + file, failed);
        if (failed || size == 0) return true;  // an empty file is useless
        return !is_common(file, size, *leader) || (below && start_of_wal_file(file.substr(0, 24), size) >= *below);
      });
    }
    return files;
  };
  const auto files = co_await on_file_thread(local.files, std::move(list));
  for (const auto& file : files) co_await archive_file(local, command, file);
}

}  // namespace

asio::awaitable<std::string> configured(LocalServer& local, std::string name) {
  std::vector<std::string> arguments{"-D", local.data_directory(), "-C", name, "--config-file=" + local.paths().conf()},
      environment{"LC_ALL=C"};
  const auto outcome =
      co_await run_tool(local, "postgres", std::move(arguments), std::move(environment), local.tool_deadline());
  co_return outcome && outcome->success() ? std::string(trim(outcome->output)) : std::string{};
}

asio::awaitable<void> archive_leftovers(LocalServer& local, const Remote& leader, std::optional<model::Lsn> below) {
  std::string command = co_await command_in_force(local);
  if (!command.empty()) co_await archive_ready(local, std::move(command), leader, below);
}

asio::awaitable<void> archive_to_the_end(LocalServer& local) {
  constexpr int kTries = 10;
  const auto control = local.board.now().control;
  if (!control || control->cluster_state != "shut down") co_return;
  const std::string last = control->checkpoint_redo_wal_file, command = co_await command_in_force(local);
  if (command.empty()) {
    local.info("Not archiving latest checkpoint WAL file. Archiving is not configured.");
    co_return;
  }
  co_await archive_ready(local, command, std::nullopt, std::nullopt);
  for (int attempt = 1; attempt <= kTries; ++attempt) {
    const bool archived = co_await archive_file(local, command, last);
    if (archived) co_return local.info(fmt::format("archived {}, which contains the shutdown checkpoint", last));
    if (attempt < kTries) co_await sleep_for(model::Milliseconds(1000));
  }
  local.log(
      ports::Level::kError,
      fmt::format("could not archive {}, which contains the shutdown checkpoint. A DR site that replicates only from "
                  "the archive needs this file before it is promoted, or this site cannot become its standby",
                  last));
}

bool serves_only_ready_files(const std::string& command) {
  return command.contains("--archive-async") || command.contains("--spool-path");
}

asio::awaitable<Outcome> send_to_archive(LocalServer& local, std::string command, std::string file) {
  Command call = call_of(local, command, file, file);
  co_return co_await run_in_shell(local, std::move(call), "archive_command for " + file);
}

asio::awaitable<void> mark_file(LocalServer& local, std::string file, ArchiveStatus status) {
  auto mark = [path = local.data_directory(), file = std::move(file), status] {
    return set_archive_status(path, file, status);
  };
  const auto marked = co_await on_file_thread(local.files, std::move(mark));
  if (!marked) local.warn(marked.error());
}

std::string restore_command_of(const LocalServer& local) {
  auto wanted = wanted_recovery_settings(*local.settings, local.configuration.upstream, local.major_version());
  const auto& status = local.observed.status;
  // It may also be set in a file that we do not write.
  const bool is_foreign = status && !is_interruptible(RecoveryCommand::kRestore, status->restore_command);
  return is_foreign && wanted["restore_command"].empty() ? status->restore_command : wanted["restore_command"];
}

asio::awaitable<ArchiveAnswer> ask_archive(LocalServer& local, std::string file, model::Milliseconds limit) {
  // PostgreSQL removes what is left under such a name after a crash.
  const std::string here = fmt::format("xlogtemp.asked{}", ++local.archive_gate.questions);
  Command call = call_of(local, restore_command_of(local), file, here);
  const auto outcome = co_await run_child(local.files, std::move(call), deadline_in(limit));
  auto measure = [path = local.data_directory() + "/pg_wal/" + here]() -> std::uint64_t {
    std::error_code missing;
    const std::uintmax_t size = fs::file_size(path, missing);
    ::unlink(path.c_str());
    return missing ? 0 : size;
  };
  const std::uint64_t size = co_await on_file_thread(local.files, std::move(measure));
  co_return ArchiveAnswer{.size = outcome && outcome->success() ? size : 0,
                          .has_failed = !outcome || tells_nothing(restore_command_of(local), *outcome)};
}

asio::awaitable<bool> fetch_wal(LocalServer& local, const std::string& restore_command, const std::string& file) {
  Command call = call_of(local, restore_command, file, file);
  const auto fetched = co_await run_in_shell(local, std::move(call), "restore_command for " + file);
  if (!fetched) local.warn(fetched.error().what);
  co_return fetched.has_value();
}

model::Result<WalFiles> list_wal_files(const std::string& data_directory, model::Timeline timeline) {
  using Entries = std::filesystem::directory_iterator;
  const std::string path = data_directory + "/pg_wal";
  WalFiles wal{.segment_size = segment_size(path), .history = read_history_file(data_directory, timeline)};
  std::error_code of_files, of_marks;
  for (Entries entry(path, of_files), end; !of_files && entry != end; entry.increment(of_files)) {
    wal.names.insert(entry->path().filename());
  }
  wal.unmarked = wal.names;
  for (Entries entry(path + "/archive_status", of_marks), end; !of_marks && entry != end; entry.increment(of_marks)) {
    const std::string name = entry->path().stem();
    if (entry->path().extension() == ".ready" && wal.names.contains(name)) wal.ready.insert(name);
    wal.unmarked.erase(name);
  }
  if (of_files || of_marks)
    return std::unexpected(fmt::format("could not list {}: {}", path, (of_files ? of_files : of_marks).message()));
  if (wal.segment_size == 0) return std::unexpected(path + " contains no WAL file");
  return wal;
}

}  // namespace matriarch::postgres
