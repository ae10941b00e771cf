#include "simulation/sim_postgres.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "model/timestamp.hpp"
#include "postgres/formats/status_query.hpp"
#include "postgres/formats/member_names.hpp"

namespace matriarch::simulation {

namespace asio = boost::asio;
using model::PostgresRole;
using model::PostgresState;
using ports::PostgresError;
using ports::PostgresResult;

namespace {
std::unexpected<PostgresError> failed(std::string what, bool impossible = false, bool still_starting = false) {
  return std::unexpected(PostgresError{std::move(what), impossible, still_starting});
}
constexpr Milliseconds kPoll{20};
}  // namespace

SimPostgres::SimPostgres(ServerPlace place, SimClock& clock)
    : world_(place.world), network_(place.network), wal_(place.wal), all_(place.all), names_(std::move(place.names)), node_(place.node),
      server_version_(place.server_version), may_start_(std::move(place.may_start)), bugs_(place.bugs), slot_bugs_(place.slot_bugs),
      violation_(std::move(place.violation)), clock_(clock) {}

void SimPostgres::on_change(std::function<void(std::string)> callback) {
  changed_ = std::move(callback);
  instance().on_change([this](std::string event) {
    asio::post(clock_.executor(), [this, event = std::move(event)] {
      look();
      if (changed_) changed_(event);
    });
  });
}

asio::awaitable<void> SimPostgres::takes(Milliseconds low, Milliseconds high) {
  co_await clock_.sleep_until(clock_.now() + world_.random().between(low, high));
}

asio::awaitable<bool> SimPostgres::until(std::function<bool()> condition, Milliseconds limit) {
  const Instant end = clock_.now() + limit;
  while (!condition()) {
    if (clock_.now() >= end) co_return false;
    // False: the task was cancelled.
    if (!co_await clock_.sleep_until(clock_.now() + kPoll)) co_return false;
  }
  co_return true;
}

// ---- what is known -------------------------------------------------------------------------------------------------

// Read when asked for, and when the server was stopped by us.
void SimPostgres::learn_control(model::PostgresNode& node) const {
  const auto& disk = instance().disk();
  node.control.reset();
  if (!disk.initialized || instance().troubles().control_is_unreadable) return;
  model::ControlData control{.system_id = {disk.system_id}};
  control.cluster_state = instance().is_running() ? (instance().in_recovery() ? "in archive recovery" : "in production")
                          : disk.clean_shutdown   ? (disk.is_standby ? "shut down in recovery" : "shut down")
                                                  : (disk.is_standby ? "in archive recovery" : "in production");
  control.checkpoint_lsn = {disk.position.lsn};
  control.checkpoint_timeline = {disk.control_timeline};
  control.min_recovery_lsn = {disk.position.lsn};
  control.min_recovery_timeline = {wal_.branch(disk.position.branch).timeline};
  control.wal_log_hints = control.data_checksums = true;
  node.control = control;
}

void SimPostgres::learn_history(model::PostgresNode& node) const {
  const auto& disk = instance().disk();
  if (!disk.initialized) return;
  std::vector<model::HistoryLine> lines;
  for (int id = disk.position.branch; wal_.branch(id).parent >= 0; id = wal_.branch(id).parent) {
    lines.insert(lines.begin(), {.timeline = {wal_.branch(wal_.branch(id).parent).timeline}, .lsn = {wal_.branch(id).switched_at}, .reason = "no recovery target specified"});
  }
  node.history = std::make_shared<const model::HistoryFile>(model::HistoryFile{{wal_.branch(disk.position.branch).timeline}, std::move(lines), model::format_timestamp(clock_.wall_now())});
}

void SimPostgres::learn_disk(model::PostgresNode& node) {
  const auto& troubles = instance().troubles();
  if (!troubles.disk_stalls) disk_stalls_since_ = {};
  else if (disk_stalls_since_ == Instant{}) disk_stalls_since_ = clock_.now();
  const Milliseconds patience = settings_ ? settings_->dynamic.storage_stall_after : Milliseconds(0);
  using enum model::TroubleKind;
  std::erase_if(node.troubles, [](const model::Trouble& one) { return one.kind != kReplayStands; });
  if (troubles.disk_stalls && patience.count() > 0 && clock_.now() >= disk_stalls_since_ + patience) node.troubles.push_back({kDiskStalled, "nothing was written"});
  if (troubles.disk_is_full) node.troubles.push_back({kDiskFull, "no room is left"});
  if (troubles.refuses_commits) node.troubles.push_back({*troubles.refuses_commits, "commits fail"});
}

void SimPostgres::watch_replay(model::PostgresNode& node) {
  if (!instance().replay_hangs() && !instance().troubles().recovery_end_hangs) ++work_of_replay_;
  if (standstill_.look(node)) standstill_.note_work(node, work_of_replay_);
  node.startup_worked_at = standstill_.worked_at();
  node.replay_takes = replay_rate_.estimate(node, false);
  replace_troubles(node.troubles, model::Topic::kReplay, {{model::TroubleKind::kReplayStands, standstill_.stands(node) ? "its replay stands still" : ""}});
}

void SimPostgres::look() {
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  const auto& disk = instance().disk();
  const auto before = node->state;
  const auto& troubles = instance().troubles();
  node->data_directory = troubles.data_is_unreadable                    ? model::DataDirectory::kInaccessible
                         : disk.initialized && !troubles.data_is_gone ? model::DataDirectory::kPresent
                                                                      : model::DataDirectory::kEmpty;
  const bool was_running = node->is_running;
  node->is_running = instance().is_running();
  if (node->is_running && !was_running) {  // another postmaster, which somebody may have started by hand
    node->received = {};
    if (node->role == PostgresRole::kPromoted) node->role = PostgresRole::kReplica;
    if (node->state == PostgresState::kStopped) node->state = PostgresState::kStarting;
  }
  node->has_recovery_signal = disk.is_standby;  // before apply_silence, which goes by it
  node->server_version = server_version_;
  node->system_id.reset();
  if (disk.initialized && !troubles.control_is_unreadable) node->system_id = model::SystemId{disk.system_id};
  const bool is_mute = instance().takes_connections_in_vain();
  learn_disk(*node);
  if (!instance().is_suspended()) {
    node->unanswered_since = {};
    node->unanswered = 0;
  }
  if (instance().accepts_connections() && (is_mute || troubles.status_is_slow)) {
    postgres::apply_silence(*node);
  } else if (instance().accepts_connections()) {
    if (node->state == PostgresState::kStarting || !was_running) node->state = PostgresState::kRunning;
    node->query_failed = false;
    node->is_primary = !instance().in_recovery();
    if (node->is_primary) instance().disk().may_have_own_wal = true;
    node->lsn = instance().shown();
    node->may_have_unread_wal = instance().has_unread_wal();
    const model::Timeline timeline{wal_.branch(disk.position.branch).timeline};
    node->timeline = node->is_primary ? timeline : model::Timeline{};
    // By a replication connection of its own, which may fail.
    const bool is_asked_in_vain = world_.random().chance(0.01);
    node->replica_timeline = node->is_primary || is_asked_in_vain ? model::Timeline{} : timeline;
    node->received_timeline = instance().is_streaming() ? timeline : model::Timeline{};
    node->replayed = node->is_primary ? model::Lsn{} : instance().replayed();
    node->replay_hold = instance().replay_is_held() ? model::ReplayHold::kSessions : model::ReplayHold::kNothing;
    if (instance().replay_is_held() || instance().has_backlog() || node->may_have_unread_wal) node->replay_busy_at = clock_.now();
    const bool has_streamed = instance().is_streaming() || node->received.known();
    node->received = has_streamed && !node->is_primary ? node->lsn : model::Lsn{};
    node->replication_state = instance().is_streaming()                             ? model::ReplicationState::kStreaming
                              : troubles.archive_is_late > Milliseconds(0) ? model::ReplicationState::kInArchiveRecovery
                                                                             : model::ReplicationState::kNone;
    if (clock_.now() >= timeline_asked_at_ + Milliseconds(1000)) {
      timeline_of_before_ = timeline.value;
      timeline_asked_at_ = clock_.now();
    }
    node->sync_names = instance().sync_names();
    node->sync_names_pending = instance().sync_names_are_pending();
    node->replay_paused = !node->is_primary && troubles.replay_is_paused;
    if (!instance().commits_hang()) node->commits_hang_since = {};
    else if (node->commits_hang_since == Instant{}) node->commits_hang_since = clock_.now();
    node->pending_restart.clear();
    if (troubles.needs_restart) node->pending_restart["max_connections"] = {"100", "200"};
    node->wal_senders = instance().wal_senders();
    learn_slots(*node);
    node->postmaster_start_time = fmt::format("start {}", instance().postmaster());
    node->observed_at = clock_.now();
    watch_replay(*node);
    if (node->is_primary && node->role != PostgresRole::kPrimary && node->role != PostgresRole::kPromoted) node->role = PostgresRole::kPrimary;
  } else if (instance().process() == SimInstance::Process::kStarting) {
    node->state = PostgresState::kStarting;
  } else if (!node->is_running) {
    node->is_primary = false;
    node->replication_state = model::ReplicationState::kNone;
    node->wal_senders.clear();
    node->postmaster_start_time.clear();
    if (node->state == PostgresState::kStarting) node->state = PostgresState::kStartFailed;
  }
  node->may_have_own_wal = disk.may_have_own_wal;
  node->upstream = disk.is_standby ? disk.upstream : std::nullopt;
  if (!disk.initialized || (was_running && !node->is_running)) node->control.reset();
  if (node->state != before) node->state_since = clock_.now();
  seen_ = std::move(node);
}

// Where the configuration no longer asks for the library, nothing is promised about strangers: then none comes.
void SimPostgres::apply_view(std::shared_ptr<const model::Cluster> view) {
  std::string& names = instance().reserved_names();
  names = postgres::reserved_names(*view, bugs_.forgets_absent_names ? "" : names);
  instance().admit_stranger(settings_->dynamic.protect_commits ? "n2" : "");
}

void SimPostgres::read_control() {
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  learn_control(*node);
  seen_ = std::move(node);
}

void SimPostgres::set_role(PostgresRole role) {
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  node->role = role;
  seen_ = std::move(node);
}

void SimPostgres::set_state(PostgresState state) {
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  if (node->state != state) node->state_since = clock_.now();
  node->state = state;
  seen_ = std::move(node);
}

void SimPostgres::run_callback(std::string) {}

asio::awaitable<PostgresResult<void>> SimPostgres::attach() {
  co_await takes(Milliseconds(5), Milliseconds(30));
  look();
  if (instance().is_running()) {
    set_state(instance().accepts_connections() ? PostgresState::kRunning : PostgresState::kStarting);
    set_role(instance().in_recovery() ? PostgresRole::kReplica : PostgresRole::kPrimary);
  } else {
    set_state(PostgresState::kStopped);
    set_role(!instance().disk().initialized ? PostgresRole::kUninitialized : instance().disk().is_standby ? PostgresRole::kReplica : PostgresRole::kDemoted);
  }
  look();
  read_control();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::refresh(Milliseconds timeout) {
  const Milliseconds longest{world_.random().chance(0.02) ? 800 : 10};
  const Instant began = clock_.now();
  const bool is_in_vain = instance().takes_connections_in_vain() || instance().troubles().status_is_slow;
  if (is_in_vain) co_await takes(timeout, timeout);
  else co_await takes(Milliseconds(1), std::min(timeout, longest));
  look();
  if (instance().accepts_connections() && instance().is_suspended()) {
    auto node = std::make_shared<model::PostgresNode>(*seen_);
    if (node->unanswered++ == 0) node->unanswered_since = began;
    seen_ = std::move(node);
  }
  if (seen_->query_failed) co_return failed("no answer in time");
  co_return PostgresResult<void>{};
}
asio::awaitable<PostgresResult<void>> SimPostgres::read_control_data() {
  co_await takes(Milliseconds(3), Milliseconds(20));
  look();
  read_control();
  if (!seen_->control) co_return failed("pg_controldata says nothing");
  co_return PostgresResult<void>{};
}
asio::awaitable<PostgresResult<void>> SimPostgres::read_history(model::Timeline) {
  co_await takes(Milliseconds(1), Milliseconds(5));
  look();
  auto node = std::make_shared<model::PostgresNode>(*seen_);
  learn_history(*node);
  seen_ = std::move(node);
  co_return PostgresResult<void>{};
}

SimInstance* SimPostgres::reachable(const ports::Source& source) const {
  const NodeId id = source.remote ? names_.outside : names_.node_of(source.name.text);
  if (id < 0 || id == node_ || !network_.both_ways(node_, id)) return nullptr;
  auto* other = all_[static_cast<std::size_t>(id)].get();
  return other && other->accepts_connections() ? other : nullptr;
}

bool SimPostgres::diverged_from(const SimInstance& leader) const { return !wal_.includes(leader.disk().position, instance().disk().position); }

// As the comparison of postgres/formats/divergence goes, with a timeline that may have ended meanwhile.
bool SimPostgres::seems_diverged_from(const SimInstance& leader) const {
  const auto& mine = instance().disk().position;
  for (int id = leader.disk().position.branch; wal_.branch(id).parent >= 0; id = wal_.branch(id).parent) {
    const bool left_mine = wal_.branch(wal_.branch(id).parent).timeline == timeline_of_before_;
    if (left_mine) return mine.lsn > wal_.branch(id).switched_at;
  }
  return false;
}

bool SimPostgres::is_on_a_namesake_of(const SimInstance& leader) const {
  const int mine = instance().disk().position.branch, theirs = leader.disk().position.branch;
  return mine != theirs && wal_.branch(mine).timeline == wal_.branch(theirs).timeline;
}

asio::awaitable<model::DivergenceReport> SimPostgres::check_divergence(ports::Source leader, Milliseconds) {
  co_await takes(Milliseconds(5), Milliseconds(60));
  model::DivergenceReport report{.leader = leader.name};
  const auto* other = reachable(leader);
  if (!other || other->in_recovery()) {
    report.says = "the leader cannot be asked";
    co_return report;
  }
  report.leader_timeline = {wal_.branch(other->disk().position.branch).timeline};
  using Verdict = model::DivergenceReport::Verdict;
  const auto& disk = instance().disk();
  const bool died = !instance().is_running() && !disk.clean_shutdown && !disk.is_standby;
  report.verdict = disk.rewinding                                   ? Verdict::kNeedsRewind
                   : died && world_.random().chance(0.2)            ? Verdict::kNeedsRecovery
                   : !diverged_from(*other)                         ? Verdict::kCompatible
                   : is_on_a_namesake_of(*other)                    ? Verdict::kNeedsCopy
                                                                    : Verdict::kNeedsRewind;
  const bool is_behind = instance().accepts_connections() && !instance().is_streaming();
  if (bugs_.mixes_moments && is_behind && seems_diverged_from(*other)) report.verdict = Verdict::kNeedsRewind;
  if (report.verdict == Verdict::kNeedsRewind || report.verdict == Verdict::kNeedsCopy) instance().disk().may_have_own_wal = true;
  look();
  co_return report;
}

// ---- long operations -----------------------------------------------------------------------------------------------

asio::awaitable<PostgresResult<void>> SimPostgres::bootstrap(model::BootstrapSettings) {
  set_state(PostgresState::kInitializing);
  co_await takes(Milliseconds(500), Milliseconds(2000));
  auto& disk = instance().disk();
  disk = {};
  disk.initialized = true;
  disk.system_id = fmt::format("{}", 7000000000000000000ull + world_.random().between(0, 1'000'000'000));
  disk.position = {wal_.begin_cluster(node_, 1'000'000), 1'000'000};
  disk.clean_shutdown = true;
  auto none = std::optional<model::Upstream>{};
  auto limit = std::optional<Milliseconds>{};
  co_return co_await start(PostgresRole::kPrimary, none, limit);
}

asio::awaitable<PostgresResult<void>> SimPostgres::post_bootstrap() {
  co_await takes(Milliseconds(10), Milliseconds(100));
  if (!instance().accepts_connections()) co_return failed("the server is gone");
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::clone(std::vector<ports::Source> sources, std::function<void(std::string)> progress) {
  set_state(PostgresState::kCreatingReplica);
  progress("0 %");
  if (world_.random().chance(0.3)) instance().disk() = {};  // there is no room for both
  co_await takes(Milliseconds(300), Milliseconds(4000));
  const auto* source = sources.empty() ? nullptr : reachable(sources.front());
  set_state(PostgresState::kStopped);
  if (!source) co_return failed("the source cannot be reached");
  auto& disk = instance().disk();
  disk = {};
  disk.initialized = true;
  disk.is_standby = true;
  disk.system_id = source->disk().system_id;
  disk.position = source->disk().position;
  disk.may_have_own_wal = source->disk().may_have_own_wal;
  disk.control_timeline = source->disk().control_timeline;
  look();
  read_control();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::start(PostgresRole role, std::optional<model::Upstream> upstream, std::optional<Milliseconds> timeout) {
  if (instance().is_running()) {
    look();
    co_return failed("a postmaster is running already");
  }
  co_await takes(Milliseconds(2), Milliseconds(20));
  auto& disk = instance().disk();
  if (!disk.initialized || disk.rewinding) co_return failed("the data directory cannot be used", true);
  if (disk.damaged) wal_.report(fmt::format("n{} starts on data of two histories", node_ + 1));
  if (role != PostgresRole::kPrimary) read_control();
  if (!disk.is_standby && role != PostgresRole::kPrimary) disk.may_have_own_wal = true;
  disk.is_standby = role == PostgresRole::kReplica || role == PostgresRole::kStandbyLeader;
  disk.upstream = upstream;
  set_role(role);
  set_state(PostgresState::kStarting);
  co_await until([this] { return !instance().has_backends(); }, Milliseconds(2000));  // of the last server
  if (is_blocked_by_a_dead_process()) {
    set_state(PostgresState::kStartFailed);
    co_return failed("the postmaster ended");
  }
  if (!may_start_()) {
    set_state(PostgresState::kStartFailed);
    co_return failed("the guardian refused: PostgreSQL has no ground to run on");
  }
  reconnect();
  instance().start();
  const auto started = instance().postmaster();
  auto is_decided = [this, started] { return instance().postmaster() != started || !instance().is_running() || instance().accepts_connections(); };
  const bool up = co_await until(std::move(is_decided), timeout.value_or(Milliseconds(60'000)));
  look();
  if (instance().postmaster() == started && instance().accepts_connections()) co_return PostgresResult<void>{};
  if (instance().is_running()) co_return failed("still starting", false, true);
  set_state(PostgresState::kStartFailed);
  (void)up;
  co_return failed("the postmaster ended");
}

asio::awaitable<PostgresResult<ports::ShutdownPositions>> SimPostgres::stop(ports::StopRequest request) {
  if (request.checkpoint_first) co_await takes(Milliseconds(5), Milliseconds(200));
  if (instance().is_running()) set_state(PostgresState::kStopping);
  if (request.mode == ports::StopMode::kImmediate) {
    instance().sigquit();
  } else {
    instance().stop_fast([] {});
  }
  const Milliseconds limit = request.limit.value_or(Milliseconds(3'600'000));
  const Instant began = clock_.now();
  bool was_fenced = false;
  std::function<bool()> has_stopped = [&] {
    if (clock_.now() >= began + Milliseconds(100)) instance().troubles().consumer_holds_stop = false;
    if (instance().troubles().session_is_stuck && clock_.now() >= began + model::kSessionEndsWithin) {
      was_fenced = instance().is_primary();
      instance().sigkill_all();
    }
    return !instance().has_backends();
  };
  bool stopped = co_await until(std::move(has_stopped), limit);
  if (!stopped && request.limit) {
    instance().sigkill_all();
    stopped = true;
  }
  look();
  if (!stopped) {
    set_state(PostgresState::kStopFailed);
    co_return failed("cancelled");
  }
  set_state(PostgresState::kStopped);
  read_control();
  ports::ShutdownPositions positions;
  if (instance().disk().clean_shutdown && !instance().disk().is_standby) positions = {.checkpoint = {instance().disk().position.lsn}, .last = {instance().disk().position.lsn}};
  if (was_fenced) positions = {.last = {world_.random().chance(0.8) ? instance().disk().position.lsn : 0}, .was_fenced = true};
  co_return positions;
}

asio::awaitable<PostgresResult<void>> SimPostgres::restart(std::optional<Milliseconds> timeout) {
  const bool standby = instance().disk().is_standby;
  std::optional<model::Upstream> upstream;
  if (standby) upstream = instance().disk().upstream;
  ports::StopRequest request;
  auto stopped = co_await stop(std::move(request));
  if (!stopped) co_return std::unexpected(stopped.error());
  const auto role = seen_->role;
  co_return co_await start(role, upstream, timeout);
}

asio::awaitable<PostgresResult<void>> SimPostgres::pre_promote() {
  co_await takes(Milliseconds(0), Milliseconds(instance().troubles().pre_promote_is_slow ? 3'000 : 20));
  while (instance().troubles().pre_promote_hangs) co_await takes(Milliseconds(100), Milliseconds(100));
  if (instance().troubles().pre_promote_fails) co_return failed("pre_promote ended with code 1");
  co_return PostgresResult<void>{};
}

asio::awaitable<void> SimPostgres::consult_archive(model::ArchiveReading reading) {
  const Milliseconds wait = std::min(instance().troubles().archive_answers_in, reading.patience);
  if (wait.count() > 0) co_await takes(wait, wait);
}

asio::awaitable<PostgresResult<model::Timeline>> SimPostgres::newest_timeline() {
  co_await takes(Milliseconds(0), Milliseconds(5));
  co_return model::Timeline{wal_.branch(instance().disk().position.branch).timeline};
}

asio::awaitable<PostgresResult<void>> SimPostgres::promote(model::Timeline timeline, Milliseconds timeout) {
  if (!instance().accepts_connections()) co_return failed("not running");
  if (instance().troubles().refuses_promotion) co_return failed("the promote signal could not be given");
  instance().disk().may_have_own_wal = true;
  instance().skip_archive(timeout);
  instance().promote(timeline.value);
  set_role(PostgresRole::kPromoted);
  const bool out = co_await until([this] { return !instance().is_running() || !instance().in_recovery(); }, timeout);
  look();
  if (out && instance().accepts_connections() && !instance().in_recovery()) {
    set_role(PostgresRole::kPrimary);
    co_return PostgresResult<void>{};
  }
  if (out) co_return failed("it ended while it was being promoted");
  co_return std::unexpected(ports::PostgresError{.what = "the promotion is not finished", .still_starting = true});
}

bool SimPostgres::is_blocked_by_a_dead_process() const {
  if (!bugs_.dead_block_the_living || !instance().is_unreaped()) return false;
  wal_.report(fmt::format("n{} cannot start because of a process that is dead", node_ + 1));
  return true;
}

PostgresResult<void> SimPostgres::give_up_half_rewound() {
  // After a power cut nobody can tell any more what had been changed.
  if (bugs_.reads_count_as_changes && !instance().disk().damaged) wal_.report(fmt::format("n{} loses data that nobody had changed", node_ + 1));
  instance().disk() = {};
  set_role(PostgresRole::kUninitialized);
  look();
  return failed("the data is between two histories", true);
}

asio::awaitable<PostgresResult<void>> SimPostgres::rewind(ports::Source source) {
  auto& disk = instance().disk();
  if (disk.rewinding) co_return give_up_half_rewound();
  if (!reachable(source)) co_return failed("the source cannot be reached");
  const auto is_fine = [this, &source] {
    const auto* other = reachable(source);
    return other && !other->in_recovery();
  };
  if (auto& remote = reachable(source)->disk(); source.remote) remote.control_timeline = wal_.branch(remote.position.branch).timeline;  // it is asked for a checkpoint
  disk.rewinding = true;
  co_await takes(Milliseconds(100), Milliseconds(1000));  // it lists files and reads WAL
  if (!is_fine() || instance().troubles().rewind_is_refused) {
    if (bugs_.reads_count_as_changes) co_return give_up_half_rewound();
    disk.rewinding = false;
    look();
    co_return failed("pg_rewind failed before it changed anything", is_fine());
  }
  disk.damaged = true;
  co_await takes(Milliseconds(100), Milliseconds(1000));
  if (!is_fine()) co_return give_up_half_rewound();
  const auto* leader = reachable(source);
  // With equal numbers it says "no rewind required", and does nothing. Before 16 it goes by the source's last checkpoint.
  const std::uint32_t theirs = server_version_ < 160000 ? leader->disk().control_timeline : wal_.branch(leader->disk().position.branch).timeline;
  const bool has_own_wal = diverged_from(*leader) || !disk.clean_shutdown;  // its recovery writes a checkpoint
  if (has_own_wal && theirs != wal_.branch(disk.position.branch).timeline) {
    disk.position = leader->disk().position;
    disk.may_have_own_wal = leader->disk().may_have_own_wal;
    disk.control_timeline = leader->disk().control_timeline;
    disk.slots.clear();
  }
  disk.is_standby = true;
  disk.damaged = disk.rewinding = false;
  disk.clean_shutdown = true;
  look();
  read_control();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::crash_recovery() {
  co_await takes(Milliseconds(100), Milliseconds(1500));
  if (is_blocked_by_a_dead_process() || world_.random().chance(0.1)) co_return failed("single-user recovery exited with code 1");
  instance().disk().clean_shutdown = true;
  instance().disk().is_standby = false;
  look();
  read_control();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::checkpoint() {
  co_await takes(Milliseconds(5), Milliseconds(300));
  if (!instance().accepts_connections()) co_return failed("the server is gone");
  instance().disk().control_timeline = wal_.branch(instance().disk().position.branch).timeline;
  look();
  read_control();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::discard_data(std::string) {
  co_await takes(Milliseconds(10), Milliseconds(100));
  instance().disk() = {};
  set_role(PostgresRole::kUninitialized);
  look();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::set_data_aside(std::string why) { co_return co_await discard_data(std::move(why)); }

// ---- quick operations ----------------------------------------------------------------------------------------------

asio::awaitable<PostgresResult<void>> SimPostgres::follow_by_reload(model::Upstream upstream) {
  co_await takes(Milliseconds(2), Milliseconds(20));
  instance().disk().upstream = upstream;
  if (upstream.host.empty()) instance().disk().upstream.reset();  // from the archive alone
  reconnect();
  instance().reconnect();
  look();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::cut_stream() {
  co_await takes(Milliseconds(20), Milliseconds(30));  // after a change of the upstream that was asked for before
  instance().disk().upstream.reset();
  instance().end_receiver();
  // The second proof of postgres/lifecycle/takeover.cpp.
  auto is_cut = [this, replayed = model::Lsn{}, positions = 0]() mutable {
    if (bugs_.cut_without_proof || instance().awaits_wal_without_receiver()) return true;
    if (!instance().accepts_connections() || !instance().has_backlog() || instance().disk().upstream) return false;
    if (std::exchange(replayed, instance().replayed()) == instance().replayed() || ++positions < 3) return false;
    instance().kill_receiver();
    return true;
  };
  const bool is_proven = co_await until(std::move(is_cut), Milliseconds(1'000));
  look();
  if (!is_proven || seen_->query_failed) co_return failed("replay has not run out of WAL");
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::run_fence_command(model::MemberName) { co_return failed("no simulated site has one"); }

asio::awaitable<PostgresResult<void>> SimPostgres::set_sync_names(std::string text) {
  co_await takes(Milliseconds(1), Milliseconds(15));
  instance().disk().sync_names = text;
  co_await takes(Milliseconds(1), Milliseconds(15));
  instance().reload();
  // Until commits wait for them.
  const Instant deadline = clock_.now() + Milliseconds(5000);
  while (instance().accepts_connections() && instance().sync_names_are_pending()) {
    if (clock_.now() >= deadline) co_return failed("synchronous_standby_names has not been read yet");
    co_await takes(Milliseconds(10), Milliseconds(10));
  }
  look();
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::resume_replay() {
  co_await takes(Milliseconds(1), Milliseconds(10));
  instance().troubles().replay_is_paused = false;
  look();
  co_return PostgresResult<void>{};
}
asio::awaitable<PostgresResult<void>> SimPostgres::forget_own_wal() {
  instance().disk().may_have_own_wal = false;
  look();
  co_return PostgresResult<void>{};
}
asio::awaitable<PostgresResult<void>> SimPostgres::reload() {
  co_await takes(Milliseconds(2), Milliseconds(20));
  co_return PostgresResult<void>{};
}

asio::awaitable<PostgresResult<void>> SimPostgres::fence(std::string, Milliseconds) {
  instance().sigkill_all();
  co_await takes(Milliseconds(1), Milliseconds(5));
  look();
  set_state(PostgresState::kStopped);
  co_return PostgresResult<void>{};
}

}  // namespace matriarch::simulation
