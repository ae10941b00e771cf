#include "simulation/sim_patroni.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <fmt/format.h>

#include "settings/dynamic.hpp"
#include "simulation/sim_node.hpp"

namespace matriarch::simulation {

namespace asio = boost::asio;
using model::Cluster;
using model::MemberName;
using model::PostgresRole;

namespace {
constexpr Milliseconds kWatchdogMargin{5'000};  // safety_margin
constexpr Milliseconds kSlice{500};             // its watch wakes it when the leader key goes
}  // namespace

SimPatroni::SimPatroni(Stage& stage, NodeId node, const MachineTime& time, Owner owner, std::function<void()> bite, std::function<void()> ended)
    : stage_(stage),
      node_(node),
      name_(stage.nodes[static_cast<std::size_t>(node)]->name()),
      owner_(owner),
      context_(std::make_unique<Context>()),
      clock_(stage.world, owner, context_->get_executor(), time),
      store_(StoreConnection(stage.raft, stage.network, clock_, node, {})),
      lease_store_(StoreConnection(stage.raft, stage.network, clock_, node, {})),
      postgres_({.world = stage.world, .network = stage.network, .wal = stage.wal, .all = stage.instances, .names = names_of(stage), .node = node,
                 .server_version = stage.modes.server_version, .may_start = [] { return true; }},
                clock_),
      peers_(stage, node, clock_),
      bite_(std::move(bite)),
      ended_(std::move(ended)) {
  if (auto accepted = settings::accept_dynamic(stage.modes.dynamic, settings::TimingLimits::kPatroni)) settings_ = accepted->settings;
}

void SimPatroni::begin() {
  stage_.world.add(context_.get());
  postgres_.on_change(nullptr);
  asio::co_spawn(*context_, run(), asio::detached);
  store_.committed();
}

void SimPatroni::die() {
  if (std::exchange(dead_, true)) return;
  stage_.world.forget(owner_);
  stage_.world.remove(context_.get());
  context_.reset();
  postgres_.detach();
}

SimInstance& SimPatroni::instance() const { return *stage_.instances[static_cast<std::size_t>(node_)]; }
bool SimPatroni::writes() const { return instance().is_primary() || instance().is_promoting(); }
void SimPatroni::say(std::string text) {
  if (text != says_) stage_.trace(node_, "Patroni: " + text);
  says_ = std::move(text);
}
bool SimPatroni::is_tagged(const char* tag) const {
  const auto& tags = stage_.nodes[static_cast<std::size_t>(node_)]->tags();
  const auto* value = tags.if_contains(tag);
  return value && value->is_bool() && value->as_bool();
}
bool SimPatroni::is_asked_for(const Cluster& cluster) const { return cluster.failover && cluster.failover->candidate == name_; }
model::Upstream SimPatroni::upstream(const Cluster& cluster) const { return {.name = cluster.leader->name, .host = cluster.leader->name.text, .port = "5432"}; }

ports::Reply SimPatroni::answer_failsafe() {
  if (instance().is_primary()) return {.status = 500};
  consent_until_ = clock_.now() + settings_.timing.ttl;
  return {.status = 200, .text = "Accepted"};
}

// ---- the loop ------------------------------------------------------------------------------------------------------

asio::awaitable<void> SimPatroni::run() {
  (void)co_await postgres_.attach();
  while (!wants_stop_) {
    const Instant began = clock_.now();
    co_await cycle();
    co_await wait_for_next_cycle(began);
  }
  co_await demote("stopping", true);
  stage_.world.at(stage_.world.now(), kNobody, [this] { ended_(); });
}

asio::awaitable<void> SimPatroni::wait_for_next_cycle(Instant began) {
  const auto had_leader = [this] { return store_.view() && store_.view()->leader; };
  const bool before = had_leader();
  const Instant next = began + settings_.timing.loop_wait;
  while (clock_.now() < next && !wants_stop_ && (had_leader() || !before)) co_await clock_.sleep_until(std::min<Instant>(next, clock_.now() + kSlice));
}

asio::awaitable<void> SimPatroni::cycle() {
  auto view = co_await store_.read(settings_.timing.retry_timeout);
  if (!view) {
    if (writes() && !paused_) co_await demote("DCS is not accessible", false);
    co_return;
  }
  const View kept = *view;
  const Cluster& cluster = *kept;
  if (cluster.config && cluster.config->valid) {
    if (auto accepted = settings::accept_dynamic(cluster.config->document, settings::TimingLimits::kPatroni)) settings_ = accepted->settings;
  }
  const bool leads = cluster.is_led_by(name_);
  const bool is_held = co_await renew(cluster);
  co_await publish(cluster);
  if (settings_.pause) {
    paused_ = true;
    co_return say("PAUSE");
  }
  for (const auto& [name, member] : cluster.members) {
    if (name != name_ && instance().accepts_connections()) instance().create_slot(model::slot_name_of(name), false);
  }
  if (!instance().disk().initialized || instance().disk().rewinding) co_await copy_leader(cluster);
  else if (!instance().is_running()) co_await start_server(cluster);
  else if (leads && is_held) co_await lead(cluster);
  else if (cluster.leader && !leads) co_await follow(cluster);
  else if (writes() && leads) co_await demote("the lock could not be updated", false);
  else if (!cluster.leader) co_await race(cluster);
  paused_ = false;
}

// The session, and with it the lock. A lock of an earlier run is bound to the new session.
asio::awaitable<bool> SimPatroni::renew(const Cluster& cluster) {
  const Milliseconds timeout = settings_.timing.retry_timeout;
  const Instant sent = clock_.now();
  if (session_.valid()) {
    auto renewed = co_await lease_store_.renew(session_, name_, false, timeout);
    if (!renewed && renewed.error().failure == ports::StoreFailure::kLost) session_ = {};
    else if (!renewed) co_return false;
  }
  if (!session_.valid()) {
    auto opened = co_await lease_store_.open_session(settings_.timing.ttl, timeout);
    if (!opened) co_return false;
    session_ = opened->session;
  }
  if (!cluster.is_led_by(name_)) co_return false;
  model::AcquireLease guards{.only_if_ours = true};
  auto held = co_await lease_store_.acquire(session_, name_, std::move(guards), timeout);
  if (!held) co_return false;
  lease_until_ = sent + settings_.timing.ttl;
  arm_watchdog();
  co_return true;
}

// Resets the machine while nobody else can have the lock yet.
void SimPatroni::arm_watchdog() {
  const Instant bites = clock_.true_time_of(lease_until_ - kWatchdogMargin);
  stage_.world.at(bites, owner_, [this, until = lease_until_] {
    if (until == lease_until_ && writes() && !paused_) stage_.world.at(stage_.world.now(), kNobody, [this] { bite_(); });
  });
}

asio::awaitable<void> SimPatroni::publish(const Cluster& cluster) {
  (void)co_await postgres_.refresh(settings_.timing.retry_timeout / 2);
  const auto node = postgres_.node();
  if (!session_.valid()) co_return;
  boost::json::object document{{"conn_url", fmt::format("postgres://{}:5432/postgres", name_.text)}, {"api_url", fmt::format("http://{}:8008/patroni", name_.text)},
                               {"state", model::to_text(node->state)}, {"role", instance().is_primary() ? "primary" : "replica"}, {"version", "4.1.0"},
                               {"xlog_location", node->lsn.value}};
  if (node->replication_state == model::ReplicationState::kStreaming) document["replication_state"] = "streaming";
  if (const auto& tags = stage_.nodes[static_cast<std::size_t>(node_)]->tags(); !tags.empty()) document["tags"] = tags;
  if (const auto timeline = node->is_primary ? node->timeline : node->replica_timeline; timeline.known()) document["timeline"] = timeline.value;
  if (node->is_primary && instance().disk().control_timeline != node->timeline.value) document["checkpoint_after_promote"] = false;
  (void)co_await store_.publish_member(name_, std::move(document), session_, settings_.timing.retry_timeout);
  if (!cluster.is_led_by(name_) || !instance().is_primary()) co_return;
  model::StatusKey status = cluster.status;
  status.optime = node->lsn;
  (void)co_await store_.write_status(std::move(status), name_, settings_.timing.retry_timeout);
}

// ---- the server ----------------------------------------------------------------------------------------------------

asio::awaitable<void> SimPatroni::copy_leader(const Cluster& cluster) {
  if (cluster.is_led_by(name_)) {
    say("released leader key voluntarily as data dir empty and currently leader");
    (void)co_await lease_store_.release(name_, settings_.timing.retry_timeout);
  }
  if (!cluster.leader || cluster.is_led_by(name_)) co_return say("waiting for leader to bootstrap");
  say("trying to bootstrap from leader");
  std::vector<ports::Source> sources{{.name = cluster.leader->name, .conn_url = "postgres://leader"}};
  std::function<void(std::string)> progress = [](const std::string&) {};
  auto copied = co_await postgres_.clone(std::move(sources), std::move(progress));
  if (copied) co_await start_server(cluster);
}

asio::awaitable<void> SimPatroni::start_server(const Cluster& cluster) {
  std::optional<model::Upstream> from;
  std::optional<Milliseconds> limit;
  if (cluster.is_led_by(name_) && clock_.now() < lease_until_ && !instance().disk().is_standby) {
    say("starting primary after failure");
    (void)co_await postgres_.start(PostgresRole::kPrimary, from, limit);
    co_return;
  }
  if (cluster.leader && !cluster.is_led_by(name_)) {
    from = upstream(cluster);
    co_await repair(cluster);
  }
  if (!instance().disk().initialized || instance().disk().rewinding) co_return;
  say("starting as a secondary");
  (void)co_await postgres_.start(PostgresRole::kReplica, from, limit);
}

// pg_rewind, or a copy, where the data does not lie on the leader's history.
asio::awaitable<void> SimPatroni::repair(const Cluster& cluster) {
  const ports::Source leader{.name = cluster.leader->name, .conn_url = "postgres://leader"};
  auto source = leader;
  const auto report = co_await postgres_.check_divergence(std::move(source), settings_.timing.retry_timeout);
  if (report.verdict != model::DivergenceReport::Verdict::kNeedsRewind && report.verdict != model::DivergenceReport::Verdict::kNeedsCopy) co_return;
  if (instance().is_running()) {
    ports::StopRequest stop{.mode = ports::StopMode::kFast, .limit = Milliseconds(60'000)};
    (void)co_await postgres_.stop(std::move(stop));
  }
  say("running pg_rewind from " + cluster.leader->name.text);
  auto again = leader;
  if (report.verdict == model::DivergenceReport::Verdict::kNeedsRewind) (void)co_await postgres_.rewind(std::move(again));
  else (void)co_await postgres_.discard_data("a namesake timeline");
}

// The server first, the lock after it.
asio::awaitable<void> SimPatroni::demote(std::string why, bool gives_lock_back) {
  say("demoting self: " + why);
  if (instance().has_backends()) {
    ports::StopRequest stop{.mode = gives_lock_back ? ports::StopMode::kFast : ports::StopMode::kImmediate, .limit = Milliseconds(3'000)};
    (void)co_await postgres_.stop(std::move(stop));
  }
  lease_until_ = {};
  postgres_.set_role(PostgresRole::kDemoted);
  if (gives_lock_back) (void)co_await lease_store_.release(name_, settings_.timing.retry_timeout);
}

// ---- leading -------------------------------------------------------------------------------------------------------

asio::awaitable<void> SimPatroni::lead(const Cluster& cluster) {
  if (!instance().is_primary()) {
    say("promoted self to leader by acquiring session lock");
    (void)co_await postgres_.promote({}, settings_.timing.ttl / 3);
    co_return co_await write_history();
  }
  if (instance().disk().control_timeline != postgres_.node()->timeline.value) (void)co_await postgres_.checkpoint();
  const auto& request = cluster.failover;
  const bool is_due = request && !request->scheduled_at && request->candidate != name_ && (request->leader.empty() || request->leader == name_);
  if (is_due) co_return co_await give_way(cluster);
  if (request && !request->scheduled_at) co_await clear_request();
  say("no action. I am the leader with the lock");
  co_await keep_standbys(cluster);
}

asio::awaitable<void> SimPatroni::write_history() {
  (void)co_await postgres_.read_history({});
  const auto file = postgres_.node()->history;
  if (!file || file->lines.empty()) co_return;
  auto lines = file->lines;
  lines.back().timestamp = file->written_at;
  lines.back().new_leader = name_.text;
  (void)co_await store_.write_history(std::move(lines), settings_.timing.retry_timeout);
}

// To the candidate, or to anybody who answers as a standby.
asio::awaitable<void> SimPatroni::give_way(const Cluster& cluster) {
  std::vector<ports::PeerAddress> others;
  for (const auto& [name, member] : cluster.members) {
    const bool is_meant = cluster.failover->candidate.empty() ? !member.tags.nofailover() : name == cluster.failover->candidate;
    const bool has_everything = !settings_.synchronous() || cluster.sync.is_voter(name) || !cluster.failover->is_switchover();
    if (name != name_ && is_meant && has_everything) others.push_back({.name = name, .api_url = member.api_url});
  }
  bool somebody_can = false;
  std::function<void(MemberName, model::PeerStatus)> on_answer = [&](const MemberName&, const model::PeerStatus& status) {
    somebody_can = somebody_can || (status.reachable && status.in_recovery.value_or(false));
  };
  co_await peers_.poll(std::move(others), Milliseconds(2'000), std::move(on_answer), nullptr);
  if (somebody_can) co_return co_await demote("switchover", true);
  say("nobody can take over");
  co_await clear_request();
}

asio::awaitable<void> SimPatroni::clear_request() {
  boost::json::object nothing;
  (void)co_await store_.write_failover(std::move(nothing), std::nullopt, settings_.timing.retry_timeout);
}

// From now on this node alone may be promoted without losing a commit.
asio::awaitable<bool> SimPatroni::claim_record(const Cluster& cluster) {
  model::WriteSync claim{.leader = name_, .voters = {}, .quorum = 0, .expected = cluster.sync.revision};
  auto written = co_await store_.write_sync(std::move(claim), settings_.timing.retry_timeout);
  co_return written.has_value();
}

// One synchronous standby: the record names nobody whom commits do not wait for.
asio::awaitable<void> SimPatroni::keep_standbys(const Cluster& cluster) {
  const Milliseconds timeout = settings_.timing.retry_timeout;
  const auto& record = cluster.sync;
  if (!settings_.synchronous()) {
    if (record.active()) (void)co_await store_.delete_sync(record.revision, timeout);
    else if (!instance().sync_names().text.empty()) (void)co_await postgres_.set_sync_names("");
    co_return;
  }
  std::set<MemberName> wanted;
  for (const auto& sender : instance().wal_senders()) {
    const auto* member = cluster.find(sender.application_name);
    if (member && !member->tags.nosync() && !member->tags.nofailover() && wanted.empty()) wanted.insert(member->name);
  }
  if (record.leader == name_ && record.quorum == 0 && record.voters == wanted) co_return;
  model::WriteSync next{.leader = name_, .voters = {}, .quorum = 0, .expected = record.revision};
  auto first = next;
  auto written = co_await store_.write_sync(std::move(first), timeout);
  if (!written) co_return;
  auto names = wanted.empty() ? std::string() : fmt::format("\"{}\"", wanted.begin()->text);
  (void)co_await postgres_.set_sync_names(std::move(names));
  if (wanted.empty()) co_return;
  // Until the server shows it as synchronous, and everything from before has arrived.
  co_await clock_.sleep_until(clock_.now() + Milliseconds(3'000));
  const auto flushed = instance().disk().position.lsn;
  const Instant patience = clock_.now() + Milliseconds(2'000);
  const auto has_everything = [&] {
    const auto senders = instance().wal_senders();
    return std::any_of(senders.begin(), senders.end(), [&](const auto& sender) {
      return wanted.contains(sender.application_name) && sender.sync_state == model::SyncState::kSync && sender.flush.value >= flushed;
    });
  };
  while (!has_everything() && clock_.now() < patience) co_await clock_.sleep_until(clock_.now() + Milliseconds(100));
  next.voters = wanted;
  next.expected = *written;
  if (has_everything()) (void)co_await store_.write_sync(std::move(next), timeout);
}

// ---- following and racing ------------------------------------------------------------------------------------------

asio::awaitable<void> SimPatroni::follow(const Cluster& cluster) {
  if (writes()) {
    co_await demote("I do not have the lock and I was a leader", false);
    co_return co_await start_server(cluster);
  }
  say("no action. I am a secondary, and following a leader (" + cluster.leader->name.text + ")");
  const auto wanted = upstream(cluster);
  if (instance().disk().upstream != wanted) {
    auto next = wanted;
    (void)co_await postgres_.follow_by_reload(std::move(next));
  }
  if (instance().is_streaming()) co_return;
  co_await repair(cluster);
  if (!instance().is_running()) co_await start_server(cluster);
}

asio::awaitable<bool> SimPatroni::is_healthiest(const Cluster& cluster) {
  const auto here = postgres_.node()->lsn.value;
  if (cluster.status.optime.value > here + static_cast<std::uint64_t>(settings_.maximum_lag_on_failover)) co_return false;
  std::vector<ports::PeerAddress> others;
  const bool only_of_the_set = settings_.synchronous() && cluster.sync.active();
  for (const auto& [name, member] : cluster.members) {
    if (name != name_ && (!only_of_the_set || cluster.sync.is_leader_or_voter(name))) others.push_back({.name = name, .api_url = member.api_url});
  }
  bool is_ahead = true;
  std::function<void(MemberName, model::PeerStatus)> on_answer = [&](const MemberName&, const model::PeerStatus& status) {
    if (!status.reachable) return;
    const bool is_primary = !status.in_recovery.value_or(true);
    if (is_primary || (!status.tags.nofailover() && status.lsn.value > here)) is_ahead = false;
  };
  co_await peers_.poll(std::move(others), Milliseconds(2'000), std::move(on_answer), nullptr);
  co_return is_ahead;
}

asio::awaitable<void> SimPatroni::race(const Cluster& cluster) {
  const bool may_lead = !is_tagged("nofailover") && clock_.now() >= consent_until_;
  const bool is_voter = cluster.sync.leader == name_ || (cluster.sync.is_voter(name_) && cluster.sync.quorum == 0);
  const bool is_complete = !settings_.synchronous() || !cluster.sync.active() || is_voter;
  const bool is_manual = is_asked_for(cluster) && !cluster.failover->is_switchover();
  const bool another_is_asked_for = cluster.failover && !cluster.failover->candidate.empty() && !is_asked_for(cluster);
  const bool was_primary = writes();
  bool is_first = may_lead && (is_complete || is_manual) && !another_is_asked_for && session_.valid();
  if (is_first && !is_manual) is_first = co_await is_healthiest(cluster);
  if (is_first && clock_.now() >= consent_until_) {
    model::AcquireLease guards{.sync_revision = cluster.sync.revision, .failover_revision = cluster.failover_revision};
    const Instant sent = clock_.now();
    auto won = co_await lease_store_.acquire(session_, name_, guards, settings_.timing.retry_timeout);
    if (won) {
      lease_until_ = sent + settings_.timing.ttl;
      arm_watchdog();
      say("acquired session lock as a leader");
      stage_.promotes(node_, !settings_.synchronous() || is_manual);
      const bool may_promise = !settings_.synchronous() || co_await claim_record(cluster);
      if (!may_promise) co_return co_await demote("/sync could not be written", true);
      if (!was_primary) (void)co_await postgres_.promote({}, settings_.timing.ttl / 3);
      co_return co_await write_history();
    }
  }
  if (was_primary) co_return co_await demote("i am not the healthiest node", false);
  say("following a different leader because i am not the healthiest node");
}

}  // namespace matriarch::simulation
