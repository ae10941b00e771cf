#include "simulation/sim_instance.hpp"

#include <algorithm>

namespace matriarch::simulation {
namespace {
constexpr std::uint64_t kCommitBytes = 200;
constexpr std::uint64_t kCheckpointBytes = 120;
constexpr Milliseconds kLookAgain{20}, kSpreadCheckpoint{10'000};

// The lowest comes first. Nothing: it is not named.
std::optional<std::size_t> priority_in(const model::SyncNames& names, const std::string& standby) {
  if (names.members.contains(model::MemberName(standby))) return names.text.find(standby);
  return names.star ? std::optional(names.text.find('*')) : std::nullopt;
}
}  // namespace

SimInstance::SimInstance(World& world, Network& network, Wal& wal, Instances& all, InstanceNames names, NodeId node)
    : world_(world), network_(network), wal_(wal), all_(all), names_(std::move(names)), node_(node) {}

// Things the processes do later die with them.
void SimInstance::after(Milliseconds low, Milliseconds high, std::function<void()> action) {
  const auto generation = generation_;
  world_.at(world_.now() + (low == high ? low : world_.random().between(low, high)), kNobody, [this, generation, action = std::move(action)]() mutable {
    if (generation != generation_) return;
    if (frozen_) return after(Milliseconds(5), Milliseconds(20), std::move(action));
    action();
  });
}

void SimInstance::say(std::string event) {
  if (changed_) changed_(std::move(event));
  if (process_event_) world_.at(world_.now() + std::chrono::microseconds(50), kNobody, [this] { if (process_event_) process_event_(); });
}

// ---- processes -----------------------------------------------------------------------------------------------------

void SimInstance::start() {
  if (process_ != Process::kNone) return;
  if (surviving_backends_) drop_connections();
  ++generation_;
  ++postmaster_;
  process_ = Process::kStarting;
  surviving_backends_ = frozen_ = restores_ = false;
  target_ = sent_to_ = -1;
  started_at_ = world_.now();
  in_recovery_ = disk_.is_standby;
  take_configuration();
  const bool was_clean = std::exchange(disk_.clean_shutdown, false);
  if (replays_slowly_ && !was_clean && disk_.position.branch >= 0) {
    reads_wal_until_ = world_.now() + world_.random().between(Milliseconds(0), Milliseconds(6'000));
    unread_ = std::min(world_.random().between(1, 4) * kCommitBytes, disk_.position.lsn - wal_.branch(disk_.position.branch).switched_at);
  }
  if (troubles_.refuses_start || troubles_.disk_is_full || troubles_.data_is_unreadable || troubles_.control_is_unreadable) {
    return after(Milliseconds(40), Milliseconds(200), [this, was_clean] {
      disk_.clean_shutdown = was_clean;
      die(false);
    });
  }
  after(troubles_.start_takes + Milliseconds(40), troubles_.start_takes + Milliseconds(was_clean ? 300 : 1500), [this] {
    process_ = Process::kRunning;
    if (in_recovery_) try_to_stream();
    say("accepts connections");
  });
}

void SimInstance::take_configuration() {
  sync_names_ = model::parse_sync_names(disk_.sync_names);
  commits_wait_ = sync_names_.kind != model::SyncNames::Kind::kOff;
  released_up_to_ = 0;
  commits_hang_ = watches_waiters_ = sends_later_ = false;
  troubles_.needs_restart = false;
}

void SimInstance::stop_fast(std::function<void()> stopped) {
  if (process_ == Process::kNone) return stopped();
  process_ = Process::kStopping;
  stopped_ = std::move(stopped);
  waiters_.clear();
  say("stopping");
  after(Milliseconds(20), Milliseconds(300), [this] { finish_stop(); });
}

// The shutdown checkpoint reaches every standby that is connected before the postmaster ends.
void SimInstance::finish_stop() {
  if (troubles_.disk_stalls || troubles_.consumer_holds_stop || troubles_.session_is_stuck) return after(Milliseconds(50), Milliseconds(100), [this] { finish_stop(); });
  if (!in_recovery_) disk_.position.lsn += kCheckpointBytes;
  disk_.control_timeline = wal_.branch(disk_.position.branch).timeline;
  for (const auto& [standby, sender] : senders_) {
    if (reaches(standby)) all_[static_cast<std::size_t>(standby)]->receive(disk_.position, node_, sender.connection);
  }
  disk_.clean_shutdown = true;
  die(false);
}

void SimInstance::die(bool backends_survive) {
  ++generation_;
  process_ = Process::kNone;
  ended_at_ = world_.now();
  promoting_ = commits_hang_ = watches_waiters_ = false;
  surviving_backends_ = backends_survive;
  leave_upstream(Milliseconds(1));
  if (!backends_survive) drop_connections();
  if (std::exchange(troubles_.data_is_gone, false)) disk_ = {};
  if (auto stopped = std::exchange(stopped_, nullptr)) stopped();
  say("postmaster exited");
}

void SimInstance::sigquit() {
  if (process_ == Process::kNone && !surviving_backends_) return;
  after(Milliseconds(1), Milliseconds(world_.random().chance(0.9) ? 40 : 400), [this] { die(false); });
}

// Who waited for a standby is gone with the shared memory: what they wrote is shown from now on, and must stay.
void SimInstance::lose_a_child(AfterCrash afterwards) {
  if (process_ != Process::kRunning) return;
  if (afterwards == AfterCrash::kEnds) return die(false);
  ++generation_;
  restores_ = false;
  process_ = Process::kStarting;  // first, for the standbys try again at once
  drop_connections();
  leave_upstream(Milliseconds(1));
  promoting_ = false;
  take_configuration();
  say("rejects connections");
  after(Milliseconds(40), Milliseconds(6'000), [this, afterwards] {
    process_ = Process::kRunning;
    if (in_recovery_) try_to_stream();
    else if (commits_wait_ && afterwards == AfterCrash::kShowsUnconfirmed) wal_.acknowledge(disk_.position, node_, true);
    say("accepts connections");
  });
}

// Backends outlive a killed postmaster and go on acknowledging commits for seconds.
void SimInstance::sigkill_postmaster() {
  if (process_ == Process::kNone) return;
  const bool writing = process_ == Process::kRunning && !in_recovery_;
  die(writing);
  if (!writing) return;
  after(Milliseconds(500), Milliseconds(4000), [this] {
    surviving_backends_ = false;
    drop_connections();
  });
}

// WAL senders and waiting clients go with the last backend.
void SimInstance::drop_connections() {
  troubles_.reader_holds_replay_at.reset();
  troubles_.replay_hangs_at.reset();
  troubles_.slow_replay_at.reset();
  if (troubles_.refuses_commits == model::TroubleKind::kSharedMemoryLost) troubles_.refuses_commits.reset();
  troubles_.consumer_holds_stop = troubles_.session_is_stuck = false;
  waiters_.clear();
  senders_.clear();
  for (auto& other : all_) {
    if (other && other->streaming_from_ == node_) {
      other->streaming_from_ = -1;
      other->say("wal receiver lost its upstream");
      other->try_to_stream();
    }
  }
}

void SimInstance::sigkill_all() {
  if (!has_backends()) return;
  die(false);
}

void SimInstance::power_cut() {
  frozen_ = false;
  leave_upstream(world_.random().between(Milliseconds(5'000), Milliseconds(60'000)));  // wal_sender_timeout
  if (has_backends()) die(false);
  ++generation_;
}

void SimInstance::freeze(bool frozen) {
  frozen_ = frozen;
  if (frozen) return;
  if (is_streaming()) all_[static_cast<std::size_t>(streaming_from_)]->send_wal();  // what has waited in its socket
  if (process_ == Process::kRunning && in_recovery_ && streaming_from_ < 0) try_to_stream();
}

void SimInstance::hold_replay() {
  if (accepts_connections() && in_recovery_ && !replay_is_held()) troubles_.reader_holds_replay_at = has_backlog() ? replayed().value : disk_.position.lsn;
}

void SimInstance::hang_replay() {
  if (accepts_connections() && in_recovery_ && !has_unread_wal()) troubles_.replay_hangs_at = replayed().value;
}

void SimInstance::throttle_replay(std::uint64_t bytes_per_second) {
  if (!accepts_connections() || !in_recovery_ || has_unread_wal()) return;
  troubles_.slow_replay_at = replayed().value;
  replay_a_little(std::max<std::uint64_t>(bytes_per_second / 20, 1), ++throttles_);
}

void SimInstance::replay_a_little(std::uint64_t bytes, std::uint64_t throttle) {
  after(Milliseconds(50), Milliseconds(50), [this, bytes, throttle] {
    auto& at = troubles_.slow_replay_at;
    if (!in_recovery_) at.reset();
    if (!at || throttle != throttles_) return;
    if (!replay_is_held() && !replay_hangs()) at = std::min(*at + bytes, disk_.position.lsn);
    replay_a_little(bytes, throttle);
  });
}

void SimInstance::free_replay() {
  if (replay_is_held()) after(Milliseconds(10), Milliseconds(60), [this] { troubles_.reader_holds_replay_at.reset(); });
}

void SimInstance::promote(std::uint32_t timeline) {
  if (process_ != Process::kRunning || !in_recovery_ || promoting_) return;
  promoting_ = true;
  // What is left to be replayed comes first, and nothing takes the signal back.
  const bool takes_long = replays_slowly_ && world_.random().chance(0.5);
  after(Milliseconds(takes_long ? 10'000 : 20), Milliseconds(takes_long ? 60'000 : 140), [this, timeline] { end_recovery(timeline); });
}

void SimInstance::end_recovery(std::uint32_t timeline) {
  if (replay_is_held() || replay_hangs() || has_backlog() || troubles_.recovery_end_hangs || waits_for_archive()) return after(Milliseconds(20), Milliseconds(40), [this, timeline] { end_recovery(timeline); });
  promoting_ = false;
  in_recovery_ = false;
  leave_upstream(Milliseconds(1));
  disk_.position = {wal_.promote(disk_.position, node_, std::max(timeline, wal_.branch(disk_.position.branch).timeline + 1)), disk_.position.lsn + kCheckpointBytes};
  disk_.is_standby = false;
  // Each WAL sender begins anew with the new timeline, and reads its configuration before (walsender.c, StartReplication).
  for (auto& [standby, sender] : senders_) sender.names = sync_names_;
  after(kSpreadCheckpoint, kSpreadCheckpoint, [this] { end_first_checkpoint(); });
  say("left recovery");
}

void SimInstance::end_first_checkpoint() {
  if (troubles_.checkpointer_is_stopped) return after(kLookAgain, kLookAgain, [this] { end_first_checkpoint(); });
  disk_.control_timeline = wal_.branch(disk_.position.branch).timeline;
}

// The postmaster passes the signal on; each process reads the file again when it next looks at its signals.
void SimInstance::reload() {
  const auto names = model::parse_sync_names(disk_.sync_names);
  if (names.text == sync_names_.text) return;
  sync_names_ = names;
  tell_senders();
  // A checkpoint in haste keeps the checkpointer from looking.
  const bool is_busy = world_.random().chance(0.05);
  after(Milliseconds(0), Milliseconds(is_busy ? 2500 : 30), [this] { tell_backends(); });
}

void SimInstance::tell_senders() {
  for (const auto& [standby, sender] : senders_) tell_sender(standby, sender.connection);
}
void SimInstance::tell_sender(NodeId standby, std::uint64_t connection) {
  after(Milliseconds(0), Milliseconds(60), [this, standby, connection] {
    const auto found = senders_.find(standby);
    if (found == senders_.end() || found->second.connection != connection) return;
    if (troubles_.senders_are_stopped) return tell_sender(standby, connection);
    found->second.names = sync_names_;
    release_waiters(found->second, standby);
  });
}

// Whoever waits when nothing is to be waited for any more is let go, confirmed or not.
void SimInstance::tell_backends() {
  if (troubles_.checkpointer_is_stopped) return after(Milliseconds(10), Milliseconds(30), [this] { tell_backends(); });
  commits_wait_ = sync_names_.kind != model::SyncNames::Kind::kOff;
  if (commits_wait_) return;
  for (const Position& commit : std::exchange(waiters_, {})) wal_.acknowledge(commit, node_, false);
}

bool SimInstance::sync_names_are_pending() const {
  if (sync_names_.kind == model::SyncNames::Kind::kOff) return false;
  return !commits_wait_ || std::any_of(senders_.begin(), senders_.end(), [&](const auto& entry) { return entry.second.names.text != sync_names_.text; });
}

void SimInstance::put_back(const Disk& copy) {
  if (!has_gone_back()) reached_ = disk_.position;
  disk_ = copy;
}

void SimInstance::reconnect() {
  if (!in_recovery_ || process_ != Process::kRunning || troubles_.receiver_lingers) return;
  // The startup process ends the receiver, and reads no configuration while it waits for a lock.
  if ((replay_is_held() || has_backlog()) && is_streaming()) return after(kLookAgain, kLookAgain, [this] { reconnect(); });
  leave_upstream(Milliseconds(1));
  try_to_stream();
}

void SimInstance::end_receiver() {
  after(Milliseconds(1), Milliseconds(world_.random().chance(0.2) ? 400 : 10), [this] {
    if (disk_.upstream) return;
    if (replay_is_held() || has_backlog() || troubles_.receiver_lingers) return end_receiver();
    leave_upstream(Milliseconds(1));
  });
}

// ---- replication ---------------------------------------------------------------------------------------------------

bool SimInstance::waits_for_archive() {
  if (!asks_archive_since_) asks_archive_since_ = world_.now();
  if (world_.now() >= skips_archive_until_ && world_.now() < *asks_archive_since_ + troubles_.archive_answers_in) return true;
  asks_archive_since_.reset();
  return false;
}

bool SimInstance::may_connect() {
  constexpr Milliseconds kRetryInterval{5'000};  // wal_retrieve_retry_interval
  const bool sleeps = world_.now() >= skips_archive_until_ && world_.now() < connected_at_ + kRetryInterval;
  if (replay_is_held() || replay_hangs() || has_backlog() || has_unread_wal() || sleeps || waits_for_archive()) return false;
  connected_at_ = world_.now();
  return true;
}

// Connects to the upstream if that is possible, else tries again.
void SimInstance::try_to_stream() {
  if (process_ != Process::kRunning || !in_recovery_ || streaming_from_ >= 0 || !disk_.upstream) return;
  if (troubles_.archive_is_late > Milliseconds(0)) return restore_from_archive();
  const NodeId from = upstream_node();
  auto again = [this] { after(Milliseconds(100), Milliseconds(120), [this] { try_to_stream(); }); };
  if (from < 0 || from == node_) return again();
  SimInstance& upstream = *all_[static_cast<std::size_t>(from)];
  if (std::exchange(sent_to_, from) != from) upstream_when_sent_ = {upstream.disk_.position, upstream.in_recovery_};
  if (!may_connect() || !reaches(from) || upstream.process_ != Process::kRunning || upstream.frozen_ || frozen_) return again();
  if (!disk_.upstream->slot.empty() && !upstream.disk_.slots.contains(disk_.upstream->slot)) return again();
  // The upstream must have everything this standby has.
  if (!wal_.includes(upstream.disk_.position, disk_.position)) {
    wal_.report_mixture(disk_.position, upstream.disk_.position, upstream_when_sent_, node_);
    if (upstream.may_write() && wal_.descends(upstream.disk_.position.branch, disk_.position.branch)) upstream.hear_standby_that_is_ahead(node_, disk_.position.lsn);
    return again();
  }
  if (target_ >= 0 && !wal_.descends(upstream.disk_.position.branch, target_)) return again();
  target_ = upstream.disk_.position.branch;
  streaming_from_ = from;
  connection_ = ++world_.random_connections;
  upstream.senders_[node_] = {.connection = connection_, .flush = disk_.position.lsn, .names = upstream.sync_names_, .slot = disk_.upstream->slot};
  upstream.say("wal sender came");
  say("streaming");
  const auto connection = connection_;
  const Position position = upstream.disk_.position;
  world_.at(world_.now() + network_.delay(from, node_) + troubles_.receives_late, kNobody, [this, position, from, connection] { receive(position, from, connection); });
}

// The archive is reached by everybody, whatever the network between the nodes does.
void SimInstance::restore_from_archive() {
  if (std::exchange(restores_, true)) return;
  const NodeId from = upstream_node();
  const Position archived = from < 0 ? disk_.position : all_[static_cast<std::size_t>(from)]->disk_.position;
  after(troubles_.archive_is_late, troubles_.archive_is_late + Milliseconds(20), [this, archived] {
    restores_ = false;
    if (process_ != Process::kRunning || !in_recovery_) return;
    if (archived.branch >= 0 && wal_.includes(archived, disk_.position)) disk_.position = archived;
    send_wal();
    try_to_stream();
  });
}

NodeId SimInstance::upstream_node() const { return disk_.upstream->remote ? names_.outside : names_.node_of(disk_.upstream->name.text); }

// The upstream sees its WAL sender end when the connection does: at once, or when nothing has come for long.
void SimInstance::leave_upstream(Milliseconds noticed_after) {
  if (streaming_from_ < 0) return;
  SimInstance& from = *all_[static_cast<std::size_t>(std::exchange(streaming_from_, -1))];
  world_.at(world_.now() + noticed_after, kNobody, [&from, standby = node_, connection = connection_] {
    const auto sender = from.senders_.find(standby);
    if (sender == from.senders_.end() || sender->second.connection != connection) return;
    from.senders_.erase(sender);
    from.say("wal sender left");
  });
}

void SimInstance::receive(Position position, NodeId from, std::uint64_t connection) {
  if (streaming_from_ != from || connection != connection_ || !in_recovery_ || process_ == Process::kNone || frozen_) return;
  if (!reaches(from)) {
    // A cut connection is noticed after a while by the receiver's timeout.
    leave_upstream(Milliseconds(1));
    return try_to_stream();
  }
  if (!wal_.includes(position, disk_.position)) return;
  disk_.position = position;
  SimInstance& upstream = *all_[static_cast<std::size_t>(from)];
  if (wal_.includes(position, upstream.disk_.position)) reached_ = {};  // whatever it lacks now, nobody has
  const auto lsn = position.lsn;
  world_.at(world_.now() + network_.delay(node_, from), kNobody, [&upstream, standby = node_, lsn, connection] { upstream.confirmed(standby, lsn, connection); });
  send_wal();  // to those that cascade from here
}

void SimInstance::send_wal() {
  if (troubles_.loses_large_packets || troubles_.senders_are_stopped) {
    if (std::exchange(sends_later_, true)) return;
    return after(kLookAgain, kLookAgain, [this] {
      sends_later_ = false;
      send_wal();
    });
  }
  for (const auto& [standby, sender] : senders_) {
    const auto there = network_.spares_wal() ? network_.delay(node_, standby) : network_.carries(node_, standby);
    SimInstance& target = *all_[static_cast<std::size_t>(standby)];
    const Position position = disk_.position;
    const auto connection = sender.connection;
    // TCP: a lost packet comes later; a cut is noticed when something should have arrived.
    const auto delay = (there ? *there : Instant::duration(Milliseconds(300))) + target.troubles_.receives_late;
    world_.at(world_.now() + delay, kNobody, [&target, position, from = node_, connection] { target.receive(position, from, connection); });
  }
}

void SimInstance::confirmed(NodeId standby, std::uint64_t lsn, std::uint64_t connection) {
  const auto sender = senders_.find(standby);
  if (sender == senders_.end() || sender->second.connection != connection || frozen_) return;
  if (troubles_.senders_are_stopped) return;
  sender->second.flush = std::max(sender->second.flush, lsn);
  if (const auto slot = disk_.slots.find(sender->second.slot); slot != disk_.slots.end()) {
    slot->second.lsn = std::max(slot->second.lsn, lsn);
    slot->second.has_xmin = sends_feedback_;
  }
  release_waiters(sender->second, standby);
}

// It is sent the end of the old timeline, reports its own position, and leaves. The agent's query does not show it.
void SimInstance::hear_standby_that_is_ahead(NodeId standby, std::uint64_t lsn) {
  if (troubles_.senders_are_stopped || senders_.contains(standby)) return;
  release_waiters(senders_[standby] = {.flush = lsn, .names = sync_names_}, standby);
  senders_.erase(standby);
}

bool SimInstance::is_slot_active(const std::string& name) const {
  return std::any_of(senders_.begin(), senders_.end(), [&](const auto& sender) { return sender.second.slot == name; });
}

std::vector<model::WalSender> SimInstance::wal_senders() const {
  std::vector<model::WalSender> rows;
  int pid = 1000;
  std::map<NodeId, std::size_t> priorities;
  for (const auto& [standby, sender] : senders_) {
    if (const auto priority = priority_in(sender.names, names_.name_of(standby))) priorities[standby] = *priority;
  }
  for (const auto& [standby, sender] : senders_) {
    model::WalSender row{.pid = ++pid, .application_name = model::MemberName(names_.name_of(standby))};
    row.write = row.flush = row.replay = model::Lsn{sender.flush};
    if (const SimInstance& other = *all_[static_cast<std::size_t>(standby)]; other.has_backlog()) row.replay = std::min(row.replay, other.replayed());
    row.slot = sender.slot;
    if (const auto own = priorities.find(standby); own != priorities.end()) {
      const auto rank = std::ranges::count_if(priorities, [&](const auto& other) { return std::pair(other.second, other.first) <= std::pair(own->second, own->first); });
      row.sync_state = sync_names_.kind == model::SyncNames::Kind::kQuorum ? model::SyncState::kQuorum
                       : rank <= sync_names_.num                           ? model::SyncState::kSync
                                                                           : model::SyncState::kPotential;
    }
    rows.push_back(row);
  }
  return rows;
}

// ---- clients -------------------------------------------------------------------------------------------------------

void SimInstance::cancel_oldest_waiter() {
  if (on_cancel_ == OnCancel::kWaitsOn) return;
  if (on_cancel_ == OnCancel::kConfirms) wal_.acknowledge(waiters_.front(), node_, true);
  waiters_.erase(waiters_.begin());
}

void SimInstance::client_commit() {
  const bool by_survivor = process_ == Process::kNone && surviving_backends_;
  if (frozen_ || troubles_.disk_stalls || !disk_.initialized || (!may_write() && !by_survivor)) return;
  if (troubles_.disk_is_full) return die(false);
  if (troubles_.refuses_commits) return;
  if (!waiters_.empty() && world_.random().chance(0.02)) cancel_oldest_waiter();
  disk_.position.lsn += kCommitBytes;
  send_wal();
  const auto generation = generation_;
  world_.at(world_.now() + std::chrono::microseconds(world_.random().between(100, 2000)), kNobody, [this, generation, commit = disk_.position] {
    if (generation == generation_ && may_run_on()) await_confirmation(commit);
  });
}

std::optional<Position> SimInstance::commit_without_waiting() {
  if (!may_write() || !disk_.initialized || troubles_.disk_stalls || troubles_.disk_is_full) return std::nullopt;
  disk_.position.lsn += kCommitBytes;
  send_wal();
  return disk_.position;
}

bool SimInstance::stranger_confirms() const {
  return !stranger_.empty() && sync_names_.num == 1 && sync_names_.members.contains(model::MemberName(stranger_)) &&
         ("," + reserved_names_ + ",").find("," + stranger_ + ",") == std::string::npos;
}

// Durable here. As syncrep.c: whether it waits is settled now, for whom is each WAL sender's business.
void SimInstance::await_confirmation(Position commit) {
  if (!commits_wait_) return wal_.acknowledge(commit, node_, false);
  if (commit.lsn <= released_up_to_ || stranger_confirms()) return wal_.acknowledge(commit, node_, true);
  waiters_.push_back(commit);
  if (!std::exchange(watches_waiters_, true)) watch_waiters();
}

// As the agent's look at the server a few times a second.
void SimInstance::watch_waiters() {
  after(Milliseconds(200), Milliseconds(600), [this, before = released_up_to_] {
    watches_waiters_ = !waiters_.empty();
    const bool hangs = watches_waiters_ && before == released_up_to_;
    if (hangs != std::exchange(commits_hang_, hangs) && hangs) say("commits hang");
    if (watches_waiters_) watch_waiters();
  });
}

// Nothing: this sender's standby is not one that commits wait for, or too few are there. FIRST takes the names in their
// order, ANY the furthest positions.
std::optional<std::uint64_t> SimInstance::confirmed_up_to(const Sender& by, NodeId standby) const {
  const auto& names = by.names;
  if (names.kind == model::SyncNames::Kind::kOff || !priority_in(names, names_.name_of(standby))) return std::nullopt;
  struct Named {
    std::size_t priority;
    std::uint64_t flush;
  };
  std::vector<Named> named;
  for (const auto& [other, sender] : senders_) {
    if (const auto priority = priority_in(names, names_.name_of(other))) named.push_back({*priority, sender.flush});
  }
  const auto needed = static_cast<std::size_t>(std::max(names.num, 1));
  if (named.size() < needed) return std::nullopt;
  if (names.kind == model::SyncNames::Kind::kQuorum) std::ranges::sort(named, std::greater<>(), &Named::flush);
  else std::ranges::stable_sort(named, {}, &Named::priority);
  named.resize(needed);
  return std::ranges::min(named, {}, &Named::flush).flush;
}

void SimInstance::release_waiters(const Sender& by, NodeId standby) {
  if (!may_run_on()) return;
  const auto up_to = confirmed_up_to(by, standby);
  if (!up_to || *up_to <= released_up_to_) return;
  released_up_to_ = *up_to;
  std::vector<Position> waiting;
  for (const Position& commit : std::exchange(waiters_, {})) {
    if (commit.lsn <= *up_to) wal_.acknowledge(commit, node_, true);
    else waiting.push_back(commit);
  }
  waiters_ = std::move(waiting);
}

}  // namespace matriarch::simulation
