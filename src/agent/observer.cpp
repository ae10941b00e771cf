#include "agent/observer.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "agent/unexpected.hpp"
#include "model/held.hpp"

namespace matriarch::agent {

namespace asio = boost::asio;
using model::Instant;
using model::Milliseconds;

model::Observation Observer::observe(Tasks& tasks, const Writer& writer, const Desk& desk, std::string last_event) {
  model::Observation seen;
  seen.now = world_.clock.now();
  seen.wall_now = world_.clock.wall_now();
  seen.started_at = started_at_;
  seen.settings = settings_;
  seen.store.cluster = model::without_held_members(world_.store.view());
  if (started_on_.absent() && seen.store.cluster) started_on_ = seen.store.cluster->revision;
  seen.started_on = started_on_;
  seen.former_name = world_.guardian.former_name();
  note_view(seen.store.cluster.get());
  seen.store.reachable = world_.store.connected();
  seen.lease = world_.board.lease();
  seen.store.fresh = seen.lease.term != 0 && fresh_term_ == seen.lease.term;
  seen.store.read_at = read_at_;
  seen.store.under_way = writer.under_way();
  seen.postgres = *world_.postgres.node();
  seen.store.sync_is_in_doubt = !writer.has_written_sync_in(seen.lease.term);
  if (const auto warning = last_sync_.fill_in(seen)) world_.journal.log(ports::Level::kWarning, *warning);
  seen.peers = peers_;
  seen.peers_asked_at = peers_asked_at_;
  seen.peers_complete = peers_complete_;
  seen.peers_awaited = peers_awaited_;
  seen.hosts = probes_.hosts();
  seen.full_size_probes = full_size_probes_;
  if (seen.store.cluster && cut_for_ != seen.cluster().sync.revision) cut_for_.reset();
  seen.cut_for = cut_for_;
  // A host that answers again may run its primary again.
  if (const auto& key = fenced_by_command_; key && (!seen.hosts.contains(key->name) || seen.hosts.at(key->name).missed == 0)) fenced_by_command_.reset();
  seen.fenced_by_command = fenced_by_command_;
  seen.task = tasks.running();
  seen.finished = tasks.take_finished();
  seen.divergence = divergence_;
  seen.background_checkpoint = checkpoint_;
  seen.background_checkpoint_running = checkpoint_running_;
  seen.failsafe = desk.failsafe();
  seen.failsafe_round = failsafe_round_;
  seen.wishes = desk.wishes();
  seen.last_event = std::move(last_event);
  seen.watchdog_active = world_.watchdog.is_active();
  seen.watchdog_bites_at = world_.watchdog.bites_at();
  seen.watchdog_healthy = world_.watchdog.is_healthy();
  return seen;
}

// What peers and the divergence check said belongs to one leadership: another leader, other answers.
void Observer::note_view(const model::Cluster* cluster) {
  if (cluster) note_addresses(*cluster);
  const std::string leader = cluster && cluster->leader ? cluster->leader->name.text : std::string();
  if (leader == leader_) return;
  leader_ = leader;
  peers_.clear();
  peers_asked_at_ = Instant{};
  peers_complete_ = false;
  peers_awaited_.clear();
  divergence_.reset();
}

// A store that lost its data tells of nobody, not even of this node. The primary of before may write until its lease ends, and has to
// be asked; and the one of a pause, which goes on without a lease, for some time after it. In a store that is sound whoever is not in it
// any more is gone, and not waited for.
void Observer::note_addresses(const model::Cluster& cluster) {
  const Instant now = world_.clock.now();
  const Milliseconds ttl = settings_->dynamic.timing.ttl;
  if (!addresses_.empty() && !cluster.find(settings_->name)) addresses_count_until_ = std::max(addresses_count_until_, now + ttl);
  if (settings_->dynamic.pause) addresses_count_until_ = now + 3 * ttl;
  if (now >= addresses_count_until_) addresses_.clear();
  for (const auto& [name, member] : cluster.members) {
    if (!member.api_url.empty()) addresses_[name] = member.api_url;
  }
}

void Observer::satisfy(const model::Needs& needs) {
  if (!needs.poll_peers.empty()) spawn_once("poll", poll(needs.poll_peers));
  if (needs.control_data) spawn_once("control data", read_control());
  if (needs.divergence_check) spawn_once("divergence", check_divergence(*needs.divergence_check));
  if (needs.fresh_positions) spawn_once("positions", refresh());
  if (needs.history) spawn_once("history", read_history(*needs.history));
  if (needs.linearizable_view) spawn_once("view", read_linearizable());
  if (needs.failsafe_round) spawn_once("failsafe", ask_failsafe());
  if (needs.cut) spawn_once("cut", cut_stream(*needs.cut));
  if (needs.fence_command) spawn_once("fence_command", run_fence_command(*needs.fence_command));
  for (const auto& name : needs.full_size_probes) spawn_once("full-size probe of " + name.text, probe_full_size(name));
  probes_.keep(needs.probing);
}

void Observer::lease_changed(model::LeaseState lease) {
  const bool newly_armed = lease.armed && lease.term != 0 && lease.term != fresh_term_ && !lease_.armed;
  lease_ = lease;
  if (newly_armed) spawn_once("fresh view", read_again(lease.term));
}

void Observer::checkpoint_started() {
  checkpoint_running_ = true;
  checkpoint_.reset();
}

void Observer::checkpoint_ended(bool succeeded) {
  checkpoint_running_ = false;
  checkpoint_ = succeeded;
  notify_("checkpoint ended");
}

// ---- fetching ------------------------------------------------------------------------------------------------------

void Observer::spawn_once(const std::string& what, asio::awaitable<void> work) {
  if (!under_way_.insert(what).second) return;
  asio::co_spawn(executor_, run_once(what, std::move(work)), EndsTheAgent{});
}

asio::awaitable<void> Observer::run_once(std::string what, asio::awaitable<void> work) {
  co_await std::move(work);
  under_way_.erase(what);
  notify_(what);
}

// One poll runs at a time: in a take-over a silent member must not keep the others from being asked again.
Milliseconds Observer::poll_deadline() const {
  const auto view = world_.store.view();
  const bool takes_over = view && view->leader && !view->is_led_by(settings_->name) && (view->sync.is_sealed() || !settings_->fence_command.empty());
  return std::min<Milliseconds>(takes_over ? settings_->dynamic.takeover_after : settings_->dynamic.timing.ttl, Milliseconds(2000));
}

asio::awaitable<void> Observer::cut_stream(model::Revision sync) {
  const auto cut = co_await world_.postgres.cut_stream();
  if (cut) cut_for_ = sync;
  else world_.journal.log(ports::Level::kInfo, "could not yet confirm that replication has stopped: " + cut.error().what);
}

asio::awaitable<void> Observer::run_fence_command(model::LeaderKey key) {
  const auto done = co_await world_.postgres.run_fence_command(key.name);
  if (done) {
    fenced_by_command_ = key;
    co_return;
  }
  world_.journal.log(ports::Level::kError, fmt::format("{}: {} keeps its lease", done.error().what, key.name));
  world_.journal.event("fence_command_failed", {{"primary", key.name.text}, {"reason", done.error().what}});
}

asio::awaitable<void> Observer::probe_full_size(model::MemberName name) {
  constexpr model::Milliseconds kForFullSize{1'000}, kInARowWithin{20'000};
  const auto view = world_.store.view();
  const model::Member* member = view ? view->find(name) : nullptr;
  const Instant sent_at = world_.clock.now();
  ports::PeerAddress address{.name = name, .api_url = member != nullptr ? member->api_url : ""};
  const bool is_lost = co_await world_.peers.loses_large_packets(std::move(address), kForFullSize);
  std::erase_if(full_size_probes_, [&](const auto& probe) { return probe.second.sent_at + kInARowWithin < sent_at; });
  model::FullSizeProbe& probe = full_size_probes_[name];
  probe = {.sent_at = sent_at, .lost = is_lost ? probe.lost + 1 : 0};
}

asio::awaitable<void> Observer::poll(std::set<model::MemberName> names) {
  const auto view = world_.store.view();
  std::vector<ports::PeerAddress> members;
  for (const auto& name : names) {
    const model::Member* member = view ? view->find(name) : nullptr;
    std::string url = member ? member->api_url : std::string();
    if (url.empty() && view && view->failsafe) {
      if (const auto listed = view->failsafe->find(name); listed != view->failsafe->end()) url = listed->second;
    }
    if (const auto known = addresses_.find(name); url.empty() && known != addresses_.end()) url = known->second;
    if (!url.empty()) members.push_back({.name = name, .api_url = url});
  }
  const Instant asked_at = world_.clock.now();
  peers_complete_ = false;
  peers_asked_at_ = asked_at;
  for (const auto& name : names) peers_.erase(name);
  peers_awaited_.clear();
  for (const auto& member : members) peers_awaited_.insert(member.name);
  std::function<void(model::MemberName, model::PeerStatus)> on_answer = [this, asked_at](model::MemberName name, model::PeerStatus status) {
    status.asked_at = asked_at;
    if (peers_asked_at_ == asked_at) peers_awaited_.erase(name);
    peers_[std::move(name)] = std::move(status);
    notify_("peer answered");
  };
  std::function<void(model::MemberName)> on_contact = [this, asked_at](const model::MemberName& name) {
    if (peers_asked_at_ == asked_at) peers_awaited_.erase(name);
  };
  co_await world_.peers.poll(std::move(members), poll_deadline(), std::move(on_answer), std::move(on_contact));
  // Members without an address count as asked and silent.
  for (const auto& name : names) {
    if (!peers_.contains(name)) peers_[name] = model::PeerStatus{.error = "no api_url", .asked_at = asked_at};
  }
  if (peers_asked_at_ == asked_at) peers_complete_ = true;
}

asio::awaitable<void> Observer::read_again(std::uint64_t term) {
  auto view = co_await world_.store.read(settings_->dynamic.timing.retry_timeout);
  if (view) {
    fresh_term_ = term;
  } else {
    world_.journal.log(ports::Level::kWarning, "could not read the store after acquiring the lease: " + view.error().what);
  }
}

asio::awaitable<void> Observer::read_linearizable() {
  // A read that begins after the guardian watches the lease is as fresh as the one made on its arming.
  const model::LeaseState lease = world_.board.lease();
  const std::uint64_t armed_term = lease.armed ? lease.term : 0;
  const Instant began = world_.clock.now();
  auto view = co_await world_.store.read(settings_->dynamic.timing.retry_timeout);
  if (view) read_at_ = began;
  if (view && armed_term != 0) fresh_term_ = armed_term;
  if (!view) world_.journal.log(ports::Level::kDebug, "store read failed: " + view.error().what);
}

asio::awaitable<void> Observer::check_divergence(model::Upstream leader) {
  const Instant asked_at = world_.clock.now();
  ports::Source source{.name = leader.name, .conn_url = model::postgres_url(leader.host, leader.port, settings_->postgresql.database), .remote = leader.remote};
  auto report = co_await world_.postgres.check_divergence(std::move(source), Milliseconds(3000));
  report.asked_at = asked_at;
  divergence_ = std::move(report);
}

asio::awaitable<void> Observer::refresh() {
  auto refreshed = co_await world_.postgres.refresh(std::max<Milliseconds>(settings_->dynamic.timing.retry_timeout / 2, Milliseconds(500)));
  if (!refreshed) world_.journal.log(ports::Level::kDebug, "status query failed: " + refreshed.error().what);
}

asio::awaitable<void> Observer::read_control() {
  auto read = co_await world_.postgres.read_control_data();
  const std::string before = std::exchange(control_trouble_, read ? "" : read.error().what);
  if (!read && control_trouble_ != before) world_.journal.log(ports::Level::kWarning, "pg_controldata: " + control_trouble_);
}

asio::awaitable<void> Observer::read_history(model::Timeline timeline) {
  auto read = co_await world_.postgres.read_history(timeline);
  if (!read) world_.journal.log(ports::Level::kWarning, "could not read the timeline history: " + read.error().what);
}

// Consent is counted from the send time of the round (docs/reference/invariants.md S14).
asio::awaitable<void> Observer::ask_failsafe() {
  const auto view = world_.store.view();
  if (!view || !view->failsafe || !view->failsafe->contains(settings_->name)) {
    failsafe_round_ = model::FailsafeRound{.sent_at = world_.clock.now(), .refused_by = "this node is not in /failsafe"};
    co_return;
  }
  std::vector<ports::PeerAddress> members;
  for (const auto& [name, url] : *view->failsafe) {
    if (name != settings_->name) members.push_back({.name = name, .api_url = url});
  }
  const auto node = world_.postgres.node();
  boost::json::object slots;
  for (const auto& slot : node->slots) slots[slot.name] = slot.logical ? slot.confirmed_flush_lsn.value : slot.restart_lsn.value;
  slots[model::slot_name_of(settings_->name)] = node->lsn.value;
  const auto& address = settings_->postgresql.connect_address;
  boost::json::object document{{"name", settings_->name.text},
                               {"conn_url", model::postgres_url(address.host, std::to_string(address.port), settings_->postgresql.database)},
                               {"api_url", settings_->restapi.api_url()}, {"slots", slots}};
  std::string text = boost::json::serialize(document);
  const Instant sent_at = world_.clock.now();
  auto round = co_await world_.peers.ask_failsafe(std::move(members), std::move(text), poll_deadline());
  round.sent_at = sent_at;
  failsafe_round_ = std::move(round);
}

}  // namespace matriarch::agent
