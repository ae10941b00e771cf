#include "agent/step_down.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <memory>

#include "agent/finished.hpp"
#include "agent/keeper.hpp"
#include "agent/unexpected.hpp"
#include "succession/obstacles.hpp"
#include "succession/readiness.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::DemoteMode;
using model::FinishedTask;
using model::Milliseconds;
using model::PostgresRole;
using model::TaskPhase;
using model::TaskRequest;

namespace {

// If SIGKILL has not taken effect within this time, that is reported and the rest is left to the watchdog.
constexpr Milliseconds kFenceLimit{5'000};
constexpr Milliseconds kImmediateStopLimit{2'000};
constexpr std::size_t kPlannedEndsKept = 16;

}  // namespace

StepDown::StepDown(asio::any_io_executor executor, World world)
    : executor_(executor), world_(world), stirred_(executor, world.clock) {}

asio::awaitable<FinishedTask> StepDown::perform(TaskRequest request, Watcher watcher) {
  switch (request.demote.value_or(DemoteMode::kImmediateNoLock)) {
    case DemoteMode::kGraceful:
    case DemoteMode::kCluster:
      co_return co_await hand_over(std::move(request), std::move(watcher));
    case DemoteMode::kOffline:
      co_return co_await stop_within_lease(std::move(request), std::move(watcher));
    case DemoteMode::kImmediate:
    case DemoteMode::kImmediateNoLock:
    case DemoteMode::kInPlace:
      co_return co_await stop_at_once(std::move(request), std::move(watcher));
  }
  co_return failed(request, "unknown demotion");
}

// Runs checkpoints while clients are still served, so that the stop itself is short. What the clients write during one
// checkpoint is left to the next, so the checkpoint is repeated as long as its duration at least halves.
asio::awaitable<void> StepDown::write_dirty_buffers() {
  constexpr Milliseconds kShortEnough{100};
  auto before = model::Instant::duration::max();
  while (true) {
    const auto began = world_.clock.now();
    const auto done = co_await world_.postgres.checkpoint();
    if (!done)
      world_.journal.log(ports::Level::kWarning, "checkpoint before the switchover failed: " + done.error().what);
    const auto took = world_.clock.now() - began;
    if (!done || took < kShortEnough || took > std::exchange(before, took) / 2) co_return;
  }
}

asio::awaitable<bool> StepDown::a_successor_keeps_up() {
  const auto keeps_up = [](const auto& successor) { return succession::keeps_up(successor.second); };
  const auto deadline = world_.clock.now() + Milliseconds(5'000);
  while (world_.clock.now() < deadline) {
    const auto successors = co_await ask_successors();
    if (std::ranges::any_of(successors, keeps_up)) co_return true;
    const bool has_slept = co_await world_.clock.sleep_until(world_.clock.now() + Milliseconds(50));
    if (!has_slept) break;
  }
  co_return false;
}

asio::awaitable<void> StepDown::pause_poolers() {
  std::function<bool()> another_serves = [this] {
    const auto view = world_.store.view();
    const model::Member* leader = view ? view->leader_member() : nullptr;
    return leader != nullptr && leader->name != settings_->name && leader->role == "primary" && leader->is_running();
  };
  if (world_.poolers != nullptr) co_await world_.poolers->hold_clients(std::move(another_serves));
}

asio::awaitable<void> StepDown::hold_clients() {
  const auto node = world_.postgres.node();
  if (settings_->pgbouncer.hosts.empty() || !node->is_running || !node->is_primary ||
      fitness_of(node->troubles) == model::Fitness::kStalled)
    co_return;
  co_await write_dirty_buffers();
  co_await pause_poolers();
}

asio::awaitable<FinishedTask> StepDown::hand_over(TaskRequest request, Watcher watcher) {
  const auto began = world_.clock.now();
  co_await write_dirty_buffers();
  // The candidate had caught up before the checkpoints. If it has fallen behind, the rules evaluate the request again.
  const auto view = world_.store.view();
  const bool is_switchover =
      request.demote == DemoteMode::kGraceful && view && view->failover && view->failover->is_switchover();
  if (is_switchover && world_.clock.now() - began > Milliseconds(1'000)) {
    const bool keeps_up = co_await a_successor_keeps_up();
    if (!keeps_up) {
      request.demote = DemoteMode::kInPlace;
      co_return failed(request, "the candidate fell behind during the checkpoint; the primary was not stopped");
    }
  }
  const bool has_successor = request.demote == DemoteMode::kGraceful && !settings_->dynamic.standby_cluster;
  if (has_successor && !watcher.is_cancelled()) co_await pause_poolers();
  if (watcher.is_cancelled()) co_return failed(request, "cancelled before PostgreSQL was stopped");
  watcher.enter(TaskPhase::kStopping);
  CleanStop how{.hands_over = request.demote == DemoteMode::kGraceful,
                .archives_last_wal = request.demote == DemoteMode::kCluster,
                .handed_over = [watcher] { watcher.enter(TaskPhase::kHandedOver); }};
  bool keeps_lease = false;
  how.keeps_lease = [&keeps_lease] { keeps_lease = true; };
  const auto stopped = co_await stop_cleanly(std::move(how));
  // In synchronous mode the rules know which member has all acknowledged commits, as after a crash.
  const bool starts_again = keeps_lease && !settings_->dynamic.synchronous() && !watcher.is_cancelled() &&
                            world_.keeper.state().holds(world_.clock.now());
  if (starts_again) co_return co_await watcher.start_again();
  if (keeps_lease) request.demote = DemoteMode::kInPlace;
  co_return judged(request, stopped);
}

// Disables the watchdog once the server can no longer write, since no rule runs any more that would disable it.
asio::awaitable<ports::PostgresResult<void>> StepDown::leave() {
  is_leaving_ = true;
  const auto view = world_.store.view();
  const auto may_succeed = [this](const auto& member) {
    return member.first != settings_->name && member.second.is_running() && !member.second.tags.nofailover();
  };
  if (view && world_.keeper.state().holds(world_.clock.now()) && std::ranges::any_of(view->members, may_succeed))
    co_await hold_clients();
  CleanStop how{.hands_over = world_.keeper.state().holds(world_.clock.now()),
                .writes_no_more = [this] { world_.watchdog.disable(); }};
  const auto stopped = co_await stop_cleanly(std::move(how));
  if (world_.poolers != nullptr) co_await world_.poolers->await_release();
  co_return stopped;
}

asio::awaitable<void> StepDown::give_way_if_stalled(bool is_overdue) {
  const auto is_stalled = [this, is_overdue] {
    return (is_overdue || fitness_of(world_.postgres.node()->troubles) == model::Fitness::kStalled) &&
           world_.keeper.state().holds(world_.clock.now());
  };
  if (!is_stalled()) co_return;
  const auto successors = co_await ask_successors();
  if (!is_stalled() || !can_take_over(successors)) co_return;
  std::string reason =
      "killing PostgreSQL during shutdown, so that a standby can be promoted: " +
      (is_overdue ? "the shutdown is taking too long" : to_text(handicaps_of(world_.postgres.node()->troubles)));
  world_.journal.log(ports::Level::kWarning, reason);
  const auto fenced = co_await world_.postgres.fence(std::move(reason), kImmediateStopLimit);
  if (!fenced && !fenced.error().is_dying) {
    world_.journal.log(ports::Level::kError, "could not kill PostgreSQL: " + fenced.error().what);
    co_return;
  }
  serve_no_more();
  world_.watchdog.disable();
  co_await give_lease_back(std::nullopt);
}

bool StepDown::can_take_over(const Successors& successors) const {
  const auto view = world_.store.view();
  if (!view) return false;
  succession::Electorate all{*view, settings_->dynamic};
  all.borne = model::bearable_of(world_.postgres.node()->troubles);
  for (const auto& [name, answer] : successors) all.answered.push_back(succession::candidate_of(name, answer, *view));
  return succession::can_take_over(succession::position_of(*world_.postgres.node()), all);
}

// A fast shutdown ends only after every connected standby has received the shutdown checkpoint. Only then is the lease
// released, with that position (docs/reference/invariants.md S8).
asio::awaitable<ports::PostgresResult<void>> StepDown::stop_cleanly(CleanStop how) {
  ports::StopRequest stop{.mode = ports::StopMode::kFast, .archives_last_wal = how.archives_last_wal};
  if (settings_->dynamic.synchronous() && settings_->dynamic.primary_stop_timeout.count() > 0)
    stop.limit = settings_->dynamic.primary_stop_timeout;
  const auto under_way = std::make_shared<HandOver>(executor_, world_.clock, how);
  if (how.hands_over) {
    stop.on_shutdown_checkpoint = [this, under_way](const ports::ShutdownPositions& positions) {
      asio::co_spawn(executor_, hand_over_while_archiving(under_way, positions), EndsTheAgent{});
    };
    stop.another_archives = [this] {
      const auto view = world_.store.view();
      const model::Member* leader = view ? view->leader_member() : nullptr;
      return leader != nullptr && leader->name != settings_->name && leader->notes.completes_archive;
    };
  }
  ports::PostgresResult<ports::ShutdownPositions> stopped;
  try {
    stopped = co_await world_.postgres.stop(std::move(stop));
  } catch (const boost::system::system_error& cancelled) {
    stopped = std::unexpected(ports::PostgresError{.what = cancelled.what()});
  }
  under_way->has_stopped = true;
  if (!stopped) co_return std::unexpected(stopped.error());
  if (stopped->was_fenced && how.hands_over && how.keeps_lease) {
    bool is_proven = stopped->last.known();
    if (is_proven) is_proven = co_await a_successor_has(stopped->last);
    if (!is_proven) {
      world_.journal.log(ports::Level::kWarning,
                         "could not confirm that the candidate has all WAL: proceeding as after a crash");
      how.keeps_lease();
      co_return ports::PostgresResult<void>();
    }
  }
  serve_no_more();
  how.writes_no_more();
  if (under_way->gives_back)
    co_await under_way->over.sleep_until(world_.clock.now() + settings_->dynamic.timing.ttl);
  else if (how.hands_over) {
    std::optional<model::Lsn> optime;
    if (stopped->last.known()) optime = stopped->last;
    co_await give_lease_back(optime);
    how.handed_over();
  }
  co_return ports::PostgresResult<void>();
}

// After its last checkpoint the server writes nothing more, but it keeps running until all WAL is archived. There is no
// need to wait for that once a successor has all WAL. This must include the checkpoint record, which comes a whole WAL
// file after the last position: without it, this node would have to be rewound.
asio::awaitable<void> StepDown::hand_over_while_archiving(std::shared_ptr<HandOver> under_way,
                                                          ports::ShutdownPositions end) {
  constexpr Milliseconds kFirstPause{20}, kLongestPause{500};  // a successor that is down will be for a while
  Alarm pause(executor_, world_.clock);
  bool has_successor = false;
  for (Milliseconds between = kFirstPause; !has_successor && !under_way->has_stopped;
       between = std::min(between * 3 / 2, kLongestPause)) {
    // There is no primary meanwhile, so the timeout starts short, for a host that is down, and grows with each round,
    // for a slow one.
    has_successor = co_await a_successor_has(model::Lsn{end.checkpoint.value + 1}, 15 * between);
    if (!has_successor) co_await pause.sleep_until(world_.clock.now() + between);
  }
  if (under_way->has_stopped) co_return;
  under_way->gives_back = true;
  serve_no_more();
  under_way->how.writes_no_more();
  co_await give_lease_back(end.last);
  if (!under_way->has_stopped) under_way->how.handed_over();
  under_way->over.ring();
}

// Polls the candidate that the request names. Without a candidate it polls every standby, since any of them may win.
asio::awaitable<StepDown::Successors> StepDown::ask_successors(Milliseconds patience) {
  const auto successors = std::make_shared<Successors>();
  const auto view = world_.store.view();
  if (!view) co_return *successors;
  std::vector<ports::PeerAddress> members;
  for (const auto& [name, member] : view->members) {
    const bool is_asked_for = !view->failover || view->failover->candidate.empty() || view->failover->candidate == name;
    if (name != settings_->name && is_asked_for && !member.api_url.empty() && !view->sync.has_deposed(name))
      members.push_back({.name = name, .api_url = member.api_url});
  }
  std::function<void(model::MemberName, model::PeerStatus)> on_answer = [successors](const model::MemberName& name,
                                                                                     const model::PeerStatus& status) {
    if (status.reachable && status.in_recovery.value_or(false) && !status.tags.nofailover())
      successors->emplace(name, status);
  };
  co_await world_.peers.poll(std::move(members), std::min(patience, settings_->dynamic.timing.retry_timeout),
                             std::move(on_answer), nullptr);
  co_return *successors;
}

asio::awaitable<bool> StepDown::a_successor_has(model::Lsn last, Milliseconds patience) {
  const auto successors = co_await ask_successors(patience);
  const succession::Position end{world_.postgres.node()->timeline, last};
  const auto is_complete = [end](const auto& successor) {
    return succession::has_all(succession::position_of(successor.second), end);
  };
  co_return !successors.empty() && std::ranges::all_of(successors, is_complete);
}

// For an unreachable store: a clean stop, for as long as the lease allows. The guardian kills whatever is left.
asio::awaitable<FinishedTask> StepDown::stop_within_lease(TaskRequest request, Watcher watcher) {
  watcher.enter(TaskPhase::kStopping);
  const auto left = world_.keeper.state().valid_until - world_.clock.now() - world_.guardian.fence_budget();
  const auto limit = std::max(std::chrono::duration_cast<Milliseconds>(left), Milliseconds(0));
  ports::StopRequest stop{
      .mode = ports::StopMode::kFast, .limit = limit, .hides_unconfirmed = settings_->dynamic.synchronous()};
  auto stopped = co_await world_.postgres.stop(std::move(stop));
  if (!stopped) {
    auto fenced = co_await world_.postgres.fence("the store is unreachable, and the shutdown failed", kFenceLimit);
    if (!fenced) co_return failed(request, fenced.error().what);
  }
  serve_no_more();
  co_return succeeded(request);
}

asio::awaitable<FinishedTask> StepDown::stop_at_once(TaskRequest request, Watcher watcher) {
  watcher.enter(TaskPhase::kStopping);
  ports::StopRequest stop{.mode = ports::StopMode::kImmediate,
                          .limit = std::min(settings_->dynamic.timing.retry_timeout, kImmediateStopLimit)};
  auto stopped = co_await world_.postgres.stop(std::move(stop));
  if (!stopped) {
    auto fenced = co_await world_.postgres.fence("immediate shutdown failed: " + stopped.error().what, kFenceLimit);
    // If a disk hangs, the processes end only when the disk responds. But SIGKILL is pending for them, so they never
    // answer a client again.
    const bool answers_nobody = !fenced && fenced.error().is_dying && request.demote == DemoteMode::kImmediate;
    if (!fenced && !answers_nobody) co_return failed(request, fenced.error().what);
  }
  world_.guardian.publish_writable(false);
  if (request.demote != DemoteMode::kInPlace) world_.postgres.set_role(PostgresRole::kDemoted);
  if (request.demote == DemoteMode::kImmediate) co_await give_lease_back(std::nullopt);
  co_return succeeded(request);
}

asio::awaitable<ports::PostgresResult<void>> StepDown::fence(std::string reason) {
  auto fenced = co_await world_.postgres.fence(std::move(reason), kFenceLimit);
  if (fenced) serve_no_more();
  co_return fenced;
}

void StepDown::serve_no_more() {
  world_.guardian.publish_writable(false);
  world_.postgres.set_role(PostgresRole::kDemoted);
}

asio::awaitable<void> StepDown::release(std::optional<model::Lsn> last, std::function<void()> done) {
  const auto view = world_.store.view();
  if (last && view) {
    model::StatusKey status = view->status;
    status.optime = *last;
    if (is_leaving_ || view->failover) status.planned_ends.insert(world_.postgres.node()->timeline);
    while (status.planned_ends.size() > kPlannedEndsKept) status.planned_ends.erase(status.planned_ends.begin());
    auto written = co_await world_.store.write_status(status, settings_->name, settings_->dynamic.timing.retry_timeout);
    if (!written)
      world_.journal.log(ports::Level::kWarning,
                         "could not write the last WAL position to /status: " + written.error().what);
  }
  world_.keeper.release(std::move(done));
}

// Waits until the view shows the release, since the rules would otherwise still consider this node the holder. A node
// that is shutting down makes no more decisions, and waits for only one attempt: if that fails, the key disappears with
// the session.
asio::awaitable<void> StepDown::give_lease_back(std::optional<model::Lsn> last) {
  const auto was_tried = std::make_shared<bool>(false);
  std::function<void()> done = [] {};
  if (is_leaving_) {
    done = [this, was_tried] {
      asio::post(executor_, [this, was_tried] {
        *was_tried = true;
        stir();
      });
    };
  }
  co_await release(last, std::move(done));
  world_.journal.log(ports::Level::kInfo, "Leader key released");
  const auto patience = world_.clock.now() + settings_->dynamic.timing.ttl;
  const auto is_over = [&] {
    return is_leaving_ ? *was_tried : !world_.store.view() || !world_.store.view()->is_led_by(settings_->name);
  };
  while (world_.clock.now() < patience && !is_over()) co_await stirred_.sleep_until(patience);
}

}  // namespace matriarch::agent
