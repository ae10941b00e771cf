#include "postgres/lifecycle/stop.hpp"

#include <signal.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include "postgres/archive/archive_gate.hpp"
#include "postgres/archive/wal_archive.hpp"
#include "postgres/configuration/configure.hpp"
#include "postgres/formats/control_data.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/waldump.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/lifecycle/blockers.hpp"
#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/lifecycle/single_user.hpp"
#include "postgres/process/backends.hpp"
#include "postgres/process/fence.hpp"

namespace matriarch::postgres {
namespace {

using Stopped = ports::PostgresResult<ports::ShutdownPositions>;

int signal_of(ports::StopMode mode) {
  switch (mode) {
    case ports::StopMode::kSmart: return SIGTERM;
    case ports::StopMode::kFast: return SIGINT;
    case ports::StopMode::kImmediate: return SIGQUIT;
  }
  return SIGINT;
}

asio::awaitable<void> run_before_stop(std::shared_ptr<Site> site, Deadline deadline) {
  const auto words = split_shell_words(site->postgresql().before_stop);
  if (!words || words->empty()) co_return;
  Command request{.argv = *words, .captures_output = false, .grace = model::Milliseconds(200)};
  const auto outcome = co_await run_child(site->files, std::move(request), std::min(deadline, deadline_in(model::Milliseconds(60'000))));
  if (!outcome) site->warn(fmt::format("before_stop script could not be started: {}", outcome.error()));
  else if (!outcome->success()) site->warn(fmt::format("before_stop script {}", outcome->describe()));
}

// One WAL record, from our own WAL.
asio::awaitable<std::optional<WalRecord>> dump_record(Site& site, model::Timeline timeline, model::Lsn lsn) {
  const auto outcome = co_await run_waldump(site, timeline, lsn, 1, site.tool_deadline());
  if (!outcome) co_return std::nullopt;
  const auto lines = lines_of(trim(outcome->output));
  co_return lines.empty() ? std::nullopt : parse_wal_record(lines.front());
}

// What those who wait for a stop want to know while it is under way; each is told once.
struct StopProgress {
  ports::StopRequest request;
  bool told_checkpoint = false;
  bool is_over = false;
};

// Before anybody takes over what on_stop gives up, as an address. No longer, for no client is served meanwhile.
constexpr model::Milliseconds kHeadStartOfOnStop{500};

// The end of a stop, however it comes: nobody is called back after it.
class EndOfNews {
 public:
  explicit EndOfNews(std::shared_ptr<StopProgress> progress) : progress_(std::move(progress)) {}
  EndOfNews(const EndOfNews&) = delete;
  EndOfNews& operator=(const EndOfNews&) = delete;
  ~EndOfNews() { progress_->told_checkpoint = progress_->is_over = true; }

 private:
  std::shared_ptr<StopProgress> progress_;
};

asio::awaitable<void> look_for_shutdown_checkpoint(std::shared_ptr<Site> site, std::shared_ptr<StopProgress> progress) {
  const auto control = co_await read_control_data(*site);
  if (!control || site->board.now().control->cluster_state != "shut down") co_return;
  const auto positions = co_await shutdown_positions(*site);
  if (!positions || std::exchange(progress->told_checkpoint, true)) co_return;
  site->board.change([](model::PostgresNode& node) {
    node.is_primary = false;  // it takes and writes nothing any more
  });
  if (site->is_running()) {
    note_complaint(*site, {model::TroubleKind::kStopWaits,
                           "the shutdown is waiting until archive_command and the standbys have all WAL"});
  }
  run_callback(*site, "on_stop");
  co_await site->callbacks.scripts.give_head_start(kHeadStartOfOnStop);
  if (!progress->is_over) progress->request.on_shutdown_checkpoint(*positions);
}

// Follows pg_control while the postmaster lives: with archiving it lives on after its last checkpoint.
asio::awaitable<void> follow_control_file(std::shared_ptr<Site> site, ProcessId process, std::shared_ptr<StopProgress> progress) {
  const auto changed = std::make_shared<Event>();
  auto notify = [changed] { changed->notify_all(); };
  const Watching watch = co_await watch_file(site->files, site->data_directory() + "/global/pg_control", std::move(notify));
  while (site->postmaster.is(process) && !progress->told_checkpoint && !site->closed) {
    const std::uint64_t seen = changed->count();
    co_await look_for_shutdown_checkpoint(site, progress);
    if (!progress->told_checkpoint) co_await changed->wait_beyond(seen, deadline_in(model::Milliseconds(500)));
  }
}

// Each restartpoint of a standby's stop calls it anew.
asio::awaitable<void> keep_cleanup_short(std::shared_ptr<Site> site, std::shared_ptr<StopProgress> progress) {
  while (!progress->is_over && !site->closed) {
    interrupt_cleanup(*site);
    co_await sleep_for(model::Milliseconds(1000));
  }
}

// A checkpointer that is newer than the last that was seen at work, and has neither a client to wait for nor anything to write.
bool is_forgotten(const Site& site, const Backends& before, const Backends& now) {
  const Backend& checkpointer = now.checkpointer;
  const bool is_of_restart = site.observed.checkpointer != 0 && checkpointer.process.pid != site.observed.checkpointer;
  return is_of_restart && now.sessions.empty() && now.senders.empty() && checkpointer.process.state == 'S' &&
         checkpointer.process.pid == before.checkpointer.process.pid && checkpointer.progress == before.checkpointer.progress;
}

// A server that starts again after a crash, and is told to stop before its postmaster has heard that the redo has begun, never ends: the
// postmaster forgets its checkpointer (seen with 15 and 18). Such a server has served nobody, so nothing is lost by the harder signal.
asio::awaitable<void> end_crash_recovery(std::shared_ptr<Site> site, ProcessId process) {
  for (Backends before;;) {
    co_await sleep_for(model::Milliseconds(1000));
    if (site->closed || !site->postmaster.is(process)) co_return;
    const auto said = co_await run_controldata(*site);  // not for the board: the stop may have read a later state by then
    const auto control = said ? parse_control_data(said->output) : std::nullopt;
    const Backends now = backends_of(process.pid);
    const bool has_recovered = control && control->cluster_state == "in production" && is_forgotten(*site, before, now);
    before = now;
    if (!control || (control->cluster_state != "in crash recovery" && !has_recovered) || !site->postmaster.is(process)) continue;
    site->warn("PostgreSQL is in crash recovery and does not shut down: requesting an immediate shutdown");
    (void)signal_postmaster(*site, SIGQUIT);  // that it has ended is seen by the stop
    co_return;
  }
}

Deadline limit_from_now(const ports::StopRequest& request) {
  return request.limit ? deadline_in(*request.limit) : kNever;
}

// The file under way gets some time, because a command that is cut off may leave half a file behind.
asio::awaitable<void> end_archiving(Site& site, ProcessId process, bool holds_up_commits, const char* why) {
  const model::Milliseconds for_one_file{holds_up_commits ? 5'000 : 30'000};
  if (site.postmaster.is(process)) dismiss_archiver(process.pid);
  const bool ended = co_await await_end(site, deadline_in(for_one_file));
  if (ended) co_return;
  site.warn(fmt::format("PostgreSQL has written its shutdown checkpoint, but is still waiting for archive_command or a standby: requesting an immediate shutdown, {}", why));
  (void)signal_postmaster(site, SIGQUIT);  // that it has ended is seen by the caller
}

// After its last checkpoint a server lives on until everything is archived. Before a restart nobody gains by that: it goes on with the
// archive when it is back.
asio::awaitable<void> leave_archiving_for_later(Site& site, ProcessId process) {
  constexpr model::Milliseconds kBetweenLooks{500};
  bool is_shut_down = false;
  while (!is_shut_down) {
    const bool ended = co_await await_end(site, deadline_in(kBetweenLooks));
    if (ended || site.closed) co_return;
    const auto control = co_await read_control_data(site);
    is_shut_down = control && site.board.now().control->cluster_state.starts_with("shut down");
  }
  co_await end_archiving(site, process, true, "so that the restart can continue");
}

// The next primary may need this node as its synchronous standby.
asio::awaitable<void> leave_archiving_to_another(Site& site, ProcessId process, const ports::StopRequest& request, Deadline deadline) {
  while (!request.another_archives()) {
    const bool ended = co_await await_end(site, std::min(deadline, deadline_in(model::Milliseconds(200))));
    if (ended || site.closed || left_until(deadline).count() == 0) co_return;
  }
  co_await end_archiving(site, process, site.settings->dynamic.synchronous_mode_strict, "because the new primary archives the remaining WAL");
}

// The signal, then harder ones as time passes. Nobody waits for ever for a process that SIGKILL cannot end.
asio::awaitable<model::Result<void, std::string>> end_postmaster(std::shared_ptr<Site> site, StopOptions options) {
  const ports::StopRequest& request = options.request;
  const ProcessId process = *site->postmaster.process;
  site->postmaster.end_expected = true;
  const auto sent = signal_postmaster(*site, signal_of(request.mode));
  if (!sent) co_return std::unexpected(sent.error());
  if (options.is_restart || request.leaves_archiving) co_await leave_archiving_for_later(*site, process);
  const Deadline deadline = limit_from_now(request);
  if (request.another_archives) co_await leave_archiving_to_another(*site, process, request, deadline);
  bool ended = co_await await_end(*site, deadline);
  if (!ended && request.mode != ports::StopMode::kImmediate) {
    site->warn("PostgreSQL did not stop in time: requesting an immediate shutdown");
    (void)signal_postmaster(*site, SIGQUIT);  // that it has ended is seen below
    ended = co_await await_end(*site, limit_from_now(request));
  }
  if (ended) co_return model::Result<void, std::string>();
  site->warn("PostgreSQL did not stop in time: killing it");
  auto killed = co_await kill_server(process, site->directory.real_path, deadline_in(model::Milliseconds(5000)));
  if (killed) co_await await_end(*site, deadline_in(model::Milliseconds(1000)));
  co_return killed;
}

// Longer than a standby that confirms would take.
asio::awaitable<bool> commits_hang(Site& site) {
  std::string sql =
      "SELECT FROM pg_catalog.pg_stat_activity WHERE wait_event = 'SyncRep' AND backend_type <> 'walsender' "  // whose state is as old as its stream
      "AND pg_catalog.clock_timestamp() - state_change > '200 ms'";
  const auto waiting = co_await site.session.query(std::move(sql), deadline_in(model::Milliseconds(300)));
  co_return !waiting || !waiting->empty();
}

asio::awaitable<ports::ShutdownPositions> positions_after_fence(std::shared_ptr<Site> site, ports::StopRequest request, model::Timeline timeline) {
  ports::ShutdownPositions positions{.was_fenced = true};
  if (request.archives_last_wal) {  // only a shutdown checkpoint tells which file is the last
    auto recovered = co_await recover_single_user(site);
    if (recovered) recovered = co_await read_control_data(*site);
    if (!recovered) site->warn("could not archive the last WAL file: " + recovered.error().what);
  }
  const auto control = site->board.now().control;
  if (!request.on_shutdown_checkpoint || !control || control->checkpoint_timeline != timeline) co_return positions;
  std::vector<std::string> arguments{"--quiet", "-t", fmt::format("{}", control->checkpoint_timeline.value), "-s", model::format_lsn(control->checkpoint_lsn)};
  std::vector<std::string> environment{"LANG=C", "LC_ALL=C", "PGDATA=" + site->data_directory()};
  const auto dumped = co_await run_tool(*site, "pg_waldump", std::move(arguments), std::move(environment), deadline_in(model::Milliseconds(2000)));
  if (dumped) positions.last = parse_end_of_wal(dumped->errors).value_or(model::Lsn{});
  co_return positions;
}

void finish(Site& site, const StopOptions& options, StopProgress& progress) {
  if (options.is_restart) return;
  site.set_state(model::PostgresState::kStopped);
  if (std::exchange(progress.told_checkpoint, true)) note_complaint(site, {});
  else run_callback(site, "on_stop");
}

}  // namespace

asio::awaitable<Outcome> run_checkpoint(std::shared_ptr<Site> site, Deadline deadline) {
  Conninfo conninfo = unhurried_conninfo(*site->settings, site->postmaster.file, "");
  const auto connection = co_await Connection::open(std::move(conninfo), std::min(deadline, deadline_in(model::Milliseconds(5000))));
  if (!connection) co_return failure("CHECKPOINT: " + connection.error().what);
  std::string sql = "CHECKPOINT";
  const auto done = co_await (*connection)->query(std::move(sql), deadline);
  if (!done) co_return failure("CHECKPOINT: " + done.error().what);
  co_return Outcome();
}

asio::awaitable<std::optional<ports::ShutdownPositions>> shutdown_positions(Site& site) {
  const auto control = site.board.now().control;
  if (!control || control->cluster_state != "shut down") co_return std::nullopt;
  ports::ShutdownPositions positions{.checkpoint = control->checkpoint_lsn, .last = control->checkpoint_lsn};
  // Only a server that archives switches WAL before its last checkpoint.
  if (site.observed.archive_mode == "off") co_return positions;
  const auto checkpoint = co_await dump_record(site, control->checkpoint_timeline, control->checkpoint_lsn);
  if (!checkpoint || checkpoint->lsn != control->checkpoint_lsn || !checkpoint->is_shutdown_checkpoint()) co_return positions;
  const auto before = co_await dump_record(site, control->checkpoint_timeline, checkpoint->previous);
  if (before && before->is_switch()) positions.last = before->lsn;
  co_return positions;
}

asio::awaitable<Stopped> stop_server(std::shared_ptr<Site> site, StopOptions options) {
  const auto progress = std::make_shared<StopProgress>(StopProgress{.request = options.request});
  const EndOfNews end_of_news(progress);
  if (!site->is_running()) {
    if (!options.is_restart) site->set_state(model::PostgresState::kStopped);
    if (has_trouble(site->board.now().troubles, model::TroubleKind::kDiskStalled)) co_return ports::ShutdownPositions{};
    (void)co_await read_control_data(*site);  // a directory without control data has no positions to tell
    co_return (co_await shutdown_positions(*site)).value_or(ports::ShutdownPositions{});
  }
  if (site->postmaster.file.single_user) co_return failure("cannot stop PostgreSQL: a single-user server is running in the data directory");

  const bool was_primary = site->board.now().is_primary;
  const model::Timeline timeline = site->board.now().timeline;
  if (!was_primary) asio::co_spawn(site->executor, keep_cleanup_short(site, progress), asio::detached);
  const bool hides_unconfirmed = options.request.hides_unconfirmed && site->board.now().is_primary && !site->board.now().is_starting();
  if (hides_unconfirmed && options.request.mode == ports::StopMode::kFast) {
    const bool hang = co_await commits_hang(*site);
    if (hang) options.request.mode = ports::StopMode::kImmediate;
  }
  const ports::StopMode mode = options.request.mode;
  if (options.request.checkpoint_first && mode != ports::StopMode::kImmediate && !site->board.now().is_starting()) {
    const auto done = co_await run_checkpoint(site, limit_from_now(options.request));
    if (!done) site->warn(fmt::format("the checkpoint before the shutdown failed: {}", done.error().what));
  }
  if (!options.is_restart) site->set_state(model::PostgresState::kStopping);
  const bool gives_way = mode == ports::StopMode::kImmediate && has_trouble(site->board.now().troubles, model::TroubleKind::kDiskStalled);
  if (!gives_way) co_await run_before_stop(site, limit_from_now(options.request));  // even to start it may wait for the disk
  const auto blockers = std::make_shared<StopBlockers>(StopBlockers{.another_site_takes_over = options.request.archives_last_wal});
  // After any other stop the next primary is another member, or this one by way of a standby: the rows are lost anyway.
  const bool is_only_member = site->cluster && site->cluster->members.size() == 1 && !options.request.archives_last_wal;
  if (was_primary && (options.is_restart || is_only_member)) {
    blockers->to_keep_unlogged_rows = options.for_sessions.value_or(site->settings->dynamic.primary_start_timeout);
  }
  if (mode == ports::StopMode::kFast) {
    blockers->clients = co_await connected_clients(*site, std::min(limit_from_now(options.request), deadline_in(model::Milliseconds(300))));
  }

  if (!site->is_running()) {
    finish(*site, options, *progress);
    co_return ports::ShutdownPositions{};
  }
  const ProcessId process = *site->postmaster.process;
  if (options.request.on_shutdown_checkpoint && mode != ports::StopMode::kImmediate) {
    asio::co_spawn(site->executor, follow_control_file(site, process, progress), asio::detached);
  }
  if (mode == ports::StopMode::kFast) asio::co_spawn(site->executor, keep_stop_free(site, process, blockers), asio::detached);
  if (mode != ports::StopMode::kImmediate) asio::co_spawn(site->executor, end_crash_recovery(site, process), asio::detached);
  auto ended = co_await end_postmaster(site, options);
  // Backends may outlive the postmaster.
  if (ended && blockers->was_fenced) ended = co_await kill_server(process, site->directory.real_path, deadline_in(model::Milliseconds(5000)));
  if (!ended) {
    if (site->is_running()) site->postmaster.end_expected = false;
    site->set_state(model::PostgresState::kStopFailed);
    co_return failure("could not stop PostgreSQL: " + ended.error());
  }
  finish(*site, options, *progress);
  if (has_trouble(site->board.now().troubles, model::TroubleKind::kStopWaits)) note_complaint(*site, {});
  ports::ShutdownPositions result;
  if (mode == ports::StopMode::kImmediate && has_trouble(site->board.now().troubles, model::TroubleKind::kDiskStalled)) co_return result;  // the lease must not wait for it
  const auto control = co_await read_control_data(*site);
  if (control) result = (co_await shutdown_positions(*site)).value_or(result);
  if (blockers->was_fenced && was_primary && !result.last.known()) result = co_await positions_after_fence(site, options.request, timeline);
  if (options.on_kill && blockers->was_fenced) options.on_kill();
  if (options.request.on_shutdown_checkpoint) co_await site->callbacks.scripts.give_head_start(kHeadStartOfOnStop);
  if (options.request.archives_last_wal) co_await archive_to_the_end(*site);
  co_return result;
}

}  // namespace matriarch::postgres
