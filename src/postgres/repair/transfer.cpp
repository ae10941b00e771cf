#include "postgres/repair/transfer.hpp"

#include <fmt/format.h>

#include "postgres/files/local_files.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "postgres/repair/source_server.hpp"
#include "system/process_tree.hpp"

namespace matriarch::postgres {
namespace {

// ---- activity ------------------------------------------------------------------------------------------------------
//
// Whether a tool is working, as the kernel sees it. Its output does not show that: pg_rewind and pg_basebackup print
// nothing while they read WAL or sync files.

// For a process and all its descendants. Only whether a count has changed is meaningful.
struct Activity {
  bool is_busy = false;                // computes, or waits for a disk
  std::uint64_t wakeups = 0;           // a process that waits for a silent socket has none
  std::uint64_t written_by_forks = 0;  // pg_basebackup's WAL streamer is counted apart: a timer wakes it, too
  bool runs_command = false;           // through a shell, as pg_rewind runs restore_command
};

std::vector<std::string> command_line_of(pid_t pid) {
  return system::process_arguments(pid).value_or(std::vector<std::string>());
}

Activity activity_of(pid_t tool) {
  Activity activity;
  const auto count = [&](const system::ProcessStat& process) {
    activity.is_busy = activity.is_busy || process.state == 'R' || process.state == 'D';
    activity.wakeups += system::times_asleep(process.pid);
  };
  if (const auto root = system::process_stat(tool)) count(*root);
  system::ProcessTree tree(256);
  for (const auto& process : tree.descendants(tool)) {
    const auto arguments = command_line_of(process.pid);
    if (arguments == command_line_of(process.parent)) {
      activity.written_by_forks += system::traffic_of(process.pid).written;
      continue;
    }
    count(process);
    activity.runs_command = activity.runs_command || (arguments.size() > 2 && arguments[1] == "-c");
  }
  return activity;
}

// ---- stalls ---------------------------------------------------------------------------------------------------------

constexpr std::chrono::seconds kStallIsToldAfter{10}, kStallLimit{60};
constexpr std::chrono::seconds kQuietCommandLimit = std::chrono::minutes(10);
// Two spread checkpoints, with a checkpoint_timeout of an hour, fit into it.
constexpr std::chrono::hours kPreparationLimit{3};

// A source sends nothing before it has made a checkpoint and measured its files. True while it is doing that. A source
// that admits only the replication role cannot be asked, and is assumed to be preparing as long as it responds.
asio::awaitable<bool> prepares_backup(LocalServer& local, const ports::Source& source) {
  constexpr model::Milliseconds kAnswersWithin{5000};
  const SourceLogin login{.user = SourceLogin::User::kSuperuser, .statement_timeout = std::chrono::seconds(0)};
  const Deadline deadline = deadline_in(kAnswersWithin);
  const auto connection = co_await connect_to_source(local, source, login, deadline);
  if (connection) {
    std::string sql =
        "SELECT EXISTS (SELECT FROM pg_stat_progress_basebackup WHERE phase = 'estimating backup size') OR NOT EXISTS "
        "(SELECT FROM pg_stat_activity WHERE wait_event = 'CheckpointerMain')";
    const auto rows = co_await (*connection)->query(std::move(sql), deadline);
    if (rows && !rows->empty()) co_return rows->front().front() == "t";
  }
  const auto answer = co_await is_in_recovery(local, source, deadline_in(kAnswersWithin));
  co_return answer.has_value();
}

class StallWatch {
 public:
  StallWatch(LocalServer& local, Transfer what, const ports::Source& source)
      : local_(local),
        what_(what),
        source_(source),
        complaint_before_(troubles_of(local.board.now().troubles, model::Topic::kServer)) {}

  void hear(std::string_view line) {
    if (line.ends_with("waiting for checkpoint to complete")) phase_ = Phase::kPreparation;
    if (line.ends_with("checkpoint completed")) phase_ = Phase::kFiles;
    if (line.ends_with("to finish streaming ...")) phase_ = Phase::kLastWal;
  }

  asio::awaitable<bool> may_go_on(pid_t tool) {
    auto look = [tool] { return activity_of(tool); };
    const Activity activity = co_await on_file_thread(local_.files, look);
    const Deadline now = std::chrono::steady_clock::now();
    if (has_moved(activity)) moved_at_ = now;
    last_ = activity;
    if (phase_ == Phase::kPreparation && now - std::max(moved_at_, asked_at_) >= kStallIsToldAfter &&
        now - began_ < kPreparationLimit) {
      asked_at_ = now;
      const bool prepares = co_await prepares_backup(local_, source_);
      if (prepares) moved_at_ = now;
    }
    const auto quiet = std::chrono::duration_cast<std::chrono::seconds>(now - moved_at_);
    const auto limit = activity.runs_command ? kQuietCommandLimit : kStallLimit;
    if (quiet < kStallIsToldAfter) {
      withdraw_complaint();
    } else {
      const bool rewinds = what_ == Transfer::kRewind;
      note_complaint(local_, {rewinds ? model::TroubleKind::kRewindStalls : model::TroubleKind::kCopyStalls,
                              fmt::format("the {} from {} has made no progress for {} s{}, and will be aborted at {} s",
                                          rewinds ? "rewind" : "base backup", source_.name, quiet.count(),
                                          activity.runs_command ? " in restore_command" : "", limit.count())});
    }
    co_return quiet < limit;
  }

  void withdraw_complaint() { note_troubles(local_, model::Topic::kServer, complaint_before_); }

 private:
  enum class Phase { kPreparation, kFiles, kLastWal };

  // WAL arrives over its own connection, even while the transfer of files is stalled.
  bool has_moved(const Activity& activity) const {
    return activity.is_busy || activity.wakeups != last_.wakeups ||
           (phase_ == Phase::kLastWal && activity.written_by_forks != last_.written_by_forks);
  }

  LocalServer& local_;
  Transfer what_;
  const ports::Source& source_;
  model::Troubles complaint_before_;
  Phase phase_ = Phase::kFiles;
  Activity last_;
  Deadline began_ = std::chrono::steady_clock::now(), moved_at_ = began_, asked_at_ = began_;
};

}  // namespace

void begin_transfer(LocalServer& local, model::PostgresState state) {
  local.set_state(state);
  // The reason why the previous attempt failed stays visible.
  const model::Troubles& troubles = local.board.now().troubles;
  if (!has_trouble(troubles, model::TroubleKind::kRewindFailed) &&
      !has_trouble(troubles, model::TroubleKind::kCopyFailed))
    note_complaint(local, {});
}

asio::awaitable<model::Result<CommandResult>> run_on_data(LocalServer& local, Command request, MayGoOn may_go_on) {
  request.kills_leftovers = true;
  request.on_survivors = [&local, program = request.argv.at(0)](const std::string& survivors) {
    const std::string says = fmt::format(
        "waiting for processes of {} that could not be killed and may still write to {}: {}. If they belong to another "
        "user, kill them as root",
        program, local.data_directory(), survivors);
    local.warn(says);
    note_complaint(local, {model::TroubleKind::kCopyStalls, says});
  };
  return run_child(local.files, std::move(request), kNever, std::move(may_go_on));
}

asio::awaitable<model::Result<CommandResult>> run_transfer(LocalServer& local, Transfer what,
                                                           const ports::Source& source, Command request) {
  const auto watch = std::make_shared<StallWatch>(local, what, source);
  auto also = std::move(request.on_error_line);
  request.on_error_line = [watch, also](std::string_view line) {
    watch->hear(line);
    if (also) also(line);
  };
  MayGoOn may_go_on = [watch](pid_t tool) { return watch->may_go_on(tool); };
  model::Result<CommandResult> outcome;
  try {
    outcome = co_await run_on_data(local, std::move(request), std::move(may_go_on));
  } catch (...) {
    watch->withdraw_complaint();
    throw;
  }
  watch->withdraw_complaint();
  co_return outcome;
}

asio::awaitable<void> bring_own_files_back(LocalServer& local) {
  auto work = [path = local.data_directory()] { return bring_site_files_back(path); };
  const auto done = co_await on_file_thread(local.files, std::move(work));
  if (!done) local.warn(done.error());
}

}  // namespace matriarch::postgres
