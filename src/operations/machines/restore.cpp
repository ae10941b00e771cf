// Point-in-time recovery, to a temporary instance or in place.

#include "model/shell_word.hpp"
#include "operations/machines/downtime.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/recovering.hpp"

namespace matriarch::operations {
namespace restore {
namespace {

Restore& restore_of(const Turn& turn) {
  return turn.as<Restore>();
}

bool is_beside(const Turn& turn) {
  return !restore_of(turn).aim.directory.empty();
}

void tell_where_to_look(const Turn& turn) {
  const Restore& restore = restore_of(turn);
  const std::string& commit = restore.reached.last_commit;
  turn.say(
      fmt::format("Recovery has reached the target, and the server is read-only{}. To inspect the data, run on {} as "
                  "PostgreSQL's operating system user:\n  {}",
                  commit.empty() ? "" : "; the last commit was at " + commit,
                  is_beside(turn) ? restore.member : turn.operation.primary, restore.reached.psql));
}

// ---- the check ----

void choose_host(Turn& turn) {
  Operation& operation = turn.operation;
  Restore& restore = restore_of(turn);
  note_present_members(turn);
  if (!is_beside(turn) && !operation.primary.empty()) restore.member = operation.primary;
  require_member(turn, restore.member);
  if (is_beside(turn)) return;
  restore.aim.without_primary = operation.without_primary = operation.primary.empty();
  restore.aim.primary = operation.primary = restore.member;
  restore.aim.began = operation.began;
}

void tell_losses(Turn& turn) {
  Restore& restore = restore_of(turn);
  Words kept, emptied;
  for (const auto& [name, data] : turn.results(step::kCheckRestore)) {
    if (!data.kept_in.empty()) kept.push_back(fmt::format("{} on {}", data.kept_in, name));
    if (data.has_lost_files) emptied.push_back(name);
  }
  restore.kept_in = joined(kept, "; ");
  turn.say(
      fmt::format("Every database of {} will be restored to {}.\n{}\nYou will lose: all later commits, including "
                  "changes to roles and passwords; the rows of unlogged tables; and the replication slots, so "
                  "subscribers and standby clusters must be reinitialized. The cluster's own subscriptions will be "
                  "disabled.\nThe configuration, pg_hba.conf and your other files are not changed. The current data "
                  "will be kept in {}.\nTo restore only one table, use --table instead.",
                  turn.reports.cluster_name, target_text(restore.aim), restore.aim.plan.value_or(WrittenPlan()).says,
                  restore.kept_in));
  if (!emptied.empty())
    turn.warn(
        fmt::format("on {}, the data directory has lost its configuration files, and will get those of the member that "
                    "was backed up. Settings that prevent a server from starting are omitted, and listed there in "
                    "configuration-of-backup/left-out. If pg_wal was a symbolic link, WAL will now be written in the "
                    "data directory, and the old location is not changed.",
                    fmt::join(emptied, ", ")));
}

// A restore to a temporary instance does not touch the cluster, so it runs within the check, and ends the operation.
Rows restore_beside() {
  const auto announce = [](Turn& turn) {
    const Restore& restore = restore_of(turn);
    turn.say(fmt::format("Restoring {} into {} on {}. Unlogged tables will be empty there.\n{}",
                         target_text(restore.aim), restore.aim.directory, restore.member,
                         restore.aim.plan.value_or(WrittenPlan()).says));
    if (turn.operation.is_dry_run) turn.end();
  };
  return {act("announce", announce), ask(step::kRestoreBeside, kTheChosenMember, aim_of).then([](Turn& turn) {
            const Reached& reached = restore_of(turn).reached = turn.result(step::kRestoreBeside);
            tell_where_to_look(turn);
            if (!reached.elsewhere.empty())
              turn.say("Recovery recreated a dropped tablespace at its original location: " + reached.elsewhere);
            turn.say(
                fmt::format("When you are done, stop the temporary instance and remove its files:\n  {{matriarch}} "
                            "restore --beside {} --member {} --remove",
                            model::quoted_shell_word(restore_of(turn).aim.directory),
                            model::quoted_shell_word(restore_of(turn).member)));
            turn.end();
          })};
}

Rows remove_beside() {
  const auto announce = [](Turn& turn) {
    turn.say(fmt::format("Stopping the temporary instance in {} on {}, and removing its files.",
                         restore_of(turn).aim.directory, restore_of(turn).member));
    if (turn.operation.is_dry_run) turn.end();
  };
  return Rows{act("announce-removal", announce),
              ask(step::kRemoveBeside, kTheChosenMember, aim_of).then([](Turn& turn) {
                const std::string left = turn.result(step::kRemoveBeside).kept_in;
                turn.say(left.empty() ? "The directory was removed." : "The directory itself was not removed: " + left);
                turn.end();
              })}
      .when([](const Turn& turn) { return restore_of(turn).removes; });
}

Rows check() {
  return {await_slot_copies().when(std::not_fn(is_beside)),
          act("choose-host", choose_host),
          remove_beside(),
          require_everybody().when(std::not_fn(is_beside)),
          find_recovery_plan(),
          restore_beside().when(is_beside),
          try_servers(kEverybody),
          ask(step::kCheckRestore, kEverybody, aim_of).then(tell_losses)};
}

// ---- forward ----

Rows stop() {
  return stop_servers(
      ask(step::kStop, kThePrimary, stop_order).then([](Turn& turn) { note_stop(turn, turn.result(step::kStop)); }));
}

Rows restore_primary() {
  return {act("moves-data", [](Turn& turn) { restore_of(turn).has_moved_data = true; }),
          ask(step::kRestorePrimary, kThePrimary, aim_of).then([](Turn& turn) {
            restore_of(turn).reached = turn.result(step::kRestorePrimary);
          })};
}

void let_operator_look(Turn& turn) {
  if (turn.operation.finishes) return;
  tell_where_to_look(turn);
  turn.say("The cluster is down until you decide:\n  {matriarch} restore --finish\n  {matriarch} restore --rollback");
  turn.say(
      "If an open transaction was dropping or altering a table at the target, that table stays locked until then.");
  turn.await_decision("waiting for `restore --finish` or `restore --rollback`");
}

Rows end_recovery() {
  return {act("no-way-back", [](Turn& turn) { restore_of(turn).may_be_promoted = true; }),
          ask(step::kEndRecovery, kThePrimary, aim_of).then([](Turn& turn) {
            const NewTimeline ended = turn.result(step::kEndRecovery);
            restore_of(turn).warnings = ended.warnings;
            restore_of(turn).aim.new_timeline = ended.timeline;
          })};
}

NewSystem same_system(const Turn& turn) {
  return {restore_of(turn).aim.system_id};
}

Aim aim_of_standbys(const Turn& turn) {
  Aim aim = aim_of(turn);
  aim.backup = restore_of(turn).reached.backup;
  return aim;
}

// The warnings come at the end, where the operator reads them.
void tell_warnings(Turn& turn) {
  for (const std::string& warning : restore_of(turn).warnings) turn.warn(warning + ".");
}

// ---- rollback ----

bool has_way_back(const Operation& operation) {
  return !std::get<Restore>(operation.kind).may_be_promoted;
}

void look_back(Turn& turn) {
  if (!has_way_back(turn.operation))
    throw Failure(
        "a rollback is no longer possible, because the new timeline has started. Complete the restore with `restore "
        "--finish`. The previous data is in " +
        restore_of(turn).kept_in);
  if (!turn.operation.trouble.cause.empty()) turn.say("The step failed. Rolling back:");
  turn.end_steps();
}

// The first row waits for a stop that may still be in progress, since a member runs one step at a time.
Rows start_old_primary() {
  return {ask(step::kAnswer, kThePrimary), start_old_primary_in_pause([](const Turn&) { return true; })};
}

// The standbys have not been touched, and the store still has the members' WAL positions.
Rows start_all() {
  constexpr Whom kPrimaryOrAll{"the primary, or all members if it is excluded", primary_or_all};
  const auto had_primary = [](const Turn& turn) { return !turn.operation.without_primary; };
  return {
      ask(step::kRelease, kTheStandbys).sparing(), release_to_lead(kPrimaryOrAll).when(had_primary),
      ask(step::kRelease, kThePrimary).when(std::not_fn(had_primary)),
      ask(step::kRemoveDiscarded, kThePrimary).or_warn("could not remove the restored files, which `doctor` lists: "),
      await_streaming(kTheStandbys).when(had_primary)};
}

void on_failure(Turn& turn, const std::string& failure) {
  if (turn.operation.goes_back() || !has_way_back(turn.operation)) return turn.stop(failure);
  // No automatic rollback here: it would discard the fetched files in favour of data that was not usable either.
  if (turn.operation.without_primary && restore_of(turn).has_moved_data)
    return turn.stop(
        failure +
        "\nThe files fetched so far are kept. To try another target or backup, first run `restore --rollback`");
  go_back_for(turn, failure);
}

void conclude(Turn& turn) {
  turn.say(turn.operation.goes_back()
               ? "The restore was rolled back."
               : "The cluster has been restored. The previous data is kept until you remove it: " +
                     restore_of(turn).kept_in);
}

std::string command(const Operation& operation) {
  const RecoveryTarget& target = std::get<Restore>(operation.kind).aim;
  std::string words = target.kind.empty() ? "restore --to-end"
                                          : (target.kind == "name" ? "restore --to-name " : "restore --to ") +
                                                model::quoted_shell_word(target.value);
  if (target.on_timeline != 0) words += fmt::format(" --timeline {}", target.on_timeline);
  return target.of_backup.empty() ? words : words + " --backup " + model::quoted_shell_word(target.of_backup);
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward, kBack = Way::kBack;
  const auto has_moved_data = [](const Operation& operation) {
    return std::get<Restore>(operation.kind).has_moved_data;
  };
  const auto had_primary = [](const Operation& operation) {
    return has_primary(operation) && !operation.without_primary;
  };
  return {
      {Way::kCheck, Phase::kCheck, "find the backup and the WAL, and check that every member can restore them",
       check()},

      {kOn, Phase::kPause, "disable automatic failover", forbid_failover()},
      {kOn, Phase::kStop, "stop all servers", stop()},
      {kOn, Phase::kHold, "hold all members, so that no server starts", hold_stopped_members()},
      {kOn, Phase::kRestore, "move the data of {primary} aside, and restore the backup there", restore_primary()},
      {kOn, Phase::kLook, "pause at the recovery target", act("decide", let_operator_look)},
      {kOn, Phase::kArchiver, "verify that recovery is at the target", ask(step::kMeasureEnd, kThePrimary, aim_of)},
      {kOn, Phase::kEndRecovery, "start a new timeline; a rollback is no longer possible after this", end_recovery()},
      {kOn, Phase::kReset, "remove the old WAL positions from the store", {reset_store(same_system), end_pause()}},
      {kOn, Phase::kStartPrimary, "start {primary} as the primary", release_to_lead(kThePrimary)},
      {kOn,
       Phase::kRestoreStandbys,
       "restore the standbys",
       {keep_promoted_data(kTheStandbys).sparing(),
        ask(step::kRestoreStandby, kTheStandbys, aim_of_standbys).sparing()}},
      {kOn,
       Phase::kStartStandbys,
       "start the standbys",
       {ask(step::kRelease, kTheStandbys), await_streaming(kTheStandbys)}},
      {kOn, Phase::kArchiveKept, "archive the last WAL of the previous data",
       ask(step::kArchiveKeptWal, kThePrimary, aim_of)
           .or_warn("the last WAL before the restore is only in the kept data, not in the archive: ")},
      {kOn, Phase::kBackup, "take a backup", {take_first_backup(), act("warn", tell_warnings)}},
      prepare_late_members(kOn, {keep_promoted_data(kTheLate), ask(step::kRestoreStandby, kTheLate, aim_of_standbys)}),
      late_members(kOn),

      {Way::kTurning, Phase::kCheck, "check that the new timeline has not started", act("look-back", look_back)},

      {kBack,
       Phase::kUndo,
       "put the previous data back",
       {ask(step::kUndoRestore, kThePrimary, aim_of), keep_promoted_data(kTheStandbys).sparing()},
       has_moved_data},
      {kBack, Phase::kStartPrimary, "start the primary", start_old_primary(), had_primary},
      {kBack, Phase::kResume, "enable automatic failover", allow_failover()},
      {kBack, Phase::kStart, "start all members", start_all()},
      late_members(kBack),
  };
}

}  // namespace
}  // namespace restore

void require_host_of_restore(const model::Cluster& cluster, const std::string& member) {
  if (const model::Member* primary = serving_primary(cluster); primary != nullptr && primary->name.text != member)
    throw Failure("--member: a cluster that has a primary must be restored on the primary, which is " +
                  primary->name.text);
}

StateMachine restore_machine() {
  return {restore::stages(), restore::on_failure, restore::conclude, restore::command, restore::has_way_back};
}

}  // namespace matriarch::operations
