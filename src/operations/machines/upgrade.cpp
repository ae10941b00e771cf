// A major upgrade, in place with pg_upgrade --link, including the standbys.
#include "operations/machines/downtime.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/site_pair.hpp"

namespace matriarch::operations {
namespace upgrade {
namespace {

using namespace std::chrono_literals;

constexpr const char* kLossesOfRollback =
    "loses all commits since the upgrade, and the rows of unlogged tables. Consumers of logical slots and the "
    "cluster's own subscriptions must then be reinitialized.";

MajorUpgrade& upgrade_of(const Turn& turn) {
  return turn.as<MajorUpgrade>();
}

const MajorUpgrade& upgrade_in(const Operation& operation) {
  return std::get<MajorUpgrade>(operation.kind);
}

UpgradeOrder upgrade_order(const Turn& turn) {
  const Operation& operation = turn.operation;
  return {UpgradeFacts(upgrade_of(turn)),
          kEditionOfUpgrade,
          operation.primary,
          operation.all(),
          operation.began,
          operation.checkpoint,
          operation.way == Way::kBackToKept,
          upgrade_of(turn).source};
}

TrialOrder old_programs(const Turn& turn) {
  TrialOrder order;
  for (const auto& [name, programs] : upgrade_of(turn).bin_dirs) {
    if (programs.contains("old")) order.bin_dirs[name] = programs.at("old");
  }
  return order;
}

Words without_kept(const Turn& turn, const Words& names) {
  return present(turn, without(names, {upgrade_of(turn).keep_back}));
}

Words standbys_that(const Turn& turn, bool need_copy) {
  Words names = without_kept(turn, turn.operation.standbys());
  std::erase_if(
      names, [&](const std::string& name) { return upgrade_of(turn).standbys[name].needs_copy.empty() == need_copy; });
  return names;
}

constexpr Whom kTheKept{"the standby that is kept back",
                        [](const Turn& turn) { return present(turn, {upgrade_of(turn).keep_back}); }};
constexpr Whom kAllButKept{"all members except the one kept back",
                           [](const Turn& turn) { return without_kept(turn, turn.operation.all()); }};
constexpr Whom kStandbysButKept{"the standbys that are not kept back",
                                [](const Turn& turn) { return without_kept(turn, turn.operation.standbys()); }};
constexpr Whom kUpgradedStandbys{"the standbys that are upgraded in place",
                                 [](const Turn& turn) { return standbys_that(turn, false); }};
constexpr Whom kStandbysToCopy{"the standbys that must be reinitialized",
                               [](const Turn& turn) { return standbys_that(turn, true); }};
constexpr Whom kAllUpgraded{"all members that are upgraded in place", [](const Turn& turn) {
                              return without(without_kept(turn, turn.operation.all()), standbys_that(turn, true));
                            }};
constexpr Whom kTheNewest{"the members with the newest data",
                          [](const Turn& turn) { return present(turn, upgrade_of(turn).newest); }};

bool has_backups(const Turn& turn) {
  return upgrade_of(turn).has_backups;
}

bool keeps_back(const Operation& operation) {
  return !upgrade_in(operation).keep_back.empty();
}

void warn_of(const Turn& turn, const Words& texts) {
  for (const std::string& text : texts) turn.warn(text);
}

// ---- the check ----

void judge_versions(Turn& turn) {
  MajorUpgrade& upgrade = upgrade_of(turn);
  const auto described = turn.results(step::kDescribeForUpgrade);
  const model::DynamicSettings dynamic = turn.dynamic();
  upgrade.old = described.at(turn.operation.primary);
  upgrade.has_backups = !dynamic.backup.stanza.empty();
  if (upgrade.old.version == upgrade.to) {
    turn.say("The cluster runs PostgreSQL " + upgrade.to + " already.");
    return turn.end();
  }
  for (const auto& [name, facts] : described) {
    if (facts.edition != kEditionOfUpgrade)
      throw Failure(
          name + " runs a different Matriarch release than this command: install the same release on every node first");
  }
  if (upgrade.to < upgrade.old.version)  // both have two digits
    throw Failure("the cluster runs PostgreSQL " + upgrade.old.version + ", and pg_upgrade cannot downgrade");
  if (keeps_back(turn.operation) && !has(turn.operation.standbys(), upgrade.keep_back))
    throw Failure("--keep-back: " + upgrade.keep_back + " is not a standby");
  if (keeps_back(turn.operation) && turn.operation.standbys().size() == 1 && dynamic.synchronous_mode_strict)
    throw Failure("--keep-back: in strict mode, commits would block while the only standby is kept back");
  turn.say("checking every member while the cluster stays online");
}

void note_findings(Turn& turn) {
  MajorUpgrade& upgrade = upgrade_of(turn);
  for (const auto& [name, found] : turn.results(step::kCheckUpgrade)) {
    for (const std::string& one : found.obstacles) upgrade.obstacles += fmt::format("\n{}: {}", name, one);
    upgrade.losses.insert(upgrade.losses.end(), found.losses.begin(), found.losses.end());
    upgrade.afterwards.insert(upgrade.afterwards.end(), found.afterwards.begin(), found.afterwards.end());
    upgrade.bin_dirs[name] = found.bin_dirs;
    upgrade.stale_indexes.insert(found.stale_indexes.begin(), found.stale_indexes.end());
    upgrade.changed_extensions.append_range(found.changed_extensions);
  }
}

void note_obstacle(Turn& turn, const std::string& failure) {
  upgrade_of(turn).obstacles += "\n" + failure;
}

void tell_findings(Turn& turn) {
  MajorUpgrade& upgrade = upgrade_of(turn);
  if (!upgrade.obstacles.empty()) throw Failure("the upgrade would fail, and nothing was changed:" + upgrade.obstacles);
  if (!upgrade.old.logical_slots.empty())
    turn.say(fmt::format("These logical slots will be drained at the shutdown, and then recreated: {}",
                         fmt::join(upgrade.old.logical_slots, ", ")));
  turn.say("The pg_stat_* counters will be reset. Extensions will be updated to their new default versions.");
  if (upgrade.has_backups) turn.say("`restore` will not be able to recover to a time before the upgrade.");
  Words slots = upgrade.old.slots;
  for (const std::string& name : turn.operation.all()) std::erase(slots, model::slot_name_of(model::MemberName(name)));
  if (const model::OtherSite other = model::other_site_in(turn.configuration()); other.exists()) {
    std::erase(slots, slot_for_other_site(other.id));
    turn.warn(
        fmt::format("the other site cannot replicate until it is reinitialized. Install PostgreSQL {} on its hosts "
                    "now, and after the upgrade run there: matriarch site follow",
                    upgrade.to));
  }
  if (!slots.empty())
    turn.warn(fmt::format("clients that stream from these slots will have to start over: {}", fmt::join(slots, ", ")));
  if (upgrade.old.commit_timestamps == "on") turn.warn("the commit timestamps of earlier transactions will be lost.");
  if (keeps_back(turn.operation)) turn.warn(fmt::format("a --rollback to {} {}", upgrade.keep_back, kLossesOfRollback));
  if (!upgrade.has_backups) turn.warn("backups are not set up in Matriarch for this cluster.");
  warn_of(turn, std::exchange(upgrade.losses, {}));
  warn_of(turn, upgrade.afterwards);
}

Rows check() {
  return {await_slot_copies(),
          act("members", note_running_members),
          require_everybody(),
          ask(step::kDescribeForUpgrade, kEverybody).then(judge_versions),
          ask(step::kCheckUpgrade, kEverybody, upgrade_order).then(note_findings),
          try_servers(kEverybody).otherwise(note_obstacle),  // for a rollback
          ask(step::kTellPoolers, kThePrimary).otherwise(note_obstacle),
          act("judge", tell_findings)};
}

// ---- forward ----

Rows pause_clients() {
  return ask(step::kTellPoolers, kThePrimary, [](const Turn&) { return PoolerOrder{"PAUSE"}; });
}

Rows resume_clients() {
  return ask(step::kTellPoolers, kTheLeader, [](const Turn&) { return PoolerOrder{"RESUME"}; }).or_warn();
}

Rows stop() {
  const auto note_drain = [](Turn& turn) {
    const Stopped stopped = turn.result(step::kStopForUpgrade);
    note_stop(turn, stopped);
    if (!stopped.objection.empty()) throw Failure(stopped.objection);
    upgrade_of(turn).counters = stopped.counters;
  };
  const auto require_way_back = [](Turn& turn) {
    for (const auto& [name, stopped] : turn.results(step::kStop)) {
      if (stopped.checkpoint != turn.operation.checkpoint)
        throw Failure(name + " is missing the last WAL, so a rollback to it would lose commits");
    }
  };
  return {act("note-time", [](Turn& turn) { upgrade_of(turn).stopped_at = turn.now_in_seconds(); }),
          stop_servers(ask(step::kStopForUpgrade, kThePrimary, upgrade_order).then(note_drain)),
          ask(step::kStop, kTheKept).then(require_way_back)};
}

Rows upgrade_primary() {
  return ask(step::kUpgradePrimary, kThePrimary, upgrade_order).then([](Turn& turn) {
    const Upgraded upgraded = turn.result(step::kUpgradePrimary);
    upgrade_of(turn).system_id = upgraded.system_id;
    upgrade_of(turn).new_checkpoint = upgraded.new_checkpoint;
    upgrade_of(turn).connection_limits = upgraded.connection_limits;
  });
}

Rows upgrade_standbys() {
  return ask(step::kUpgradeStandby, kStandbysButKept, upgrade_order).then([](Turn& turn) {
    upgrade_of(turn).standbys = turn.results(step::kUpgradeStandby);
    for (const std::string& name : standbys_that(turn, true))
      turn.say(fmt::format("    {} will be reinitialized: {}", name, upgrade_of(turn).standbys.at(name).needs_copy));
  });
}

Rows reset() {
  return {act("resets-store", [](Turn& turn) { upgrade_of(turn).store_is_reset = true; }),
          reset_store([](const Turn& turn) { return NewSystem{upgrade_of(turn).system_id}; })};
}

// The repository accepts WAL of only one system identifier at a time.
Rows enrol_on(Whom whom) {
  return Rows{ask(step::kArchiveOldWal, kThePrimary, upgrade_order).when([](const Turn& turn) {
                return !turn.operation.goes_back();
              }),
              ask(step::kEnrolUpgraded, whom)}
      .when(has_backups);
}

Rows start_new_primary() {
  // A promotion would wait for a repository that rejects the new system identifier.
  const auto needs_promotion = [](const Turn& turn) {
    return !turn.operation.starts_in_pause && turn.cluster().is_unlocked();
  };
  return {act("may-run", [](Turn& turn) { upgrade_of(turn).may_have_run = true; }), start_primary_in_pause(),
          enrol_on(kThePrimary).when(needs_promotion).or_warn(), allow_failover(), release_to_lead(kThePrimary)};
}

// Waits a moment for a synchronous standby, so that the first commits after the upgrade are as safe as those before.
Rows start_standbys() {
  const auto is_protected = [](const Turn& turn) {
    return standbys_that(turn, false).empty() ||
           model::modes_of(turn.cluster()).synchronous == model::SynchronousMode::kOff ||
           !turn.cluster().sync.voters.empty();
  };
  return {act("has-served", [](Turn& turn) { upgrade_of(turn).has_served = true; }),
          ask(step::kRelease, kUpgradedStandbys).sparing(), await("await-protection", is_protected, 5s, [](Turn& turn) {
            turn.warn("there is no synchronous standby yet");
          })};
}

void judge_statistics(Turn& turn) {
  MajorUpgrade& upgrade = upgrade_of(turn);
  const Aftercare made = turn.result(step::kAnalyze);
  for (const std::string& failure : made.failures) turn.warn("could not collect statistics for " + failure);
  const bool is_accepted = turn.operation.finishes && upgrade.damage;
  upgrade.damage = !made.damage.empty();
  if (upgrade.damage && !is_accepted) {
    turn.operation.finishes = false;  // --finish was given before the corruption was known
    throw Failure(fmt::format(
        "PostgreSQL found corrupt data. Repair it{}, or complete the upgrade anyway with `upgrade-major --finish`:\n{}",
        keeps_back(turn.operation) ? ", or roll back with --rollback" : "", fmt::join(made.damage, "\n")));
  }
  warn_of(turn, made.damage);
  if (upgrade.damage) turn.operation.ending.exit_code = 1;
  upgrade.has_statistics = true;
}

Rows make_statistics() {
  return ask(step::kAnalyze, kTheLeader, upgrade_order).then(judge_statistics).when([](const Turn& turn) {
    return !upgrade_of(turn).has_statistics;
  });
}

bool has_stale_indexes(const Turn& turn) {
  return !upgrade_of(turn).stale_indexes.empty();
}

Rows repair(Step<UpgradeOrder, Aftercare> step) {
  return ask(step, kTheLeader, upgrade_order)
      .then([step](Turn& turn) {
        const Words failures = turn.result(step).failures;
        warn_of(turn, failures);
        if (!failures.empty()) turn.operation.ending.exit_code = 1;
      })
      .when(has_stale_indexes);
}

// Queries are slow without the statistics and the indexes, so these come before any base backup and the repository.
Rows prepare_for_queries() {
  return {make_statistics(), repair(step::kRebuildIndexes)};
}

Rows copy_anew(Whom whom) {
  return {keep_promoted_data(whom), ask(step::kDescribeForUpgrade, kTheLeader).then([](Turn& turn) {
            upgrade_of(turn).source = turn.result(step::kDescribeForUpgrade);
          }),
          ask(step::kCopyFromPrimary, whom, upgrade_order)};
}

Rows copy_standbys_that_need_it() {
  return Rows{prepare_for_queries(), copy_anew(kStandbysToCopy)}.when(
      [](const Turn& turn) { return !standbys_that(turn, true).empty(); });
}

Rows update_extensions() {
  return ask(step::kUpdateExtensions, kTheLeader).then([](Turn& turn) {
    warn_of(turn, turn.result(step::kUpdateExtensions).failures);
  });
}

Rows clean() {
  return ask(step::kRemoveOldData, kAllButKept, upgrade_order);
}

void let_operator_decide(Turn& turn) {
  const MajorUpgrade& upgrade = upgrade_of(turn);
  if (turn.operation.finishes) return;
  turn.say(
      fmt::format(
          "The cluster is online with PostgreSQL {}, and {} keeps the old data. When you have decided, run one of:\n",
          upgrade.to, upgrade.keep_back) +
      "  {matriarch} upgrade-major --finish\n  {matriarch} upgrade-major --rollback");
  warn_of(turn, upgrade.afterwards);
  turn.await_decision(upgrade.keep_back + " is kept back until `upgrade-major --finish` or `--rollback`");
}

Rows copy_kept() {
  return {act("no-way-back", [](Turn& turn) { upgrade_of(turn).kept_is_given_up = true; }), copy_anew(kTheKept)};
}

// ---- is a rollback possible? ----

bool has_kept_standby(const Operation& operation) {
  return operation.members.contains(upgrade_in(operation).keep_back) && !upgrade_in(operation).kept_is_given_up;
}

bool has_way_back(const Operation& operation) {
  return !upgrade_in(operation).may_have_run || has_kept_standby(operation);
}

// The primary's data shows whether the new server has run. Standbys start only after the primary, so if the primary is
// lost, a recorded start counts as a run.
Rows ask_whether_new_server_has_run() {
  const auto can_tell = [](const Turn& turn) {
    return upgrade_of(turn).may_have_run && !upgrade_of(turn).has_served && has_primary(turn.operation);
  };
  return {act("may-have-run", [](Turn& turn) { upgrade_of(turn).has_run = upgrade_of(turn).may_have_run; }),
          act("end-steps", &Turn::end_steps).when(can_tell),
          ask(step::kLookAtNewData, kThePrimary, upgrade_order).when(can_tell).then([](Turn& turn) {
            upgrade_of(turn).has_run = turn.result(step::kLookAtNewData).has_run;
          })};
}

void choose_way_back(Turn& turn) {
  const bool was_asked_for = turn.operation.trouble.cause.empty();
  if (!upgrade_of(turn).has_run) {
    if (!was_asked_for) turn.say("The step failed. Rolling back:");
    turn.end_steps();
    return turn.take(Way::kBack);
  }
  if (!was_asked_for || !has_kept_standby(turn.operation))
    throw Failure(
        "a rollback is no longer possible: the new version has run on the data, and no standby is kept back. Complete "
        "the upgrade with `upgrade-major --finish`");
}

void require_consent(Turn& turn) {
  const MajorUpgrade& upgrade = upgrade_of(turn);
  for (const auto& entry : turn.cluster().members) {
    if (!turn.operation.members.contains(entry.first.text))
      throw Failure(entry.first.text + " has joined since the upgrade: run `leave` on it first");
  }
  const std::string losses = fmt::format(
      "{} has the data as of {}. Everything committed since then will be lost.\nA rollback {}\nThe new version's data "
      "will be kept in DATA_DIR.before-rollback-{} on the last primary, and its tablespaces will be kept likewise.",
      upgrade.keep_back, upgrade.stopped_at, kLossesOfRollback, turn.operation.began);
  turn.operation.rollback.needs_consent = !turn.operation.accepts_loss && !turn.operation.is_dry_run;
  if (turn.operation.rollback.needs_consent) throw Failure(losses);
  turn.say(losses);
  turn.end_steps();
}

Rows look_back() {
  constexpr Whom kEvenTheLate{"all members", [](const Turn& turn) { return turn.operation.all(); }};
  return {ask_whether_new_server_has_run(), act("choose", choose_way_back),
          ask(step::kCheckKeptStandby, kTheKept, upgrade_order), try_servers(kTheKept, old_programs),
          act("consent", require_consent), try_servers(kAllButKept, old_programs),
          // Every member must respond before any is stopped.
          ask(step::kCheckpoint, kEvenTheLate).then([](Turn& turn) {
            const auto& leader = turn.cluster().leader;
            turn.operation.late.clear();
            upgrade_of(turn).newest = leader ? Words{leader->name.text} : without_kept(turn, turn.operation.all());
            turn.take(Way::kBackToKept);
          })};
}

// ---- rollback before the new server has run ----

NewSystem old_system(const Turn& turn) {
  return {upgrade_of(turn).old.system_id};
}

// A released agent may start the new server at any moment. So when in doubt, the members are held first, and then asked
// again whether the new server has run.
Rows undo() {
  const auto is_in_doubt = [](const Turn& turn) {
    return upgrade_of(turn).may_have_run && !upgrade_of(turn).never_ran;
  };
  const auto require_unused = [](Turn& turn) {
    if (upgrade_of(turn).has_run)
      return turn.refuse_way_back(
          "a rollback is no longer possible: the new version has run on the data in the meantime");
    upgrade_of(turn).never_ran = true;
  };
  const auto with_primary = [](const Turn& turn) { return has_primary(turn.operation); };
  return {Rows{hold_members(), ask_whether_new_server_has_run(), act("never-ran", require_unused)}.when(is_in_doubt),
          ask(step::kUndoUpgrade, kThePrimary, upgrade_order).then([](Turn& turn) {
            upgrade_of(turn).primary_runs = turn.result(step::kUndoUpgrade).runs;
          }),
          // Without the primary, an unreachable standby may be the only one that has all commits.
          ask(step::kUndoUpgrade, kTheStandbys, upgrade_order).sparing().when(with_primary),
          ask(step::kUndoUpgrade, kTheStandbys, upgrade_order).when(std::not_fn(with_primary)),
          keep_promoted_data(kTheStandbys).sparing()};
}

// A store that was reset no longer knows which members have all commits, so the primary then starts alone.
Rows start_old_primary() {
  constexpr Whom kWhoMayLead{"the primary, or all members if it is excluded", primary_or_all};
  return {start_old_primary_in_pause([](const Turn& turn) { return !upgrade_of(turn).primary_runs; }), allow_failover(),
          ask(step::kRelease, kTheStandbys).sparing().when([](const Turn& turn) {
            return !upgrade_of(turn).store_is_reset;
          }),
          release_to_lead(kWhoMayLead)};
}

// ---- rollback to the standby that was kept back ----

Rows hold_for_kept() {
  return {hold_members(), ask(step::kStop, kAllButKept),  // a base backup may have finished in the meantime
          ask(step::kRemoveOldData, kAllButKept, upgrade_order)};
}

Rows keep_newest_data() {
  return ask(step::kKeepUpgradedData, kTheNewest, upgrade_order).then([](Turn& turn) {
    for (const auto& [name, data] : turn.results(step::kKeepUpgradedData))
      turn.say(fmt::format("    {}: {}", name, data.kept_in));
  });
}

// The promotion would wait for a repository that rejects the old system identifier. If the repository is unreachable, a
// later phase tries again.
Rows start_kept_standby() {
  return {enrol_on(kTheKept).or_warn(), release_to_lead(kTheKept)};
}

void on_failure(Turn& turn, const std::string& failure) {
  if (turn.operation.goes_back() || upgrade_of(turn).has_served) return turn.stop(failure);
  go_back_for(turn, failure);
}

void conclude(Turn& turn) {
  const MajorUpgrade& upgrade = upgrade_of(turn);
  if (turn.operation.goes_back())
    return turn.say("The upgrade was rolled back: the cluster runs PostgreSQL " + upgrade.old.version + ".");
  turn.say("The cluster runs PostgreSQL " + upgrade.to + ".");
  warn_of(turn, upgrade.afterwards);
}

std::string command(const Operation& operation) {
  return "upgrade-major --to " + upgrade_in(operation).to;
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward, kBack = Way::kBack, kToKept = Way::kBackToKept;
  const auto was_reset = [](const Turn& turn) { return upgrade_of(turn).store_is_reset; };
  const auto may_have_enrolled = [](const Operation& operation) { return upgrade_in(operation).may_have_run; };
  return {
      {Way::kCheck, Phase::kCheck, "test the new version on every member", check()},

      {kOn, Phase::kPrepare, "initialize an empty cluster with the new version",
       ask(step::kPrepareUpgrade, kThePrimary, upgrade_order)},
      {kOn, Phase::kPause, "disable automatic failover", forbid_failover()},
      {kOn,
       Phase::kCheckpoint,
       "run a checkpoint",
       {ask(step::kCheckpoint, kThePrimary), ask(step::kCheckpoint, kTheStandbys)}},
      {kOn, Phase::kPauseClients, "pause PgBouncer's clients, if matriarch.pgbouncer is set", pause_clients()},
      {kOn, Phase::kStop, "stop all servers", stop()},
      {kOn, Phase::kHold, "hold all members, so that no server starts", hold_stopped_members()},
      {kOn, Phase::kUpgrade, "run pg_upgrade --link on {primary}, and verify that nothing else wrote to the data",
       upgrade_primary()},
      {kOn, Phase::kUpgradeStandbys, "copy the new catalogs to the standbys", upgrade_standbys()},
      {kOn, Phase::kExchange, "switch to the new data directory and binaries",
       ask(step::kExchangeData, kAllUpgraded, upgrade_order)},
      {kOn, Phase::kReset, "write the new system identifier to the store", reset()},
      {kOn, Phase::kStartPrimary, "start the primary; once it has run, its old data is unusable", start_new_primary()},
      {kOn, Phase::kStartStandbys, "start the standbys", start_standbys()},
      // An index that fails in this repair is retried with the other indexes.
      {kOn,
       Phase::kResumeClients,
       "resume client connections",
       {repair(step::kRebuildConstraints).or_warn(), resume_clients()}},
      {kOn,
       Phase::kArchive,
       "collect minimal statistics, and archive the old version's last WAL if there is a repository",
       {ask(step::kAnalyzeRoughly, kTheLeader, upgrade_order).or_warn(), enrol_on(kTheLeader).or_warn()}},
      {kOn, Phase::kEmpty, "reinitialize any standby that could not be upgraded in place",
       copy_standbys_that_need_it()},
      {kOn, Phase::kCopy, "wait for all standbys", release_to_follow(kStandbysButKept)},
      {kOn, Phase::kAnalyze, "collect statistics, and rebuild the indexes that the check listed",
       prepare_for_queries()},
      {kOn, Phase::kEnrol, "register the new system identifier in the repository, if any", enrol_on(kTheLeader)},
      {kOn, Phase::kExtensions, "update the extensions", update_extensions()},
      late_members(kOn),
      {kOn, Phase::kClean, "remove the old catalogs, after checking that every relation has its file", clean()},
      {kOn, Phase::kBackup, "take a backup, if backups are set up", take_first_backup().when(has_backups)},
      {kOn, Phase::kDecide, "keep {kept} available for a rollback", act("decide", let_operator_decide), keeps_back},
      {kOn, Phase::kEmptyKept, "reinitialize {kept}", copy_kept(), keeps_back},
      {kOn,
       Phase::kCopyKept,
       "wait for it to stream",
       {ask(step::kRelease, kTheKept), await_streaming(kEverybody), ask(step::kRemoveOldData, kTheKept, upgrade_order)},
       keeps_back},

      {Way::kTurning, Phase::kCheck, "check whether the new server has run", look_back()},

      {kBack, Phase::kUndo, "switch back to the old data directory and binaries", undo()},
      {kBack, Phase::kResume, "write the old system identifier to the store", reset_store(old_system).when(was_reset)},
      {kBack, Phase::kStartPrimary, "start the primary", start_old_primary()},
      {kBack, Phase::kStartStandbys, "start the standbys", release_to_follow(kTheStandbys)},
      {kBack, Phase::kResumeClients, "resume client connections", resume_clients()},
      {kBack, Phase::kEnrol, "register the old system identifier in the repository, if any", enrol_on(kTheLeader),
       may_have_enrolled},
      prepare_late_members(kBack, ask(step::kUndoUpgrade, kTheLate, upgrade_order)),
      late_members(kBack),

      {kToKept, Phase::kPause, "disable automatic failover", forbid_failover()},
      {kToKept, Phase::kStop, "stop all servers", {ask(step::kStop, kTheNewest), ask(step::kStop, kAllButKept)}},
      {kToKept, Phase::kHold, "hold all members, so that no server starts", hold_for_kept()},
      {kToKept, Phase::kKeep, "move the newest data aside", keep_newest_data()},
      {kToKept, Phase::kReset, "write the old system identifier to the store", {reset_store(old_system), end_pause()}},
      {kToKept, Phase::kStartPrimary, "start {kept} as the primary", {start_kept_standby(), resume_clients()}},
      {kToKept, Phase::kEmpty, "reinitialize the other members", copy_anew(kAllButKept)},
      {kToKept,
       Phase::kCopy,
       "wait for them to stream",
       {ask(step::kRelease, kAllButKept), await_streaming(kAllButKept)}},
      {kToKept,
       Phase::kBackup,
       "take a backup, if backups are set up",
       {enrol_on(kTheLeader), take_first_backup().when(has_backups)}},
  };
}

}  // namespace
}  // namespace upgrade

StateMachine upgrade_machine() {
  return {upgrade::stages(), upgrade::on_failure, upgrade::conclude, upgrade::command, upgrade::has_way_back};
}

}  // namespace matriarch::operations
