#include "agent/agent.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include "agent/removal.hpp"
#include "agent/unexpected.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::Instant;
using model::Milliseconds;
using ports::Level;

namespace {

constexpr std::size_t kRecentDecisions = 50;
constexpr Milliseconds kStoreRetry{1000}, kLongestStartOfStore{5000};
constexpr std::size_t kMaxEventText = 200;

}  // namespace

Agent::Agent(asio::any_io_executor executor, World world, Judge judge, std::shared_ptr<const model::Settings> settings,
             MakeSettings make_settings)
    : executor_(executor),
      world_(world),
      judge_(std::move(judge)),
      make_settings_(std::move(make_settings)),
      alarm_(executor, world.clock),
      step_down_(executor, world),
      writer_(executor, world, step_down_, [this](std::string event) { wake(std::move(event)); }),
      tasks_(executor, world, step_down_, [this](std::string event) { wake(std::move(event)); }),
      observer_(executor, world, [this](std::string event) { wake(std::move(event)); }),
      desk_(executor, world, [this](std::string event) { wake(std::move(event)); }),
      namesake_(world) {
  apply(std::move(settings));
  desk_.on_reload([this] { request_reload(); });
}

// ---- the loop ------------------------------------------------------------------------------------------------------

asio::awaitable<int> Agent::run() {
  if (!co_await start_up()) co_return exit_ ? exit_->code : 1;
  started_ = true;
  // The look that sees a stop is the last one, unless commits wait for this standby. From it on the API says that this node is leaving.
  while (!exit_) {
    if (world_.clock.now() >= next_beat_) {
      next_beat_ = world_.clock.now() + loop_wait();
      // A disk that hangs may hold one up for ever.
      if (!std::exchange(beating_, true)) asio::co_spawn(executor_, beat(), EndsTheAgent{});
    }
    look();
    if (exit_ || (stopping_ && world_.clock.now() >= stop_asked_at_ + 2 * loop_wait())) break;
    Instant until = std::max(next_beat_, world_.clock.now() + Milliseconds(1));
    if (wake_at_) until = std::min(until, std::max(*wake_at_, world_.clock.now() + Milliseconds(1)));
    co_await alarm_.sleep_until(until);
    // Whatever else is ready joins this look.
    co_await asio::post(executor_, asio::use_awaitable);
  }
  co_await shut_down();
  co_return exit_ ? exit_->code : 0;
}

void Agent::wake(std::string event) {
  if (events_.size() < kMaxEventText) events_ += (events_.empty() ? "" : ", ") + event;
  step_down_.stir();
  alarm_.ring();
}

// Members publish their positions all the time: these wait for the next beat, everything else is an event.
void Agent::note_view() {
  const auto view = world_.store.view();
  const bool is_news = !view || !noted_view_ || !model::differ_only_in_positions(*noted_view_, *view);
  noted_view_ = view;
  if (view) tasks_.note_timeline(view->newest_timeline());
  const auto last = world_.board.latest();
  const bool is_back = world_.store.connected() && last && !last->seen.store.reachable;
  if (is_news || is_back) wake("store");
}

// The beat keeps positions current when no event does.
asio::awaitable<void> Agent::beat() {
  auto refreshed = co_await world_.postgres.refresh(std::max<Milliseconds>(settings_->dynamic.timing.retry_timeout / 2, Milliseconds(500)));
  if (!refreshed) world_.journal.log(Level::kDebug, "status query failed: " + refreshed.error().what);
  beating_ = false;
  if (settings_->log.repeats_heartbeats && is_calm_) say_verdict();
  wake("beat");
}

void Agent::look() {
  apply_dynamic_configuration();
  keep_page_truthful();
  if (!world_.store.view()) return;  // start_up waits for the first one
  world_.postgres.apply_view(world_.store.view());
  if (world_.store.view()->is_closed()) return stand_still();
  if (namesake_.may_be_there(*settings_) && !std::exchange(looks_for_namesake_, true)) asio::co_spawn(executor_, look_for_namesake(), EndsTheAgent{});
  desk_.drop_late_wishes();
  model::Observation seen = observer_.observe(tasks_, writer_, desk_, std::exchange(events_, {}));
  for (const auto& [name, answer] : seen.peers) tasks_.note_timeline(answer.timeline);
  seen.shutting_down = stopping_;
  seen.has_asked_other_site = has_asked_other_site_;
  seen.fence_budget = world_.guardian.fence_budget();
  model::Decision decision = judge_.decide(memory_, seen);
  const auto broken = judge_.violations(seen, decision);
  if (!broken.empty()) {
    // Fail closed: nothing of this decision is done, and the permit runs out unless a later one is sound.
    for (const auto& text : broken) world_.journal.log(Level::kFatal, fmt::format("discarded the decision of rule {}, because it would violate invariant {}", decision.rule, text));
    wake_at_.reset();
    return;
  }
  memory_ = decision.memory;
  wake_at_ = decision.wake_at;
  world_.guardian.publish_doubt(memory_.primary.may_be_replaced && seen.lease.holds(seen.now));
  report(decision, seen);
  carry_out(decision, seen);
  observer_.satisfy(decision.needs);
  publish(std::move(seen), std::move(decision));
}

// Nothing is decided on what a closed store says, so its records stay true (docs/reference/invariants.md S33).
void Agent::stand_still() {
  constexpr const char* kRule = "store-closed";
  wake_at_.reset();
  if (stopping_) exit_ = model::Exit{.code = 0};
  if (std::exchange(last_rule_, kRule) != kRule) {
    last_says_ = "this store is closed because of a move to another store. This member follows if next_store is set; otherwise put the store that the other members use into its configuration file, and restart it";
    say_verdict();
  }
  if (const auto last = world_.board.latest()) {  // health checks go on telling the truth
    model::Observation seen = last->seen;
    seen.now = world_.clock.now();
    seen.postgres = *world_.postgres.node();
    model::Decision decision = last->decision;
    decision.rule = kRule;
    decision.says = last_says_;
    publish(std::move(seen), std::move(decision));
  }
  if (on_closed_store_) on_closed_store_();
}

bool Agent::serves() const {
  const auto node = world_.postgres.node();
  return world_.board.lease().holds(world_.clock.now()) && !tasks_.running() && !stopping_ && node->is_running &&
         (node->is_primary || node->role == model::PostgresRole::kStandbyLeader);
}

// The guardian fences what may write; a standby and a bootstrap are not its business (docs/reference/invariants.md S2).
void Agent::keep_page_truthful() {
  const auto node = world_.postgres.node();
  world_.guardian.publish_pause(settings_->dynamic.pause);
  const auto& task = tasks_.running();
  const bool bootstrapping = memory_.bootstrap || (task && (task->request.kind == model::TaskKind::kBootstrap || task->request.kind == model::TaskKind::kPostBootstrap));
  const bool about_to_write = task && (task->phase == model::TaskPhase::kPromoteSignalled || model::brings_up_a_primary(task->request));
  const bool may_write = about_to_write || (node->is_running && node->is_primary && !bootstrapping);
  if (may_write) world_.guardian.publish_writable(true);
  // A standby that runs while the page says otherwise was told to promote, by this agent or by one before it, and may do so at any
  // moment, however long it has taken. Only its end takes that back: here, or where a task has stopped it.
  if (!may_write && !node->is_running) world_.guardian.publish_writable(false);
}

// ---- settings ------------------------------------------------------------------------------------------------------

void Agent::apply(std::shared_ptr<const model::Settings> settings) {
  settings_ = std::move(settings);
  step_down_.apply(settings_);
  writer_.apply(settings_);
  tasks_.apply(settings_);
  observer_.apply(settings_);
  desk_.apply(settings_);
  world_.keeper.set_timing(settings_->dynamic.timing);
  world_.watchdog.apply_settings(settings_->watchdog, settings_->dynamic.timing);
  world_.postgres.apply_settings(settings_);
}

// A document that is refused leaves the last good one in force and is not tried again until it changes. Which times it may ask for
// depends on who else takes part.
void Agent::apply_dynamic_configuration() {
  const auto view = world_.store.view();
  if (!view || !view->config || !view->config->valid) return;
  const AppliedConfig wanted{view->config->revision, model::neighbours_in(*view)};
  if (applied_config_ == wanted) return;
  applied_config_ = wanted;
  auto made = make_settings_(view->config->document, false);
  if (!made) {
    world_.journal.log(Level::kError, "the dynamic configuration in the store is invalid, so the last valid one remains in effect: " + made.error());
    return;
  }
  if (**made == *settings_) return;
  apply(*made);
  if (started_) asio::co_spawn(executor_, world_.postgres.reload(), EndsTheAgent{});
}

void Agent::set_has_asked_other_site(bool has_asked) {
  if (std::exchange(has_asked_other_site_, has_asked) != has_asked && has_asked) wake("contact with the other site was attempted");
}

void Agent::request_reload() {
  auto made = make_settings_(std::nullopt, true);
  if (!made) {
    world_.journal.log(Level::kError, "could not reload the configuration, so the previous one remains in effect: " + made.error());
    return;
  }
  apply(*made);
  world_.journal.log(Level::kInfo, "configuration reloaded");
  asio::co_spawn(executor_, world_.postgres.reload(), EndsTheAgent{});
  wake("reload");
}

// ---- carrying out --------------------------------------------------------------------------------------------------

void Agent::carry_out(const model::Decision& decision, const model::Observation& seen) {
  for (const auto& action : decision.actions) perform(action, seen);
}

void Agent::perform(const model::Action& action, const model::Observation& seen) {
  struct Performer {
    Agent& agent;
    const model::Observation& seen;
    World& world() const { return agent.world_; }
    void spawn(asio::awaitable<ports::PostgresResult<void>> work, std::string what) const {
      asio::co_spawn(agent.executor_, agent_report(std::move(work), std::move(what), &agent), EndsTheAgent{});
    }
    static asio::awaitable<void> agent_report(asio::awaitable<ports::PostgresResult<void>> work, std::string what, Agent* agent) {
      auto done = co_await std::move(work);
      if (!done) agent->world_.journal.log(Level::kWarning, fmt::format("{}: {}", what, done.error().what));
      agent->wake(what);
    }

    void operator()(const model::AcquireLease& a) const {
      if (!seen.lease.acquiring) world().keeper.acquire(a);
    }
    void operator()(const model::ReleaseLease& a) const { agent.writer_.release(a); }
    void operator()(const model::GrantPermit& a) const { world().keeper.grant_permit(seen.now + a.valid_for); }
    void operator()(const model::ExtendLease& a) const { world().keeper.extend(a.sent_at); }
    void operator()(const model::CreateInitialize& a) const { agent.writer_.write(a); }
    void operator()(const model::SetInitialize& a) const { agent.writer_.write(a); }
    void operator()(const model::CancelInitialize& a) const { agent.writer_.write(a); }
    void operator()(const model::WriteConfig& a) const { agent.writer_.write(a); }
    void operator()(const model::PublishMember& a) const { agent.writer_.write(a); }
    void operator()(const model::WriteStatus& a) const { agent.writer_.write(a); }
    void operator()(const model::WriteFailsafe& a) const { agent.writer_.write(a); }
    void operator()(const model::WriteSync& a) const { agent.writer_.write(a); }
    void operator()(const model::SuspectHost& a) const { world().store.suspect(a.of); }
    void operator()(const model::DeleteSync& a) const { agent.writer_.write(a); }
    void operator()(const model::ClearFailover& a) const { agent.writer_.write(a); }
    void operator()(const model::NameCandidate& a) const { agent.writer_.write(a); }
    void operator()(const model::WriteHistory& a) const { agent.writer_.write(a); }
    void operator()(const model::SetSyncNames& a) const { spawn(world().postgres.set_sync_names(a.text), "synchronous_standby_names"); }
    void operator()(const model::FollowByReload& a) const { spawn(world().postgres.follow_by_reload(a.upstream), "follow"); }
    void operator()(const model::SyncSlots& a) const { spawn(world().postgres.sync_slots(a.view), "slots"); }
    void operator()(const model::Reconnect&) const { world().postgres.reconnect(); }
    void operator()(const model::FreeReplay& a) const { world().postgres.free_replay(a.reason); }
    void operator()(const model::InterruptRecoveryEnd&) const { world().postgres.interrupt_recovery_end(); }
    void operator()(const model::ResumeReplay&) const { spawn(world().postgres.resume_replay(), "resume replay"); }
    void operator()(const model::ForgetOwnWal&) const { spawn(world().postgres.forget_own_wal(), "own WAL"); }
    void operator()(const model::StartCheckpoint&) const { agent.run_checkpoint(); }
    void operator()(const model::SetRole& a) const { world().postgres.set_role(a.role); }
    void operator()(const model::SetStopped&) const { world().postgres.set_state(model::PostgresState::kStopped); }
    void operator()(const model::MarkCrashed&) const { world().postgres.set_state(model::PostgresState::kCrashed); }
    void operator()(const model::RunCallback& a) const { world().postgres.run_callback(a.event); }
    void operator()(const model::FencePostgres& a) const { agent.tasks_.fence(a.reason); }
    void operator()(const model::StartTask& a) const { agent.start_task(a); }
    void operator()(const model::CancelTask&) const { agent.tasks_.cancel(); }
    void operator()(const model::AnswerWish& a) const { agent.desk_.answer(a.id, a.status, a.text); }
    void operator()(const model::ActivateWatchdog&) const { world().watchdog.activate(); }
    void operator()(const model::DisableWatchdog&) const { world().watchdog.disable(); }
    void operator()(const model::RecordEvent& a) const { world().journal.event(a.kind, a.details); }
    void operator()(const model::Exit& a) const {
      world().journal.log(a.code == 0 ? Level::kInfo : Level::kFatal, a.reason);
      agent.exit_ = a;
    }
  };
  std::visit(Performer{*this, seen}, action);
}

void Agent::start_task(const model::StartTask& action) {
  const auto& request = action.request;
  if (!tasks_.start(request)) {
    world_.journal.log(Level::kError, fmt::format("Failed to run {}, {} is already in progress", request.name, tasks_.running()->request.name));
    return;
  }
  if (request.kind == model::TaskKind::kRestart) {
    if (auto answer = desk_.take(model::OperatorWish::Kind::kRestart)) {
      tasks_.when_done([answer](const model::FinishedTask& finished) {
        if (finished.result == model::TaskResult::kSucceeded && !finished.error.empty()) return answer({.status = 503, .text = "restart failed: " + finished.error});
        if (finished.result == model::TaskResult::kSucceeded) return answer({.status = 200, .text = "restarted successfully"});
        answer({.status = 503, .text = finished.result == model::TaskResult::kStillStarting ? "postgres is still starting" : "restart failed"});
      });
    }
  }
  if (request.kind == model::TaskKind::kReinitialize) {
    if (auto answer = desk_.take(model::OperatorWish::Kind::kReinitialize)) answer({.status = 200, .text = "reinitialize started"});
  }
}

void Agent::run_checkpoint() {
  observer_.checkpoint_started();
  asio::co_spawn(executor_, world_.postgres.checkpoint(), [this](std::exception_ptr thrown, ports::PostgresResult<void> done) {
    const bool succeeded = !thrown && done.has_value();
    if (!succeeded) world_.journal.log(Level::kWarning, "checkpoint failed: " + (thrown ? std::string("cancelled") : done.error().what));
    observer_.checkpoint_ended(succeeded);
  });
}

// ---- telling -------------------------------------------------------------------------------------------------------

void Agent::say_verdict() { world_.journal.log(Level::kInfo, fmt::format("{} [{}]", last_says_, last_rule_)); }

void Agent::report(const model::Decision& decision, const model::Observation& seen) {
  // An election that stands still goes round between asking and standing back: each sentence of that is said once.
  if (!decision.memory.leaderless_since() || seen.task || seen.lease.acquiring || said_in_election_.size() > kRecentDecisions) said_in_election_.clear();
  const auto is_news = [this](const std::string& line) { return said_in_election_.insert(line).second; };
  // The same reason at every look is one line.
  const auto say_what_is_new = [&](Level level, const std::vector<std::string>& lines, std::vector<std::string>& last) {
    for (const auto& line : lines) {
      if (std::find(last.begin(), last.end(), line) == last.end() && is_news(line)) world_.journal.log(level, line);
    }
    last = lines;
  };
  say_what_is_new(Level::kInfo, decision.notes, last_notes_);
  say_what_is_new(Level::kWarning, decision.warnings, last_warnings_);
  if (decision.rule == last_rule_ && decision.says == last_says_) return;
  if (decision.rule != last_rule_) verdict_since_ = world_.clock.now();
  last_rule_ = decision.rule;
  last_says_ = decision.says;
  is_calm_ = decision.is_calm;
  if (!is_news(decision.rule + decision.says)) return;
  say_verdict();
  ports::PastDecision past{.decision = decision, .decided_at = seen.now, .cause = seen.last_event};
  ports::PastDecisions decisions{std::make_shared<const ports::PastDecision>(std::move(past))};
  if (recent_) decisions.insert(decisions.end(), recent_->begin(), recent_->begin() + static_cast<std::ptrdiff_t>(std::min(recent_->size(), kRecentDecisions - 1)));
  recent_ = std::make_shared<const ports::PastDecisions>(std::move(decisions));
}

void Agent::publish(model::Observation seen, model::Decision decision) {
  auto snapshot = std::make_shared<ports::Snapshot>();
  snapshot->decided_at = seen.now;
  const auto ttl = seen.dynamic().timing.ttl;
  const bool was_agreed_to = seen.failsafe_round && seen.failsafe_round->accepted && seen.now < seen.failsafe_round->sent_at + ttl;
  snapshot->failsafe_active = was_agreed_to || (seen.failsafe && seen.failsafe->active(seen.now, ttl));
  snapshot->seen = std::move(seen);
  snapshot->decision = std::move(decision);
  snapshot->verdict_since = verdict_since_;
  snapshot->recent = recent_;
  world_.board.publish(std::move(snapshot));
}

// ---- beginning and end ---------------------------------------------------------------------------------------------

asio::awaitable<bool> Agent::start_up() {
  world_.store.on_change([this] { note_view(); });
  world_.postgres.on_change([this](std::string event) { wake(std::move(event)); });
  world_.inbox.on_request([this](ports::Request request, std::function<void(ports::Reply)> answer) {
    const auto view = world_.store.view();
    if (view && view->is_closed()) answer({.status = 503, .text = "the cluster is moving to another store"});  // also no consent in failsafe mode
    else desk_.receive(std::move(request), std::move(answer));
  });
  world_.keeper.on_change([this](model::LeaseState lease) {
    asio::post(executor_, [this, lease] {
      observer_.lease_changed(lease);
      wake("lease");
    });
  });
  world_.keeper.on_trouble([this](std::string line) {
    asio::post(executor_, [this, line = std::move(line)] { world_.journal.log(Level::kWarning, line); });
  });
  auto attached = co_await world_.postgres.attach();
  if (!attached) {
    exit_ = model::Exit{.code = 1, .stop_postgres = false, .reason = attached.error().what};
    world_.journal.log(Level::kFatal, attached.error().what);
    co_return false;
  }
  keep_page_truthful();
  if (settings_->dynamic.takeover && !settings_->dynamic.pause) asio::co_spawn(executor_, doubt_without_store(), EndsTheAgent{});
  co_await wait_for_store();
  recall_scheduled_restart();
  if (stopping_) co_return true;
  if (auto removed = exit_if_removed(*settings_, world_.store.view().get(), *world_.postgres.node())) {
    world_.journal.log(Level::kFatal, removed->reason);
    exit_ = std::move(removed);
    co_return false;
  }
  if (co_await namesake_.runs_already(settings_)) {
    leave_to_namesake(false);
    co_return false;
  }
  co_return true;
}

// Earlier versions leave it in the member key alone, which lasts for a ttl.
void Agent::recall_scheduled_restart() {
  const auto view = world_.store.view();
  const model::Member* own_key = view ? view->find(settings_->name) : nullptr;
  const auto* published = own_key ? own_key->data.if_contains("scheduled_restart") : nullptr;
  const auto* left = inherited_restart_ ? &*inherited_restart_ : published;
  if (!left || left->is_null()) return;
  memory_.scheduled_restart = model::read_scheduled_restart(*left);
  if (!memory_.scheduled_restart) world_.journal.log(Level::kWarning, "could not read the restart that was scheduled before the agent restarted: schedule it again");
}

asio::awaitable<void> Agent::wait_for_store() {
  bool said = false;
  while (!world_.store.view() && !stopping_) {
    const auto timeout = settings_->dynamic.timing.retry_timeout;
    auto view = co_await world_.store.read(timeout);
    if (view) break;
    if (!std::exchange(said, true)) world_.journal.log(Level::kWarning, "waiting for the store: " + view.error().what);
    co_await alarm_.sleep_until(world_.clock.now() + kStoreRetry);
  }
}

// No rule is asked without a view, and the standbys' addresses are in it too. The first decision ends this doubt.
asio::awaitable<void> Agent::doubt_without_store() {
  const Instant began = world_.clock.now();
  // If a renewal is overdue, the store was silent before: agents that are killed again and again do not put the doubt off.
  const Instant silent_since = std::min(began, world_.guardian.resumable_lease().valid_until - settings_->dynamic.timing.ttl * 3 / 4);
  if (!co_await world_.clock.sleep_until(std::max(silent_since + kLongestStartOfStore, began + settings_->dynamic.takeover_after))) co_return;
  if (world_.board.latest() || world_.store.view() || !world_.board.lease().holds(world_.clock.now())) co_return;
  world_.journal.log(Level::kWarning, "the store has not responded since the agent started: another member may have become the primary, so this member's health checks now fail");
  world_.guardian.publish_doubt(true);
  if (on_doubt_at_start_) on_doubt_at_start_();
}

asio::awaitable<void> Agent::look_for_namesake() {
  const bool must_go = co_await namesake_.goes_first(settings_);
  looks_for_namesake_ = false;
  if (!must_go || exit_) co_return;
  leave_to_namesake(true);
  wake("another node has this name");
}

void Agent::leave_to_namesake(bool stop_postgres) {
  const std::string why = fmt::format("Can't start; there is already a node named '{}' running", settings_->name);
  exit_ = model::Exit{.code = 1, .stop_postgres = stop_postgres, .reason = why};
  world_.journal.log(Level::kFatal, why);
}

void Agent::request_stop() {
  if (!std::exchange(stopping_, true)) stop_asked_at_ = world_.clock.now();
  wake("stop requested");
}

// As a decision would, again and again: a loop that hangs in the middle of a stop keeps the lease no longer than one that
// hangs at any other time (docs/reference/invariants.md S25).
asio::awaitable<void> Agent::keep_lease_for_stop() {
  const auto overdue_at = world_.clock.now() + model::task_limit(settings_->dynamic.primary_start_timeout);
  while (keeps_lease_for_stop_) {
    const auto timing = settings_->dynamic.timing;
    const auto now = world_.clock.now();
    world_.keeper.grant_permit(now + std::max<Milliseconds>(timing.loop_wait + 2 * timing.retry_timeout, 3 * timing.ttl));
    co_await step_down_.give_way_if_stalled(now >= overdue_at);
    co_await world_.clock.sleep_until(now + timing.loop_wait);
  }
}

asio::awaitable<void> Agent::let_rewind_end() {
  const auto is_under_way = [this] { return tasks_.running() && world_.postgres.node()->is_being_rewound; };
  if (!is_under_way()) co_return;
  const Milliseconds limit = model::task_limit(Milliseconds(0));
  world_.journal.log(Level::kInfo, fmt::format("waiting up to {} s for pg_rewind before stopping: if it were interrupted now, this member would have to be reinitialized", limit.count() / 1000));
  const Instant deadline = world_.clock.now() + limit;
  while (is_under_way() && world_.clock.now() < deadline) co_await alarm_.sleep_until(std::min(deadline, world_.clock.now() + loop_wait()));
}

// A planned end (`matriarch rules`, "shutdown"): PostgreSQL first, then the lease; in pause nothing is touched that belongs to the cluster.
asio::awaitable<void> Agent::shut_down() {
  co_await let_rewind_end();
  const bool is_paused = settings_->dynamic.pause && !(exit_ && exit_->set_data_aside);
  const bool leave_running = is_paused || (exit_ && !exit_->stop_postgres);
  if (leave_running) {
    if (is_paused) world_.journal.log(Level::kInfo, "Leader key is not deleted and Postgresql is not stopped due paused state");
    world_.watchdog.disable();
    world_.keeper.stop(false);
    co_return;
  }
  tasks_.cancel();
  while (tasks_.running()) co_await alarm_.sleep_until(world_.clock.now() + loop_wait());
  // The stop may take long; the lease is kept until the control file says "shut down" (docs/reference/invariants.md S8).
  keeps_lease_for_stop_ = true;
  asio::co_spawn(executor_, keep_lease_for_stop(), EndsTheAgent{});
  const auto stopped = co_await step_down_.leave();
  keeps_lease_for_stop_ = false;
  if (!stopped) {
    world_.journal.log(Level::kError, "PostgreSQL shutdown failed, leader key not removed: " + stopped.error().what);
    world_.keeper.grant_permit(Instant{});
    world_.keeper.stop(false);
    co_return;
  }
  if (exit_ && exit_->set_data_aside) {
    auto aside = co_await world_.postgres.set_data_aside(".failed");
    if (!aside) world_.journal.log(Level::kError, "could not rename the data directory: " + aside.error().what);
  }
  world_.keeper.stop(true);
}

}  // namespace matriarch::agent
