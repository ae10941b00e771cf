#include "postgres/archive/archive_gate.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <cerrno>
#include <string>
#include <string_view>
#include <system_error>

#include "model/other_site.hpp"
#include "postgres/archive/wal_archive.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/files/stand_ins.hpp"
#include "postgres/files/timeline_ends.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/interruptible.hpp"
#include "postgres/formats/own_timelines.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/local_server.hpp"
#include "postgres/process/server_process.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

using model::Milliseconds;

// ---- the skip file -------------------------------------------------------------------------------------------------
//
// While this file exists, restore_command finds nothing (formats/interruptible.hpp). An empty file is temporary, and is
// removed when the agent that created it exits. A file that contains a reason is lasting: it stays until it is emptied.

std::string skip_file_in(const std::string& data_directory) {
  return fmt::format("{}/{}", data_directory, kSkipArchiveFile);
}

// ENOENT is no error: the data directory itself may be gone.
FileResult skip_file_result(bool is_done, std::string_view verb) {
  if (is_done || errno == ENOENT) return {};
  const std::error_code error(errno, std::generic_category());
  return std::unexpected(fmt::format("could not {} {}: {}", verb, kSkipArchiveFile, error.message()));
}

bool has_lasting_skip_file(const std::string& data_directory) {
  struct stat file{};
  return ::stat(skip_file_in(data_directory).c_str(), &file) == 0 && file.st_size > 0;
}

// Neither this nor remove_skip_file() changes a lasting file.
FileResult make_skip_file(const std::string& data_directory) {
  const system::Fd file(::open(skip_file_in(data_directory).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  return skip_file_result(static_cast<bool>(file), "create");
}

FileResult remove_skip_file(const std::string& data_directory) {
  if (has_lasting_skip_file(data_directory)) return {};
  const std::string path = skip_file_in(data_directory);
  return skip_file_result(::unlink(path.c_str()) == 0, "remove");
}

// An empty `reason` turns a lasting file into a temporary one.
FileResult write_skip_file(const std::string& data_directory, std::string_view reason) {
  const auto written = system::write_atomically(skip_file_in(data_directory), reason);
  if (!written) return std::unexpected("could not " + written.error().message());
  return {};
}

// ---- the gate ------------------------------------------------------------------------------------------------------

asio::awaitable<void> set_skip_file(LocalServer& local, bool is_wanted) {
  auto set = [path = local.data_directory(), is_wanted] {
    return is_wanted ? make_skip_file(path) : remove_skip_file(path);
  };
  const auto done = co_await on_file_thread(local.files, std::move(set));
  if (!done) local.warn(done.error());
}

bool is_to_skip(const LocalServer& local) {
  return !has_passed(local.archive_gate.skips_until) && local.is_running() && !local.board.now().is_primary;
}

// No event tells that an attempt to stream has failed, so the startup process is woken ten times a second.
asio::awaitable<void> urge_on(LocalServer& local) {
  ArchiveGate& gate = local.archive_gate;
  std::string furthest;
  while (is_to_skip(local) && !local.closed) {
    interrupt_cleanup(local);
    if (const auto startup = ServerProcess::startup_of(local.postmaster.process->pid)) {
      if (startup->interrupt(RecoveryCommand::kRestore))
        local.info("interrupted restore_command, to avoid waiting for the archive");
      startup->wake();
      const bool streams = local.board.now().replication_state == model::ReplicationState::kStreaming;
      if (startup->segment() > furthest && !streams) gate.skips_until = deadline_in(model::kReconnectFor);
      furthest = std::max(furthest, startup->segment());
    }
    co_await gate.changed.wait_beyond(gate.changed.count(), deadline_in(Milliseconds(100)));
  }
}

asio::awaitable<void> keep_skipping(std::shared_ptr<LocalServer> local) {
  while (is_to_skip(*local) && !local->closed) {
    co_await set_skip_file(*local, true);
    co_await urge_on(*local);
    co_await set_skip_file(*local, false);
  }
  local->archive_gate.is_skipping = false;
  local->archive_gate.changed.notify_all();
}

// ---- timelines -----------------------------------------------------------------------------------------------------

asio::awaitable<model::Timeline> newest_timeline_here(LocalServer& local) {
  auto look = [path = local.data_directory()] { return newest_history_file(path); };
  const model::Timeline newest = co_await on_file_thread(local.files, std::move(look));
  co_return std::max({newest, local.board.now().replica_timeline, model::Timeline{1}});
}

// Searches as PostgreSQL does: up to the first number without a history file.
asio::awaitable<void> search_timelines(std::shared_ptr<LocalServer> local, Deadline began) {
  constexpr int kMostAtOnce = 100;
  ArchiveGate& gate = local->archive_gate;
  model::Timeline next = co_await newest_timeline_here(*local);
  next = std::max(next, gate.newest_timeline);
  for (int found = 0; found < kMostAtOnce; ++found) {
    ++next.value;
    const ArchiveAnswer answer = co_await ask_archive(*local, history_file_name(next), Milliseconds(30'000));
    if (answer.size == 0) break;
    gate.newest_timeline = std::max(gate.newest_timeline, next);
    if (gate.searched_at == began) gate.asking_since = std::chrono::steady_clock::now();
  }
  if (gate.searched_at == began) gate.asking_since.reset();
  gate.changed.notify_all();
}

// Waits for the search as long as each answer comes quickly. With a slower archive, the result so far is used.
asio::awaitable<void> await_search(LocalServer& local, Deadline at_least_until) {
  constexpr Milliseconds kForOneAnswer{150};
  ArchiveGate& gate = local.archive_gate;
  while (gate.asking_since) {
    const Deadline until = std::max(at_least_until, *gate.asking_since + kForOneAnswer);
    if (has_passed(until)) co_return;
    co_await gate.changed.wait_beyond(gate.changed.count(), until);
  }
}

// ---- the site's own timelines --------------------------------------------------------------------------------------

constexpr std::string_view kWhyShutOut =
    "this site's archive is not being read, because its files may have the same names as the other site's. If both "
    "sites share the archive, set standby_cluster.restore_command; see /usr/share/doc/matriarch/disaster-recovery.md\n";

model::Timeline timeline_of_data(const LocalServer& local) {
  const auto& node = local.board.now();
  const model::Timeline running =
      local.is_running() ? std::max(node.timeline, node.replica_timeline) : model::Timeline{};
  return running.known() || !node.control ? running : position_from(*node.control).timeline;
}

// The timeline on which replay begins; 0: unknown. After a rewind, pg_control has the source's checkpoint, but replay
// begins where backup_label says. So what was read from pg_control before that start says nothing about the running
// server either.
model::Timeline timeline_of_checkpoint(const LocalServer& local) {
  const auto& control = local.board.now().control;
  const bool is_in_doubt = local.is_running() ? local.archive_gate.is_shut_out : local.directory.has_backup_label;
  return control && !is_in_doubt ? control->checkpoint_timeline : model::Timeline{};
}

// Decides and writes in one job of the file thread, so that an earlier review cannot overwrite a later one.
template <typename IsShutOut>
asio::awaitable<Outcome> settle_lasting_skip(LocalServer& local, IsShutOut is_shut_out) {
  struct Change {
    bool before = false, after = false;
  };
  auto settle = [path = local.data_directory(), is_shut_out]() -> model::Result<Change> {
    const bool before = has_lasting_skip_file(path), after = is_shut_out(path, before);
    const auto written = before == after ? FileResult() : write_skip_file(path, after ? kWhyShutOut : "");
    if (!written) return std::unexpected(written.error());
    return Change{.before = before, .after = after};
  };
  const auto change = co_await on_file_thread(local.files, std::move(settle));
  if (!change) co_return failure(change.error());
  local.archive_gate.is_shut_out = change->after;
  if (change->before == change->after) co_return Outcome();
  if (!restore_command_of(local).empty())
    local.info(change->after ? std::string(trim(kWhyShutOut)) : std::string("this site's archive is being read again"));
  co_await set_skip_file(local, local.archive_gate.is_skipping && is_to_skip(local));
  co_return Outcome();
}

asio::awaitable<void> review_and_warn(std::shared_ptr<LocalServer> local) {
  const auto reviewed = co_await review_archive(local);
  if (!reviewed) local->warn(reviewed.error().what);
  local->archive_gate.is_in_review = false;
}

// ---- WAL -----------------------------------------------------------------------------------------------------------

std::string silence_of(Milliseconds patience) {
  return fmt::format("the archive did not respond within {} s", patience.count() / 1000);
}

void give_up_archive(LocalServer& local, model::Lsn at, const std::string& why) {
  local.warn(fmt::format(
      "continuing the promotion without the archive, because {}: any archived commits after {} are lost", why, at));
  local.journal.event("archive_given_up", {{"reason", why}, {"lsn", model::format_lsn(at)}});
}

// Only complete files are archived. So if the archive has the file in which our WAL ends, it has more WAL than we do.
asio::awaitable<bool> archive_is_ahead(LocalServer& local, Milliseconds patience) {
  const Deadline deadline = deadline_in(patience);
  auto look = [wal = local.data_directory() + "/pg_wal"] { return segment_size(wal); };
  const std::uint64_t size = co_await on_file_thread(local.files, std::move(look));
  const model::Timeline timeline = local.board.now().replica_timeline;
  const model::Lsn end = local.board.now().lsn;
  if (size == 0 || !timeline.known()) co_return true;  // the server will find out
  const std::string file = wal_file_name(timeline, end, size);
  ArchiveAnswer answer = co_await ask_archive(local, file, patience);
  while (answer.has_failed && left_until(deadline) > Milliseconds(1'000)) {
    co_await sleep_for(Milliseconds(500));
    answer = co_await ask_archive(local, file, left_until(deadline));
  }
  if (answer.has_failed) {
    give_up_archive(local, end, silence_of(patience));
    co_return false;
  }
  co_await await_search(local, deadline);
  const model::Timeline here = co_await newest_timeline_here(local);
  co_return answer.size > 0 || std::max(here, local.archive_gate.newest_timeline) > timeline;
}

}  // namespace

void skip_archive(const std::shared_ptr<LocalServer>& local) {
  local->archive_gate.skips_until = deadline_in(model::kReconnectFor);
  if (!std::exchange(local->archive_gate.is_skipping, true))
    asio::co_spawn(local->executor, keep_skipping(local), asio::detached);
}

asio::awaitable<void> allow_archive(std::shared_ptr<LocalServer> local) {
  local->archive_gate.skips_until = {};
  local->archive_gate.changed.notify_all();
  co_await set_skip_file(*local, false);
}

void leave_archive_allowed(LocalServer& local) {
  // If this fails, the next agent removes the file.
  if (local.archive_gate.is_skipping)
    local.files.post([path = local.data_directory()] { (void)remove_skip_file(path); });
}

asio::awaitable<Outcome> review_archive(std::shared_ptr<LocalServer> local) {
  const ArchiveReader known{.timeline = timeline_of_data(*local),
                            .checkpoint_timeline = timeline_of_checkpoint(*local),
                            .newest_in_archive = local->archive_gate.newest_timeline};
  auto is_shut_out = [cluster = local->cluster, settings = local->settings, known](const std::string& path,
                                                                                   bool so_far) {
    if (!cluster || (!settings->dynamic.standby_cluster && !so_far)) return so_far;
    ArchiveReader reader = known;
    reader.history = read_history_file(path, newest_history_file(path));
    reader.is_shut_out = so_far;
    return is_shut_out_of_archive(reader, *cluster, *settings);
  };
  co_return co_await settle_lasting_skip(*local, std::move(is_shut_out));
}

void review_archive_soon(const std::shared_ptr<LocalServer>& local) {
  ArchiveGate& gate = local->archive_gate;
  if ((gate.is_shut_out || local->settings->dynamic.standby_cluster) && !std::exchange(gate.is_in_review, true))
    asio::co_spawn(local->executor, review_and_warn(local), asio::detached);
}

asio::awaitable<Outcome> reopen_archive(std::shared_ptr<LocalServer> local) {
  auto never = [](const std::string&, bool) { return false; };
  co_return co_await settle_lasting_skip(*local, never);
}

void interrupt_cleanup(LocalServer& local) {
  const auto checkpointer =
      local.is_running() ? ServerProcess::checkpointer_of(local.postmaster.process->pid) : std::nullopt;
  if (checkpointer && checkpointer->interrupt(RecoveryCommand::kCleanup))
    local.info("interrupted archive_cleanup_command, to avoid waiting for the archive");
}

void look_for_timelines(const std::shared_ptr<LocalServer>& local, Milliseconds unless_within) {
  ArchiveGate& gate = local->archive_gate;
  const bool is_due = gate.searched_at == Deadline{} || has_passed(gate.searched_at + unless_within);
  if (!is_due || local->settings->tags.nofailover() || restore_command_of(*local).empty()) return;
  gate.asking_since = gate.searched_at = std::chrono::steady_clock::now();
  asio::co_spawn(local->executor, search_timelines(local, gate.searched_at), asio::detached);
}

asio::awaitable<void> consult_archive(std::shared_ptr<LocalServer> local, model::ArchiveReading reading) {
  local->archive_gate.reading.reset();
  if (restore_command_of(*local).empty()) co_return;
  look_for_timelines(local, Milliseconds(500));
  bool is_to_be_read = false;
  if (local->archive_gate.is_shut_out && model::other_site_in(local->settings->dynamic.document).exists())
    local->info("not reading this site's archive, because it has no WAL from the other site");
  else if (reading.patience.count() > 0 && local->archive_gate.is_shut_out)
    give_up_archive(*local, local->board.now().lsn,
                    "the archive's files may belong to another timeline with the same number");
  else if (reading.patience.count() > 0)
    is_to_be_read = co_await archive_is_ahead(*local, reading.patience);
  if (!is_to_be_read) {
    skip_archive(local);
    co_return co_await await_search(*local, Deadline());
  }
  local->info("the archive may have WAL that this standby lacks: replaying it before the promotion");
  co_await allow_archive(local);
  local->archive_gate.reading = {.patience = reading.patience,
                                 .until = reading.limit ? deadline_in(*reading.limit) : kNever};
}

void pace_archive(const std::shared_ptr<LocalServer>& local, model::Lsn replayed) {
  auto& reading = local->archive_gate.reading;
  if (!reading || !local->is_running()) return skip_archive(local);
  // Only the time spent in one call counts, because replay also pauses for queries, and for long records.
  const auto startup = ServerProcess::startup_of(local->postmaster.process->pid);
  const auto shell = startup ? startup->awaited(RecoveryCommand::kRestore) : std::nullopt;
  if (!shell) return;
  if (shell->pid != std::exchange(reading->shell, shell->pid)) reading->answer_by = deadline_in(reading->patience);
  if (!has_passed(std::min(reading->until, reading->answer_by))) return;
  give_up_archive(*local, replayed,
                  has_passed(reading->until) ? "reading the archive took too long" : silence_of(reading->patience));
  reading.reset();
}

}  // namespace matriarch::postgres
