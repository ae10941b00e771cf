// What the steps of src/operations/steps do to a member's disk. Each refuses what the real one refuses, and takes time
// between its changes, in which the member may crash.
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "simulation/sim_import.hpp"
#include "simulation/sim_node.hpp"
#include "simulation/sim_operations.hpp"
#include "simulation/sim_process.hpp"

namespace matriarch::simulation {
namespace steps {
namespace {

using namespace operations;
using Done = boost::asio::awaitable<json::object>;
using Disk = SimInstance::Disk;

constexpr std::uint64_t kRecordBytes = 120;

boost::asio::awaitable<void> takes(SimMember& member, int longest_ms) {
  return member.pass(member.stage.world.random().between(Milliseconds(longest_ms / 10), Milliseconds(longest_ms)));
}

template <typename Request>
Request arguments_in(const json::object& request) {
  return decode<Request>(request.at("arguments").as_object());
}

void require_primary(const SimMember& member) {
  if (!member.instance().may_write()) throw Failure("connection refused, or the server is in recovery");
}

// The site's files stay, and with them the names that commits wait for.
Disk standby_at(const SimMember& member, const std::string& system_id, Position position) {
  return {.initialized = true,
          .system_id = system_id,
          .position = position,
          .is_standby = true,
          .clean_shutdown = true,
          .sync_names = member.instance().disk().sync_names,
          .control_timeline = member.stage.wal.branch(position.branch).timeline};
}

Done just_a_moment(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  co_return json::object();
}

Done on_the_primary(SimMember& member, json::object /*request*/) {
  co_await takes(member, 200);
  require_primary(member);
  co_return json::object();
}

// ---- out of service, and back ----

Done tell_poolers(SimMember& member, json::object request) {
  co_await takes(member, 30);
  if (const std::string tell = arguments_in<PoolerOrder>(request).tell; !tell.empty())
    member.stage.operations->clients_are_paused = tell == "PAUSE";
  co_return json::object();
}

Done stop(SimMember& member, json::object request) {
  SimInstance& server = member.instance();
  const model::Lsn after = arguments_in<StopOrder>(request).after;
  for (int looks = 0; looks < 10 && server.is_streaming() && server.shown() < after; ++looks)
    co_await takes(member, 50);
  if (server.process() != SimInstance::Process::kStopping) server.stop_fast([] {});
  const std::uint64_t postmaster = server.postmaster();
  while (server.is_running() && server.postmaster() == postmaster) co_await takes(member, 40);
  if (!server.is_running()) server.sigkill_all();
  const Disk& disk = server.disk();
  const char* clean = disk.is_standby ? "shut down in recovery" : "shut down";
  const char* unclean = disk.is_standby ? "in archive recovery" : "in production";
  const Stopped stopped{disk.clean_shutdown ? clean : unclean, {disk.position.lsn}};
  if (stopped.state == "shut down" && member.stage.operations->result < 0)
    member.stage.operations->before = disk.position;
  co_return encode(stopped);
}

Done hold(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  member.work().is_held = true;
  co_return json::object();
}

Done release(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  member.work().is_held = false;
  co_return json::object();
}

Done start_as_primary(SimMember& member, json::object request) {
  co_await takes(member, 30);
  const auto store = decode<StoreSeen>(request.at("store").as_object());
  const Disk& disk = member.instance().disk();
  if (!model::modes_of(request.at("dynamic").as_object()).paused) co_return encode(Server());
  if (member.instance().is_running()) co_return encode(Server{true});
  if (!member.is_held() || store.has_leader || !disk.initialized || !disk.clean_shutdown || disk.is_standby ||
      disk.system_id != store.system_id || disk.control_timeline < store.timeline)
    co_return encode(Server());
  member.process.guardian.publish_pause(true);
  member.process.guardian.publish_writable(true);
  const std::optional<model::Upstream> none;
  const std::optional<Milliseconds> no_limit;
  const auto started = co_await member.process.postgres.start(model::PostgresRole::kPrimary, none, no_limit);
  if (!member.instance().is_running()) member.process.guardian.publish_writable(false);
  if (!started) throw Failure(started.error().what);
  co_return encode(Server{true});
}

// ---- backups and restores ----

Done describe_tool(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  co_return encode(ToolFile{"pgbackrest.conf", true, true, 1});
}

Done describe_primary(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  require_primary(member);
  const Disk& disk = member.instance().disk();
  co_return encode(
      PrimaryFacts{disk.system_id, member.stage.wal.branch(disk.position.branch).timeline, {disk.position.lsn}});
}

Done survey(SimMember& member, json::object /*request*/) {
  co_await takes(member, 100);
  Survey found;
  found.backups.push_back({.label = "one", .type = "full", .ended = "2024-01-01T00:00:00+00:00", .usable = true});
  co_return encode(found);
}

Done take_backup(SimMember& member, json::object /*request*/) {
  co_await takes(member, 500);
  require_primary(member);
  co_return encode(Taken{"one", "full"});
}

// The target is the commit before the last few.
Done plan_recovery(SimMember& member, json::object /*request*/) {
  co_await takes(member, 100);
  Position target = member.instance().disk().position;
  if (target.branch < 0) throw Failure("it has no data");
  target.lsn = std::max(member.stage.wal.branch(target.branch).switched_at, target.lsn - 1'000);
  member.stage.operations->target = target;
  co_return encode(Planned{WrittenPlan{.backup = "one"}, ""});
}

void move_aside(SimMember& member) {
  const OperationBugs* bugs = member.stage.bugs.operations.get();
  if (!member.work().aside && (bugs == nullptr || !bugs->keeps_nothing_aside))
    member.work().aside = member.instance().disk();
  member.instance().disk() = {.sync_names = member.instance().disk().sync_names};
}

Done restore_primary(SimMember& member, json::object request) {
  member.instance().sigkill_all();
  co_await takes(member, 50);
  move_aside(member);
  co_await takes(member, 1'000);
  if (member.stage.world.random().chance(0.05)) throw Failure("a file of the archive is damaged");
  member.instance().disk() = standby_at(member, arguments_in<Aim>(request).system_id, member.stage.operations->target);
  co_return encode(Reached{"one", "psql", ""});
}

Done undo_restore(SimMember& member, json::object /*request*/) {
  co_await takes(member, 100);
  if (auto aside = std::exchange(member.work().aside, std::nullopt)) member.instance().disk() = *aside;
  co_return json::object();
}

Done end_recovery(SimMember& member, json::object /*request*/) {
  co_await takes(member, 200);
  Wal& wal = member.stage.wal;
  Disk& disk = member.instance().disk();
  if (disk.is_standby) {
    std::uint32_t highest = 0;
    for (int id = 0; id < wal.branches(); ++id) highest = std::max(highest, wal.branch(id).timeline);
    disk.position = {wal.promote(disk.position, member.node, highest + 1), disk.position.lsn + kRecordBytes};
    disk.is_standby = false;
    disk.control_timeline = highest + 1;
    member.stage.restored = member.stage.operations->result = disk.position.branch;
    wal.pardon(disk.position);
  }
  co_await takes(member, 200);
  co_return encode(NewTimeline{{}, disk.control_timeline});
}

Done restore_standby(SimMember& member, json::object request) {
  const auto aim = arguments_in<Aim>(request);
  member.instance().sigkill_all();
  if (aim.without_primary) move_aside(member);
  member.instance().disk() = {};
  co_await takes(member, 1'000);
  member.instance().disk() = standby_at(member, aim.system_id, member.stage.operations->target);
  co_return json::object();
}

// ---- the major upgrade ----

bool has_new_version(const SimMember& member) {
  return member.instance().disk().system_id == member.stage.operations->new_system_id;
}

Done describe_for_upgrade(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  if (!member.instance().accepts_connections()) throw Failure("connection refused");
  co_return encode(
      ServerFacts{kEditionOfUpgrade, has_new_version(member) ? "17" : "15", member.instance().disk().system_id});
}

Done upgrade_primary(SimMember& member, json::object request) {
  const Disk& old = member.instance().disk();
  member.work().fresh.reset();
  if (member.instance().is_running() || old.position.lsn != arguments_in<UpgradeOrder>(request).checkpoint.value)
    throw Failure("the primary has been started again since it was stopped");
  co_await takes(member, 1'000);
  Random& random = member.stage.world.random();
  if (random.chance(0.05)) throw Failure("pg_upgrade has failed");
  const std::uint64_t lsn = old.position.lsn + 10'000;
  Disk& fresh = member.work().fresh.emplace(
      standby_at(member, std::to_string(7'100'000'000'000'000'000ULL + random.between(0, 1'000'000'000)),
                 {member.stage.wal.begin_cluster(member.node, lsn), lsn}));
  fresh.is_standby = false;
  member.stage.operations->new_system_id = fresh.system_id;
  co_return encode(Upgraded{fresh.system_id, {lsn}});
}

Done upgrade_standby(SimMember& member, json::object request) {
  const auto order = arguments_in<UpgradeOrder>(request);
  const Disk& old = member.instance().disk();
  member.work().fresh.reset();
  co_await takes(member, 300);
  if (!old.clean_shutdown || !old.is_standby || old.position.lsn != order.checkpoint.value)
    co_return encode(UpgradedStandby{"it did not stop at the primary's shutdown checkpoint"});
  const NodeId primary = names_of(member.stage).node_of(order.primary);
  const auto& catalogs = member.stage.operations->work[primary].fresh;
  if (!catalogs || member.stage.nodes[static_cast<std::size_t>(primary)]->member() == nullptr ||
      !member.stage.network.both_ways(member.node, primary))
    throw Failure("could not fetch the catalogs from the primary");
  member.work().fresh = standby_at(member, catalogs->system_id, catalogs->position);
  co_return encode(UpgradedStandby());
}

Done exchange(SimMember& member, json::object /*request*/) {
  co_await takes(member, 50);
  WorkDirectory& work = member.work();
  if (!work.former) {
    if (!work.fresh) throw Failure("this member has no upgraded data");
    work.former = std::exchange(member.instance().disk(), *work.fresh);
    work.postmaster_at_exchange = member.instance().postmaster();
  }
  co_await takes(member, 50);
  co_return json::object();
}

Done look_at_new_data(SimMember& member, json::object /*request*/) {
  co_await takes(member, 30);
  co_return encode(NewData{new_server_has_run(member.stage, member.node)});
}

Done undo_upgrade(SimMember& member, json::object /*request*/) {
  co_await takes(member, 100);
  WorkDirectory& work = member.work();
  if (work.former && (!member.is_held() || new_server_has_run(member.stage, member.node)))
    throw Failure("the new server may have run on this member, so the old data is no longer usable");
  if (auto former = std::exchange(work.former, std::nullopt)) member.instance().disk() = *former;
  if (member.is_held() && member.instance().process() != SimInstance::Process::kStopping)
    member.instance().stop_fast([] {});
  while (member.is_held() && member.instance().is_running()) co_await takes(member, 40);
  work.fresh.reset();
  co_return encode(Server{member.instance().is_running()});
}

Done copy_from_primary(SimMember& member, json::object /*request*/) {
  if (member.instance().is_running()) throw Failure("a server is running on this member's data directory: stop it");
  member.instance().disk() = {};
  co_await takes(member, 1'000);
  const auto& leader = member.stage.raft.cluster()->leader;
  const NodeId source = leader ? names_of(member.stage).node_of(leader->name.text) : -1;
  if (source < 0 || !member.stage.network.both_ways(member.node, source) ||
      !member.stage.instances[static_cast<std::size_t>(source)]->may_write())
    throw Failure("pg_basebackup has failed");
  const Disk& theirs = member.stage.instances[static_cast<std::size_t>(source)]->disk();
  member.instance().disk() = standby_at(member, theirs.system_id, theirs.position);
  co_return json::object();
}

// From here on the standby that was kept back has the cluster's data.
Done keep_upgraded_data(SimMember& member, json::object request) {
  co_await takes(member, 100);
  move_aside(member);
  const auto kept =
      static_cast<std::size_t>(names_of(member.stage).node_of(arguments_in<UpgradeOrder>(request).keep_back));
  const Position position = member.stage.instances[kept]->disk().position;
  member.stage.operations->result = position.branch;
  member.stage.cluster = member.stage.wal.root_of(position.branch);
  member.stage.wal.pardon(position);
  co_return json::object();
}

Done remove_old_data(SimMember& member, json::object request) {
  co_await takes(member, 100);
  if (!has_new_version(member)) co_return json::object();
  for (int looks = 0; member.work().former && !arguments_in<UpgradeOrder>(request).goes_back &&
                      !member.instance().accepts_connections();
       ++looks) {
    if (looks == 40) throw Failure("connection refused");
    co_await takes(member, 1'000);
  }
  member.work().former = member.work().fresh = std::nullopt;
  co_return json::object();
}

template <typename Request, typename Result>
constexpr SimStep model_of(Step<Request, Result> step, Done (*run)(SimMember&, json::object)) {
  return {step.name, step.guard, run};
}

constexpr std::array kSteps{model_of(step::kAnswer, just_a_moment),
                            model_of(step::kTryServer, just_a_moment),
                            model_of(step::kCheckpoint, just_a_moment),
                            model_of(step::kTellPoolers, tell_poolers),
                            model_of(step::kStop, stop),
                            model_of(step::kHold, hold),
                            model_of(step::kKeepPromotedData, just_a_moment),
                            model_of(step::kRelease, release),
                            model_of(step::kStartAsPrimary, start_as_primary),

                            model_of(step::kDescribeBackupTool, describe_tool),
                            model_of(step::kDescribePrimary, describe_primary),
                            model_of(step::kSurveyRepository, survey),
                            model_of(step::kLendData, just_a_moment),
                            model_of(step::kEndLending, just_a_moment),
                            model_of(step::kTakeBackup, take_backup),
                            model_of(step::kTakeBackupFromStandby, take_backup),
                            model_of(step::kAwaitArchive, on_the_primary),
                            model_of(step::kPlanRecovery, plan_recovery),
                            model_of(step::kCheckRestore, just_a_moment),
                            model_of(step::kRestorePrimary, restore_primary),
                            model_of(step::kUndoRestore, undo_restore),
                            model_of(step::kRemoveDiscarded, just_a_moment),
                            model_of(step::kMeasureEnd, just_a_moment),
                            model_of(step::kEndRecovery, end_recovery),
                            model_of(step::kRestoreStandby, restore_standby),
                            model_of(step::kArchiveKeptWal, just_a_moment),

                            model_of(step::kDescribeForUpgrade, describe_for_upgrade),
                            model_of(step::kCheckUpgrade, just_a_moment),
                            model_of(step::kCheckKeptStandby, just_a_moment),
                            model_of(step::kPrepareUpgrade, on_the_primary),
                            model_of(step::kStopForUpgrade, stop),
                            model_of(step::kUpgradePrimary, upgrade_primary),
                            model_of(step::kUpgradeStandby, upgrade_standby),
                            model_of(step::kExchangeData, exchange),
                            model_of(step::kLookAtNewData, look_at_new_data),
                            model_of(step::kUndoUpgrade, undo_upgrade),
                            model_of(step::kCopyFromPrimary, copy_from_primary),
                            model_of(step::kKeepUpgradedData, keep_upgraded_data),
                            model_of(step::kArchiveOldWal, just_a_moment),
                            model_of(step::kEnrolUpgraded, just_a_moment),
                            model_of(step::kRemoveOldData, remove_old_data),
                            model_of(step::kAnalyze, on_the_primary),
                            model_of(step::kUpdateExtensions, on_the_primary)};

}  // namespace
}  // namespace steps

const SimStep* find_sim_step(std::string_view name) {
  for (const auto all : {std::span<const SimStep>(steps::kSteps), import_steps()}) {
    if (const auto found = std::ranges::find(all, name, &SimStep::name); found != all.end()) return &*found;
  }
  return nullptr;
}

}  // namespace matriarch::simulation
