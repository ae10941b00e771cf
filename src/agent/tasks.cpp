#include "agent/tasks.hpp"

#include <algorithm>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include "agent/finished.hpp"
#include "agent/keeper.hpp"
#include "agent/step_down.hpp"
#include "agent/unexpected.hpp"
#include "model/other_site.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::DemoteMode;
using model::FinishedTask;
using model::Milliseconds;
using model::PostgresRole;
using model::TaskKind;
using model::TaskPhase;
using model::TaskRequest;
using model::TaskResult;

namespace {

// How long a pre-empted task may wind down before its processes are killed with PostgreSQL.
constexpr Milliseconds kWindDown{100};
// The promote signal is only sent when at least this much of the lease is left (docs/reference/invariants.md S4').
constexpr Milliseconds kPromoteBudget{100};
// A node that was away for longer cannot lead; a higher number in the store is no timeline.
constexpr std::uint32_t kMostTimelinesMissed = 1'000;

}  // namespace

Tasks::Tasks(asio::any_io_executor executor, World world, StepDown& step_down, Notify notify)
    : executor_(executor), world_(world), step_down_(step_down), notify_(std::move(notify)), wound_down_(executor, world.clock) {}

std::optional<FinishedTask> Tasks::take_finished() { return std::exchange(finished_, std::nullopt); }

bool Tasks::start(TaskRequest request) {
  if (running_ && (!model::pre_empts(request) || fencing_)) return false;
  cancel();
  disown();
  running_ = model::RunningTask{.request = request, .started_at = world_.clock.now()};
  cancel_ = std::make_shared<asio::cancellation_signal>();
  // The coroutine clears its slot at its very end, when this task may be forgotten already: its signal lives as long as it.
  auto ended = [signal = cancel_](std::exception_ptr thrown) { EndsTheAgent{}(thrown); };
  asio::co_spawn(executor_, run(serial_, std::move(request)), asio::bind_cancellation_slot(cancel_->slot(), std::move(ended)));
  return true;
}

void Tasks::cancel() {
  if (!running_ || running_->cancelled) return;
  running_->cancelled = true;
  // The signal must outlive the emission even if the task ends inside it.
  const auto signal = cancel_;
  if (signal) signal->emit(asio::cancellation_type::terminal);
}

void Tasks::fence(std::string reason) {
  if (fencing_) return;
  fencing_ = true;
  asio::co_spawn(executor_, run_fence(std::move(reason)), EndsTheAgent{});
}

// ---- the slot ------------------------------------------------------------------------------------------------------

// Of a task that has not wound down: its end no longer counts.
void Tasks::disown() {
  ++serial_;
  if (running_ && when_done_) std::exchange(when_done_, nullptr)(failed(running_->request, "abandoned"));
}

bool Tasks::is_called_off(std::uint64_t serial) const { return serial != serial_ || !running_ || running_->cancelled; }

asio::awaitable<void> Tasks::run(std::uint64_t serial, TaskRequest request) {
  FinishedTask finished;
  try {
    co_await asio::this_coro::throw_if_cancelled(false);
    finished = co_await perform(request);
  } catch (const boost::system::system_error& error) {
    finished = failed(request, error.what());
  }
  if (serial != serial_) co_return;
  if (running_->cancelled) finished.result = TaskResult::kCancelled;
  finished.ended_at = world_.clock.now();
  finish(std::move(finished));
}

void Tasks::finish(FinishedTask finished) {
  if (finished.result == TaskResult::kFailed) {
    world_.journal.log(ports::Level::kError, fmt::format("{} failed: {}", finished.request.name, finished.error));
  }
  record_copy(finished);
  record_restart(finished);
  record_failure(finished);
  running_.reset();
  cancel_.reset();
  wound_down_.ring();
  if (auto callback = std::exchange(when_done_, nullptr)) callback(finished);
  finished_ = std::move(finished);
  notify_("task ended");
}

// After a copy that failed the old data may serve again: its state alone does not tell how it went.
void Tasks::record_copy(const FinishedTask& finished) {
  const TaskKind kind = finished.request.kind;
  if (kind != TaskKind::kClone && kind != TaskKind::kReinitialize && kind != TaskKind::kBootstrapStandbyLeader) return;
  const bool has_data = finished.result == TaskResult::kSucceeded || finished.result == TaskResult::kStillStarting;
  if (has_data) world_.journal.event("copied", {{"from", finished.request.source.text}});
  else if (finished.result == TaskResult::kCancelled) world_.journal.event("copy_failed", {{"from", finished.request.source.text}, {"reason", "cancelled"}, {"cancelled", true}});
  else world_.journal.event("copy_failed", {{"from", finished.request.source.text}, {"reason", finished.error}});
}

void Tasks::record_restart(const FinishedTask& finished) {
  const bool runs = finished.result == TaskResult::kSucceeded || finished.result == TaskResult::kStillStarting;
  if (finished.request.kind == TaskKind::kRestart && runs) world_.journal.event("restarted", {});
}

void Tasks::record_failure(const FinishedTask& finished) {
  const TaskKind kind = finished.request.kind;
  const bool is_repeated = std::exchange(last_error_, finished.error) == finished.error;
  if (finished.result != TaskResult::kFailed || is_repeated) return;
  const bool starts = kind == TaskKind::kStart || kind == TaskKind::kFollow || kind == TaskKind::kRestart || kind == TaskKind::kCrashRecovery;
  if (starts) world_.journal.event("start_failed", {{"reason", finished.error}});
  if (kind == TaskKind::kRewind) world_.journal.event("rewind_failed", {{"from", finished.request.source.text}, {"reason", finished.error}});
}

void Tasks::enter(TaskPhase phase) {
  if (running_) running_->phase = phase;
  notify_("task progressed");
}

asio::awaitable<FinishedTask> Tasks::perform(TaskRequest request) {
  switch (request.kind) {
    case TaskKind::kBootstrap: co_return co_await bootstrap(std::move(request));
    case TaskKind::kBootstrapStandbyLeader:
    case TaskKind::kClone:
    case TaskKind::kReinitialize: co_return co_await clone(std::move(request));
    case TaskKind::kPostBootstrap: co_return judged(request, co_await world_.postgres.post_bootstrap());
    case TaskKind::kStart:
      world_.guardian.publish_writable(true);
      co_return judged(request, co_await world_.postgres.start(PostgresRole::kPrimary, std::nullopt, request.timeout));
    case TaskKind::kFollow: co_return co_await follow(std::move(request));
    case TaskKind::kRestart:
      if (request.role == PostgresRole::kReplica && world_.postgres.node()->is_primary) co_return co_await follow(std::move(request));
      co_return co_await restart(std::move(request));
    case TaskKind::kPromote: co_return co_await promote(std::move(request));
    case TaskKind::kCrashRecovery: co_return judged(request, co_await world_.postgres.crash_recovery());
    case TaskKind::kRewind: co_return co_await rewind(std::move(request));
    case TaskKind::kDemote: {
      const auto serial = serial_;
      StepDown::Watcher watcher{.enter = [this, serial](TaskPhase phase) { if (serial == serial_) enter(phase); },
                                .is_cancelled = [this, serial] { return is_called_off(serial); },
                                .start_again = [this] { return become_start_of_primary(); }};
      co_return co_await step_down_.perform(std::move(request), std::move(watcher));
    }
    case TaskKind::kCopySlots: {
      const auto source = source_of(request.source);
      if (!source) co_return failed(request, fmt::format("{} has no address", request.source));
      std::vector<std::string> missing = world_.postgres.node()->slots_to_copy;
      co_return judged(request, co_await world_.postgres.copy_logical_slots(*source, std::move(missing)));
    }
  }
  co_return failed(request, "unknown task");
}

asio::awaitable<FinishedTask> Tasks::become_start_of_primary() {
  const TaskRequest start{.kind = TaskKind::kStart, .name = "starting the primary again", .role = PostgresRole::kPrimary,
                          .timeout = model::task_limit(settings_->dynamic.primary_start_timeout)};
  running_ = model::RunningTask{.request = start, .started_at = world_.clock.now()};
  enter(TaskPhase::kStarting);
  return perform(start);
}

// ---- bringing up ---------------------------------------------------------------------------------------------------

asio::awaitable<FinishedTask> Tasks::bootstrap(TaskRequest request) {
  if (!settings_->bootstrap) co_return failed(request, "the bootstrap section is missing");
  // No lease is held yet and none is needed: nobody else can lead a cluster that does not exist (docs/reference/invariants.md S2).
  world_.guardian.publish_writable(false);
  const model::BootstrapSettings how = *settings_->bootstrap;
  co_return judged(request, co_await world_.postgres.bootstrap(how));
}

asio::awaitable<FinishedTask> Tasks::clone(TaskRequest request) {
  auto sources = sources_for(request);  // before the stop: one that was chosen as the leader has to be a primary, also if it leads no more
  const auto view = world_.store.view();
  const char* kind = view && view->is_led_by(request.source) ? "leader" : "replica";
  if (sources.empty() && request.source.empty()) sources.emplace_back();  // left to a method that needs nobody
  if (world_.postgres.node()->is_running) {
    ports::StopRequest stop{.mode = ports::StopMode::kImmediate, .limit = settings_->dynamic.timing.retry_timeout};
    auto stopped = co_await world_.postgres.stop(std::move(stop));
    if (!stopped) co_return failed(request, stopped.error().what);
  }
  world_.guardian.publish_writable(false);
  std::function<void(std::string)> progress = [this](std::string text) {
    if (running_) running_->progress = std::move(text);
    notify_("progress");
  };
  auto cloned = co_await world_.postgres.clone(std::move(sources), std::move(progress));
  if (!cloned) co_return failed(request, cloned.error().what);
  world_.journal.log(ports::Level::kInfo, request.source.empty() ? "bootstrapped (without leader)"
                                                                 : fmt::format("bootstrapped from {} '{}'", kind, request.source));
  enter(TaskPhase::kStarting);
  co_return judged(request, co_await world_.postgres.start(request.role, request.upstream, request.timeout));
}

asio::awaitable<FinishedTask> Tasks::restart(TaskRequest request) {
  const auto serial = serial_;
  co_await step_down_.hold_clients();
  if (is_called_off(serial)) co_return failed(request, "cancelled before PostgreSQL was stopped");
  co_return judged(request, co_await world_.postgres.restart(request.timeout));
}

// Start as, or restart into, a standby. A server that is out of recovery is stopped first: it cannot become a standby
// by a reload.
asio::awaitable<FinishedTask> Tasks::follow(TaskRequest request) {
  bool was_killed = false;
  if (world_.postgres.node()->is_running) {
    const bool archives_again = request.kind == TaskKind::kRestart || !world_.postgres.node()->is_primary;
    ports::StopRequest stop{.mode = ports::StopMode::kFast, .leaves_archiving = archives_again};
    auto stopped = co_await world_.postgres.stop(std::move(stop));
    if (!stopped) co_return failed(request, stopped.error().what);
    was_killed = stopped->was_fenced && request.kind == TaskKind::kRestart;
  }
  world_.guardian.publish_writable(false);
  if (settings_->dynamic.synchronous()) {
    // Those who stream from this standby may stay connected when it is promoted. Until their WAL senders have read the new names, the old
    // ones would confirm commits (docs/reference/invariants.md S6); none confirm nothing.
    auto named = co_await world_.postgres.set_sync_names("");
    if (!named) co_return failed(request, named.error().what);
  }
  enter(TaskPhase::kStarting);
  auto started = co_await world_.postgres.start(request.role, request.upstream, request.timeout);
  if (started && was_killed) started = std::unexpected(ports::restarted_after_kill(true));
  co_return judged(request, started);
}

// A number that no other promotion was given, or is given later: two servers that cannot hear each other would take the same one, and
// nothing but their content would tell their histories apart (docs/reference/invariants.md S29). The store was read linearizably since the lease was
// won, and only its holder claims.
asio::awaitable<ports::PostgresResult<model::Timeline>> Tasks::claim_timeline() {
  const auto here = co_await world_.postgres.newest_timeline();
  if (!here) co_return here;
  note_timeline(world_.store.view()->newest_timeline());
  model::Timeline newest = newest_timeline_;
  if (newest.value > here->value + kMostTimelinesMissed) {
    world_.journal.log(ports::Level::kError, fmt::format("ignoring the implausible timeline {} in the store: this node is on timeline {}", newest, *here));
    newest = *here;
  }
  model::Timeline next{std::max(newest, *here).value + 1};
  // Two sites that cannot hear each other must not take the same number: one has the odd ones, and one the even.
  const model::OtherSite other = model::other_site_in(settings_->dynamic.document);
  if (other.exists() && (next.value + other.term) % 2 != 0) ++next.value;
  auto claimed = co_await world_.store.claim_timeline(next, settings_->name, settings_->dynamic.timing.retry_timeout);
  if (!claimed) co_return std::unexpected(ports::PostgresError{.what = fmt::format("could not reserve timeline {} in the store: {}", next, claimed.error().what)});
  co_return next;
}

// Everything that may take time comes before the last look at the lease, but for a few files: from then on the guardian watches the server.
asio::awaitable<FinishedTask> Tasks::promote(TaskRequest request) {
  const auto serial = serial_;
  // One that was signalled before may leave recovery any moment.
  const bool is_signalled = world_.postgres.node()->role == PostgresRole::kPromoted;
  enter(is_signalled ? TaskPhase::kPromoteSignalled : TaskPhase::kPrePromote);
  if (!is_signalled) {
    auto allowed = co_await world_.postgres.pre_promote();
    if (!allowed) {
      auto finished = failed(request, allowed.error().what);
      finished.pre_promote_failed = true;
      co_return finished;
    }
    if (is_called_off(serial)) co_return failed(request, "cancelled before the promotion");
    auto named = co_await world_.postgres.set_sync_names(request.sync_names_before_start.text);
    if (!named) co_return failed(request, named.error().what);
    co_await world_.postgres.consult_archive(request.archive);
  }
  if (is_called_off(serial)) co_return failed(request, "cancelled before the promotion");
  const auto refused = [&](std::string why) {
    auto finished = failed(request, std::move(why));
    if (is_signalled) finished.result = TaskResult::kStillStarting;
    return finished;
  };
  // A server that is still in recovery has not used the number that it was given.
  ports::PostgresResult<model::Timeline> timeline = signalled_.second;
  if (!is_signalled || signalled_.first != world_.keeper.state().term) timeline = co_await claim_timeline();
  if (!timeline) co_return refused(timeline.error().what);
  const auto lease = world_.keeper.state();
  if (!lease.armed || lease.valid_until < world_.clock.now() + kPromoteBudget + world_.guardian.fence_budget()) {
    co_return refused("too little of the lease remains for a promotion");
  }
  if (is_called_off(serial)) co_return failed(request, "cancelled before the promotion");
  signalled_ = {lease.term, *timeline};
  world_.guardian.publish_writable(true);
  enter(TaskPhase::kPromoteSignalled);
  const Milliseconds limit = std::max<Milliseconds>(settings_->dynamic.timing.loop_wait, Milliseconds(30'000));
  auto promoted = co_await world_.postgres.promote(*timeline, limit);
  co_return judged(request, promoted);
}

asio::awaitable<FinishedTask> Tasks::rewind(TaskRequest request) {
  const auto sources = sources_for(request);
  if (sources.empty()) co_return failed(request, fmt::format("{} has no address", request.source));
  if (world_.postgres.node()->is_running) {
    ports::StopRequest stop{.mode = ports::StopMode::kFast};
    auto stopped = co_await world_.postgres.stop(std::move(stop));
    if (!stopped) co_return failed(request, stopped.error().what);
  }
  world_.guardian.publish_writable(false);
  const ports::Source from = sources.front();
  auto rewound = co_await world_.postgres.rewind(from);
  if (rewound) world_.journal.event("rewound", {{"from", from.remote ? "the other site" : from.name.text}});
  auto finished = judged(request, rewound);
  finished.rewind_impossible = !rewound && rewound.error().impossible;
  if (finished.rewind_impossible && (settings_->postgresql.remove_data_directory_on_rewind_failure ||
                                     settings_->postgresql.remove_data_directory_on_diverged_timelines)) {
    auto discarded = co_await world_.postgres.discard_data("pg_rewind failed: " + finished.error);
    if (!discarded) finished.error += "; " + discarded.error().what;
  }
  co_return finished;
}

// ---- the fence -----------------------------------------------------------------------------------------------------

asio::awaitable<void> Tasks::run_fence(std::string reason) {
  world_.journal.log(ports::Level::kError, "killing PostgreSQL: " + reason);
  cancel();
  const auto patience = world_.clock.now() + kWindDown;
  while (running_ && world_.clock.now() < patience) co_await wound_down_.sleep_until(patience);
  disown();
  running_ = model::RunningTask{.request = {.kind = TaskKind::kDemote, .name = "demote", .demote = DemoteMode::kImmediateNoLock},
                                              .started_at = world_.clock.now(), .phase = TaskPhase::kStopping, .cancelled = true};
  cancel_.reset();
  auto fenced = co_await step_down_.fence(reason);
  fencing_ = false;
  FinishedTask finished = judged(running_->request, fenced);
  finished.ended_at = world_.clock.now();
  finish(std::move(finished));
}

// ---- sources -------------------------------------------------------------------------------------------------------

std::optional<ports::Source> Tasks::source_of(const model::MemberName& name) const {
  const auto view = world_.store.view();
  const model::Member* member = view ? view->find(name) : nullptr;
  if (!member || member->conn_url.empty()) return std::nullopt;
  ports::Source source{.name = name, .conn_url = member->conn_url, .is_leader = view->is_led_by(name)};
  const auto archived = view->status.slots.find(model::kArchiveSlot);
  if (member->notes.completes_archive && archived != view->status.slots.end()) source.archives_from = archived->second;
  return source;
}

std::vector<ports::Source> Tasks::sources_for(const TaskRequest& request) const {
  std::vector<ports::Source> sources;
  if (auto source = source_of(request.source)) {
    source->basebackup_only = request.from_leader;
    sources.push_back(std::move(*source));
  }
  if (request.upstream && request.upstream->remote) {
    sources.push_back({.name = request.upstream->name,
                       .conn_url = model::postgres_url(request.upstream->host, request.upstream->port, settings_->postgresql.database),
                       .replication_slot = request.upstream->slot, .remote = true});
  }
  return sources;
}

}  // namespace matriarch::agent
