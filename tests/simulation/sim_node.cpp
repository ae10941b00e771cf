#include "simulation/sim_node.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include "simulation/sim_operations.hpp"
#include "simulation/sim_process.hpp"
#include "succession/candidate.hpp"
#include "succession/divergence.hpp"

namespace matriarch::simulation {

namespace asio = boost::asio;

InstanceNames names_of(Stage& stage) {
  return {.node_of =
              [&stage](const std::string& member) {
                for (std::size_t i = 0; i < stage.nodes.size(); ++i) {
                  if (stage.nodes[i] && stage.nodes[i]->name() == member) return static_cast<NodeId>(i);
                }
                return NodeId{-1};
              },
          .name_of =
              [&stage](NodeId node) {
                const auto index = static_cast<std::size_t>(node);
                return index < stage.nodes.size() ? stage.nodes[index]->name() : std::string("outside");
              },
          .outside = stage.modes.nodes};
}

SimNode::SimNode(Stage& stage, NodeId id) : stage_(stage), id_(id), name_(fmt::format("n{}", id + 1)), name_in_file_(name_), tags_(stage.modes.tags[static_cast<std::size_t>(id)]) {
  // Within half of the margin that the lease allows for.
  time_.rate = 1.0 + (static_cast<double>(stage.world.random().between(0, 400)) - 200.0) * 1e-5;
  time_.offset = Milliseconds(static_cast<std::int64_t>(stage.world.random().between(0, 1'000'000'000)));
  // Two nodes at least can lead in every cluster.
  watchdog_.is_there = stage.modes.has_watchdogs && (stage.world.random().chance(0.7) || id < 2);
}

SimNode::~SimNode() {
  if (process_) process_->die(stage_.world);
  for (auto& dead : graveyard_) dead->die(stage_.world);
  if (patroni_) patroni_->die();
}

Owner SimNode::next_owner() const {
  static_assert(sizeof(Owner) == 8);
  return ++stage_.world.last_owner;
}

// ---- service manager and guardian ----------------------------------------------------------------------------------

void SimNode::start_service() {
  wanted_ = true;
  powered_ = true;
  if (service_is_running()) return;
  const bool is_too_early = stage_.world.now() < stage_.nobody_starts_before;
  if (is_too_early || would_create_another_cluster()) {
    // An operator would begin the store without this node. The model's voters are fixed, so it lends its vote instead.
    if (!is_too_early) stage_.raft.set_up(id_, true);
    stage_.world.at(stage_.world.now() + Milliseconds(1000), kNobody, [this] { if (wanted_ && powered_) start_service(); });
    return;
  }
  if (is_a_patroni()) return start_patroni();
  guardian_owner_ = next_owner();
  guardian_context_ = std::make_unique<Context>();
  guardian_clock_ = std::make_unique<SimClock>(stage_.world, guardian_owner_, guardian_context_->get_executor(), time_);
  GuardianProcess::Hooks hooks{
      .start_agent = [this] { stage_.world.at(stage_.world.now() + Milliseconds(5), guardian_owner_, [this] { start_agent(); }); },
      .agent_is_running = [this] { return process_ != nullptr; },
      .ended =
          [this](int) {
            // As a service manager: the guardian is started again unless the operator stopped it.
            stage_.world.at(stage_.world.now(), kNobody, [this] {
              stage_.world.forget(guardian_owner_);
              guardian_.reset();
              if (wanted_) stage_.world.at(stage_.world.now() + stage_.world.random().between(Milliseconds(100), Milliseconds(1500)), kNobody, [this] { if (wanted_ && powered_) start_service(); });
            });
          },
      .violation = [this](std::string what) { stage_.violation(id_, std::move(what)); }};
  guardian_ = std::make_unique<GuardianProcess>(*guardian_clock_, instance(), page_, stage_.bugs.guardian, std::move(hooks));
  instance().on_process_event([this] {
    if (guardian_) guardian_->look();
  });
  stage_.raft.set_up(id_, true);
  guardian_->look();
}

void SimNode::start_patroni() {
  auto ended = [this] {
    end_patroni(false);
    if (wanted_) stage_.world.at(stage_.world.now() + Milliseconds(1'000), kNobody, [this] { if (wanted_ && powered_) start_service(); });
  };
  patroni_ = std::make_unique<SimPatroni>(stage_, id_, time_, next_owner(), [this] { end_patroni(true); }, std::move(ended));
  stage_.raft.set_up(id_, true);
  patroni_->begin();
}

// Without its process the watchdog resets the machine of a primary.
void SimNode::end_patroni(bool watchdog_bites) {
  if (!patroni_) return;
  patroni_->die();
  former_patronis_.push_back(std::move(patroni_));
  if (!watchdog_bites) return;
  stage_.trace(id_, "the watchdog resets the machine");
  power_cut();
  stage_.world.at(stage_.world.now() + Milliseconds(2'000), kNobody, [this] { start_service(); });
}

// Nobody starts an empty node on a store that does not know the cluster yet.
bool SimNode::would_create_another_cluster() {
  if (stage_.raft.machine().find("initialize")) return false;
  const auto& disk = instance().disk();
  const bool cluster_exists = std::any_of(stage_.nodes.begin(), stage_.nodes.end(), [](const auto& node) { return node->instance().disk().initialized; });
  if (!disk.initialized) return cluster_exists;
  // What is left of a creation that was cut short is not the cluster's.
  return stage_.cluster >= 0 && stage_.wal.root_of(disk.position.branch) != stage_.cluster;
}

void SimNode::start_agent() {
  if (process_ || !guardian_) return;
  Machine machine{.id = id_, .time = time_, .page = page_, .watchdog = watchdog_, .watchdog_armed = [this] { await_bite(); },
                  .guardian = [this] { return guardian_.get(); }};
  process_ = std::make_unique<AgentProcess>(stage_, std::move(machine), next_owner());
  if (stage_.operations) {
    process_->member = std::make_shared<SimMember>(stage_, id_, *process_);
    process_->member->begin();
  }
  if (is_held()) {
    process_->store.committed();
    if (frozen_) freeze();
    return;
  }
  asio::co_spawn(*process_->keeping, process_->keeper.run(), asio::detached);
  asio::co_spawn(*process_->main, process_->agent.run(), [this](std::exception_ptr thrown, int code) {
    if (thrown) stage_.violation(id_, "the agent ended with an exception");
    stage_.world.at(stage_.world.now(), kNobody, [this, code] {
      if (!process_) return;
      const guardian::Goodbye goodbye{.code = code, .leaves_postgres = process_->agent.leaves_postgres()};
      agent_is_gone();
      if (guardian_) guardian_->agent_ended(code, goodbye);
    });
  });
  process_->store.committed();
  if (frozen_) freeze();
}

void SimNode::agent_is_gone() {
  if (!process_) return;
  process_->die(stage_.world);
  graveyard_.push_back(std::move(process_));
  hangs_since_.reset();
}

// ---- faults --------------------------------------------------------------------------------------------------------

void SimNode::kill_agent() {
  if (patroni_) {
    const bool is_armed = patroni_->writes() && !patroni_->is_paused();
    end_patroni(is_armed);
    if (!is_armed) stage_.world.at(stage_.world.now() + Milliseconds(1'000), kNobody, [this] { if (wanted_ && powered_) start_service(); });
    return;
  }
  if (!process_) return;
  agent_is_gone();
  if (guardian_) guardian_->agent_ended(137, std::nullopt);
}

void SimNode::end_agent() {
  agent_is_gone();
  if (guardian_) guardian_->agent_ended(0, std::nullopt);
}

// Whoever is left and finds a primary without a living guardian fences it: the agent, else the store process.
void SimNode::last_resort() {
  stage_.world.at(stage_.world.now() + std::chrono::microseconds(stage_.world.random().between(100, 3000)), kNobody, [this] {
    if (guardian_ || !powered_) return;
    const bool writes = page_.posture.status != guardian::ReadStatus::kGood || page_.posture.value.may_write != 0;
    if (frozen_) return last_resort();
    if (!is_paused() && writes && !stage_.bugs.guardian.fence_off) instance().sigkill_all();
    agent_is_gone();
  });
}

void SimNode::kill_guardian(bool agent_too) {
  if (patroni_) return kill_agent();
  if (!guardian_) return;
  stage_.world.forget(guardian_owner_);
  guardian_.reset();
  if (agent_too) agent_is_gone();
  last_resort();
  stage_.world.at(stage_.world.now() + stage_.world.random().between(Milliseconds(100), Milliseconds(1500)), kNobody, [this] {
    if (wanted_ && powered_ && !guardian_) start_service();
  });
}

void SimNode::kill_store() {
  stage_.raft.set_up(id_, false);
  stage_.world.at(stage_.world.now() + stage_.world.random().between(Milliseconds(10), Milliseconds(300)), kNobody, [this] {
    if (powered_) stage_.raft.set_up(id_, true);
  });
}

void SimNode::kill_postmaster() { instance().sigkill_postmaster(); }

void SimNode::power_cut() {
  powered_ = false;
  wanted_ = false;
  frozen_ = false;
  if (guardian_) {
    stage_.world.forget(guardian_owner_);
    guardian_.reset();
  }
  agent_is_gone();
  end_patroni(false);
  instance().power_cut();
  stage_.raft.set_up(id_, false);
  if (stage_.bugs.operations && stage_.bugs.operations->hold_is_volatile) stage_.operations->work[id_].is_held = false;
  page_ = {};
  watchdog_.bites_at.reset();
}

// The device resets the machine, whatever its processes do.
void SimNode::await_bite() {
  stage_.world.at(*watchdog_.bites_at, kNobody, [this] {
    if (!watchdog_.bites_at || stage_.world.now() < *watchdog_.bites_at) return;
    stage_.trace(id_, "the watchdog resets the machine");
    power_cut();
    stage_.world.at(stage_.world.now() + Milliseconds(2000), kNobody, [this] { start_service(); });
  });
}

void SimNode::set_wall_clock(Milliseconds by) {
  time_.wall_offset += by;
  // The guardian looks four times a second, whatever happens.
  stage_.world.at(stage_.world.now() + stage_.world.random().between(Milliseconds(0), Milliseconds(250)), kNobody, [this] {
    if (guardian_) guardian_->look();
  });
}

void SimNode::freeze() {
  if (patroni_) return end_patroni(true);  // it is awake again too late
  frozen_ = true;
  instance().freeze(true);
  if (guardian_) guardian_->freeze(true);
  stage_.raft.set_up(id_, false);
  if (process_) {
    stage_.world.freeze(process_->main.get(), true);
    stage_.world.freeze(process_->keeping.get(), true);
  }
}

void SimNode::thaw() {
  if (!frozen_) return;
  frozen_ = false;
  woken_at_ = stage_.world.now();
  // What was on its way to a client when the node stopped may still get there (docs/reference/invariants.md S3).
  stage_.wal.excuse(id_, stage_.world.now() + Milliseconds(10));
  if (guardian_) guardian_->freeze(false);
  instance().freeze(false);
  if (powered_) stage_.raft.set_up(id_, true);
  if (process_) {
    stage_.world.freeze(process_->main.get(), false);
    stage_.world.freeze(process_->keeping.get(), false);
  }
  hangs_since_.reset();
}

void SimNode::resume_server() {
  if (!frozen_ && instance().is_suspended()) instance().freeze(false);
}

void SimNode::hang_agent(bool hang) {
  if (patroni_ && hang) return kill_agent();
  if (!process_) return;
  stage_.world.freeze(process_->main.get(), hang || frozen_);
  if (!hang || frozen_) hangs_since_.reset();
  else if (!hangs_since_) hangs_since_ = stage_.world.now();
}

void SimNode::stop_service() {
  wanted_ = false;
  if (patroni_) patroni_->request_stop();
  if (is_held()) {
    agent_is_gone();
    if (guardian_) guardian_->agent_ended(0, guardian::Goodbye{});
  }
  if (process_) asio::post(*process_->main, [agent = &process_->agent] { agent->request_stop(); });
}

// ---- what others see -----------------------------------------------------------------------------------------------

SimMember* SimNode::member() const { return process_ ? process_->member.get() : nullptr; }
bool SimNode::is_held() const { return member() && member()->is_held(); }
std::shared_ptr<const ports::Snapshot> SimNode::snapshot() const { return process_ ? process_->board.latest() : nullptr; }
model::WallTime SimNode::wall_time() const { return SimClock(stage_.world, kNobody, {}, time_).wall_now(); }
std::optional<Instant> SimNode::counts_on_lease_until() const {
  if (!process_) return std::nullopt;
  const auto lease = process_->board.lease();
  if (!lease.holds(process_->keeper_clock.now())) return std::nullopt;
  return process_->keeper_clock.true_time_of(lease.valid_until);
}
bool SimNode::is_creating_the_cluster() const {
  const auto last = snapshot();
  return last && last->decision.memory.bootstrap;
}
bool SimNode::is_paused() const { return patroni_ ? patroni_->is_paused() : page_.posture.status == guardian::ReadStatus::kGood && page_.posture.value.paused != 0; }
bool SimNode::was_paused_just_now() const { return is_paused() || stage_.world.now() <= page_.unpaused_at + Milliseconds(200); }
void SimNode::note_consent(Instant until) { consent_until_ = true_time_of(until); }
Instant SimNode::true_time_of(Instant shown) const { return process_->clock.true_time_of(shown); }
bool SimNode::knows_enough_to_promote() const { return process_ && page_.armed_at != Instant{} && process_->store.last_read_began() >= page_.armed_at; }
bool SimNode::answers_peers() const { return patroni_ || (process_ && !frozen_ && process_->board.latest()); }
std::string SimNode::says() const {
  if (patroni_) return "Patroni: " + patroni_->says();
  const auto last = snapshot();
  return last ? fmt::format("{} [{}]", last->decision.says, last->decision.rule) : "no agent";
}

// What is answered at once; an answer that takes time has nobody waiting for it here.
ports::Reply SimNode::ask(ports::Request request) {
  if (patroni_ && request.kind == ports::Request::Kind::kFailsafe) return patroni_->answer_failsafe();
  auto answer = std::make_shared<ports::Reply>(ports::Reply{.status = 503});
  if (process_ && !is_held()) process_->inbox.post(std::move(request), [answer](ports::Reply reply) { *answer = std::move(reply); });
  return *answer;
}

// From a fresh query, as the REST room answers.
model::PeerStatus SimNode::status_for_peers() const {
  const auto& instance = *stage_.instances[static_cast<std::size_t>(id_)];
  model::PeerStatus status;
  if (!instance.accepts_connections() || instance.takes_connections_in_vain() || instance.troubles().status_is_slow) {
    status.error = "PostgreSQL does not serve";
    const auto last = patroni_ ? nullptr : snapshot();
    status.has_stepped_down = last && (last->seen.postgres.role == model::PostgresRole::kDemoted || last->seen.postgres.role == model::PostgresRole::kReplica);
    return status;
  }
  status.reachable = true;
  status.in_recovery = instance.in_recovery();
  status.lsn = instance.in_recovery() ? instance.shown() : model::Lsn{};
  status.may_have_unread_wal = instance.has_unread_wal();
  status.timeline = {stage_.wal.branch(instance.disk().position.branch).timeline};
  if (instance.in_recovery()) status.replay = {.position = instance.replayed()};
  else status.written = {instance.disk().position.lsn};
  if (patroni_) {
    status.tags.custom = tags_;
    return status;
  }
  if (const auto last = snapshot(); last && status.replay) status.replay->takes = last->seen.postgres.replay_takes;
  if (instance.replay_is_held()) status.replay->hold = model::ReplayHold::kSessions;
  if (const auto last = snapshot(); last && last->seen.dynamic().synchronous()) {
    const model::PostgresNode live{.lsn = status.lsn, .replica_timeline = status.timeline, .postmaster_start_time = fmt::format("start {}", instance.postmaster())};
    status.is_complete = succession::is_complete(live, last->decision.memory.evidence);
    status.cut_for = last->seen.cut_for;
  }
  if (const auto last = snapshot(); last && last->seen.store.cluster) status.has_strayed = succession::has_strayed(last->decision.memory.comparison, last->seen.postgres, last->seen.cluster());
  status.tags = process_->settings->tags;
  if (const auto last = snapshot()) status.troubles = troubles_of(last->seen.postgres.troubles, model::Topic::kReplay);
  if (instance.troubles().disk_is_full) status.troubles.push_back({model::TroubleKind::kDiskFull, "no room is left"});
  if (const auto kind = instance.troubles().refuses_commits) status.troubles.push_back({*kind, "commits fail"});
  status.watchdog_failed = !process_->watchdog.is_healthy();
  const auto& clock = process_->clock;
  const auto silent_for = clock.now() - process_->board.lease().last_contact;
  status.dcs_last_seen = clock.wall_now() - std::chrono::duration_cast<std::chrono::microseconds>(silent_for);
  return status;
}

void SimNode::view_changed() {
  if (patroni_) patroni_->store_changed();
  if (process_) process_->store.committed();
}

}  // namespace matriarch::simulation
