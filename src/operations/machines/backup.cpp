// Backups: setup, taking one, listing them, and a restore test of the latest. BackupRun::purpose decides which phases
// apply. Each phase records its outcome in the store, for `status`.
#include "checks/backups.hpp"
#include "checks/words.hpp"
#include "model/json_fields.hpp"
#include "model/neighbours.hpp"
#include "model/secrets.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/repository.hpp"

namespace matriarch::operations {
namespace backup {
namespace {

using model::object_at;
using model::text_at;

bool is_for(const Operation& operation, BackupPurpose purpose) {
  return std::get<BackupRun>(operation.kind).purpose == purpose;
}

bool may_take(const Turn& turn) {
  return !is_for(turn.operation, BackupPurpose::kList) && !is_for(turn.operation, BackupPurpose::kVerify) &&
         !is_for(turn.operation, BackupPurpose::kExpire);
}

bool takes(const Operation& operation) {
  const auto& backup = std::get<BackupRun>(operation.kind);
  return backup.takes || backup.purpose == BackupPurpose::kTake;
}

// The members that can take the load of a backup, best first: asynchronous standbys, synchronous standbys, the primary.
// Members on which a backup has found corruption come last. Standbys that are not streaming are excluded.
Words members_by_leisure(const Turn& turn) {
  const model::Cluster& cluster = turn.cluster();
  const std::string& primary = turn.operation.primary;
  Words names;
  for (const auto& [name, member] : cluster.members) {
    if (name.text == primary || (turn.operation.members.contains(name.text) && member.replication_state == "streaming"))
      names.push_back(name.text);
  }
  std::ranges::stable_sort(names, {}, [&](const std::string& name) {
    return std::tuple(!checks::damage_found_on(cluster, name).empty(), name == primary,
                      cluster.sync.is_voter(model::MemberName(name)));
  });
  return names;
}

// ---- `backup setup`: add or replace a running cluster's repository ----

bool sets_up(const Operation& operation) {
  return is_for(operation, BackupPurpose::kSetUp);
}

// Whether `backup setup` was given a repository. If not, the members already have a pgBackRest configuration.
bool names_repository(const Operation& operation) {
  return sets_up(operation) && !std::get<BackupRun>(operation.kind).place.empty();
}

json::object configuration_with_backups(const Turn& turn, const json::object& schedule = {}) {
  const std::string& stanza = backup_of(turn).stanza;
  const json::object before = turn.configuration();
  json::object wanted = node_files::with_backups(before, stanza, schedule);
  wanted.at("matriarch").at("backup").as_object().erase("drill_of");
  const std::string command = text_at(object_at(object_at(wanted, "postgresql"), "parameters"), "archive_command");
  if (!mentions(command, "pgbackrest") || !mentions(command, stanza))
    throw Failure(
        "archive_command is set up for another archive or stanza. Remove it and restore_command with `edit-config`, or "
        "name that stanza with --stanza");
  Words reasons;
  const auto limits = settings::limits_of(turn.reports.store, model::neighbours_in(turn.cluster()));
  for (const auto& complaint : settings::refuse_change(before, wanted, limits, turn.reports.lock_commands))
    reasons.push_back(settings::to_sentence(complaint));
  refuse_for(reasons);
  return wanted;
}

// pgBackRest cannot take a backup without a primary. A standby cluster gets the rest of the setup, so that after a
// promotion it archives from its first commit and needs no restart.
bool only_prepares(const Turn& turn) {
  return sets_up(turn.operation) && model::modes_of(turn.cluster()).standby_cluster;
}

void note_members_for_setup(Turn& turn) {
  if (!only_prepares(turn)) return note_running_members(turn);
  const model::Member* leader = serving_leader(turn.cluster());
  if (leader == nullptr) throw Failure("the standby leader must be running: see `status`");
  note_present_members(turn);
  turn.operation.primary = leader->name.text;
}

Rows check() {
  const auto describe_site = [](Turn& turn) {
    BackupRun& backup = backup_of(turn);
    backup.aim.system_id = turn.cluster().initialize.value_or("");
    backup.needs_restart = backup.is_first;
  };
  const auto take_facts = [](Turn& turn) {
    const PrimaryFacts primary = turn.result(step::kDescribePrimary);
    backup_of(turn).aim.system_id = primary.system_id;
    backup_of(turn).needs_restart = primary.archive_mode != "on";
  };
  return {act("members", note_members_for_setup),
          act("configuration",
              [](Turn& turn) {
                configuration_with_backups(turn);
                backup_of(turn).is_first = turn.dynamic().backup.stanza.empty();
              }),
          ask(step::kDescribePrimary, kThePrimary).then(take_facts).when(std::not_fn(only_prepares)),
          act("standby-cluster", describe_site).when(only_prepares)};
}

void tell_changes(const Turn& turn, const Options& former, const Options& options) {
  const std::string before = text_at(former, "repo1-cipher-pass"), after = text_at(options, "repo1-cipher-pass");
  Words dropped;
  for (const auto& entry : former) {
    if (!options.contains(entry.key())) dropped.emplace_back(entry.key());
  }
  if (!dropped.empty()) turn.say(fmt::format("These options are no longer set: {}", fmt::join(dropped, ", ")));
  if (before.empty() || (before == after && backup_of(turn).is_first)) return;
  turn.say(
      before == after
          ? "The repository is encrypted with the same passphrase as before."
          : fmt::format(
                "The repository {}. The previous passphrase is kept in a comment in pgBackRest's configuration file.",
                after.empty() ? "is no longer encrypted" : "gets a new passphrase"));
}

Rows make_options() {
  constexpr Whom kWhoHasNewestFile{"a member with the newest pgBackRest configuration",
                                   [](const Turn& turn) { return present(turn, {backup_of(turn).newest_file}); }};
  const auto guard_former = [](Turn& turn) {
    if (turn.operation.unwritten.file_has_secrets) keep_keys_off_the_network(turn, {backup_of(turn).newest_file});
  };
  return {compare_tool_files(), act("private-api", guard_former),
          ask(step::kTellRepository, kWhoHasNewestFile).then([](Turn& turn) {
            Unwritten& own = turn.operation.unwritten;
            const Options former = turn.result(step::kTellRepository);
            const auto options = node_files::repository_options({backup_of(turn).place, own.repository_options},
                                                                own.environment, former);
            if (!options) throw Failure(options.error());
            if (model::has_secrets(*options)) keep_keys_off_the_network(turn, present(turn, turn.operation.all()));
            own.options = *options;
            backup_of(turn).has_retention = options->contains("repo1-retention-full");
            backup_of(turn).has_new_file = former != *options || !backup_of(turn).lacking.empty();
            tell_changes(turn, former, *options);
          })};
}

ToolOrder new_file(const Turn& turn) {
  const BackupRun& backup = backup_of(turn);
  return {backup.stanza,
          names_repository(turn.operation) ? std::optional(turn.operation.unwritten.options) : std::nullopt,
          backup.revision + 1, turn.operation.primary, backup.aim.system_id};
}

void refuse_drill_in_real_repository(Turn& turn) {
  if (backup_of(turn).has_backups &&
      object_at(object_at(turn.configuration(), "matriarch"), "backup").contains("drill_of"))
    throw Failure(
        "this is a test cluster created with --drill, and that repository holds the original cluster's backups. Choose "
        "another repository or --stanza");
}

// Only the repository is changed until every member has passed the test.
Rows prepare_repository() {
  const auto is_named = [](const Turn& turn) { return names_repository(turn.operation); };
  const auto advise = [](Turn&, const std::string& failure) {
    throw Failure(failure +
                  "\nAll members must be able to reach the same repository, so a path must be a shared mount");
  };
  const auto revision = [](const Turn& turn) {
    return Texts{{"revision", std::to_string(backup_of(turn).revision + 1)}};
  };
  // Stored so that members that join later can get the configuration file without the operator.
  const auto allowance = [](const Turn&) { return Texts{{"plain_http", "allowed"}}; };
  const auto is_allowed = [](const Turn& turn) { return backup_of(turn).allow_plain_http; };
  return {act("members", note_members_for_setup),
          note_backups("note-plain-http", allowance).when(is_allowed),
          ask(step::kDescribeBackupTool, kThePrimary, [](const Turn&) { return ToolQuestion{true}; }),
          make_options().when(is_named),
          act("announce", [](Turn& turn) { turn.say("preparing the repository"); }),
          share_repository().when(std::not_fn(is_named)),
          ask(step::kTryRepository, kThePrimary, new_file).then([](Turn& turn) {
            backup_of(turn).has_backups = turn.result(step::kTryRepository).backups > 0;
          }),
          ask(step::kTryRepository, kTheStandbys, new_file).otherwise(advise),
          act("no-drill", refuse_drill_in_real_repository),
          Rows{ask(step::kConfigureBackupTool, kEverybody, new_file), note_backups("note-revision", revision)}.when(
              is_named)};
}

Rows restart_for_archiving() {
  const auto all_want_it = [](const Turn& turn) {
    return std::ranges::all_of(turn.cluster().members,
                               [](const auto& one) { return one.second.data.contains("pending_restart"); });
  };
  return {await("await-pending-restart", all_want_it, std::chrono::seconds(15)),
          order("rolling-restart", "a nested operation",
                [](const Turn&) { return Delegate{std::make_shared<Operation>(RollingRestart())}; })};
}

// The default retention applies only to a new repository: it must not expire backups that the user has chosen to keep.
Order write_schedule(const Turn& turn) {
  const BackupRun& backup = backup_of(turn);
  json::object schedule{{"every", "1d"}, {"full_every", "7d"}, {"verify_every", "7d"}};
  if (backup.is_first && !backup.has_backups && !backup.has_retention) schedule["keep"] = 2;
  return WriteConfig{configuration_with_backups(turn, schedule)};
}

Rows begin_schedule() {
  const auto lacks_schedule = [](const Turn& turn) {
    return backup_of(turn).is_first || turn.dynamic().backup.every.count() == 0;
  };
  return Rows{note_backups("note-setup", [](const Turn& turn) { return Texts{{"set_up_at", turn.now_in_seconds()}}; }),
              order("schedule", "the store", write_schedule).then([](Turn& turn) {
                if (!backup_of(turn).has_retention && turn.dynamic().backup.keep == 0)
                  turn.say("No backup expires until you set matriarch.backup.keep.");
              })}
      .when(lacks_schedule);
}

// ---- whether to take a backup, and from which member ----

void choose_type(Turn& turn) {
  BackupRun& backup = backup_of(turn);
  const Texts found = summary_of(turn.operation.unwritten.survey);
  const model::BackupSettings settings = turn.dynamic().backup;
  const checks::BackupLedger ledger = checks::backups_of(turn.cluster());
  note_running_members(turn);
  backup.takes = backup.purpose == BackupPurpose::kTakeIfDue ? checks::backup_is_due(ledger, settings, turn.reports.now)
                 : backup.purpose == BackupPurpose::kSetUp   ? found.at("last_at").empty() || !found.at("gap").empty()
                                                             : true;
  // Differential and incremental backups build on the newest full backup, so that one must be usable.
  if (found.at("last_full_at").empty() || backup.purpose == BackupPurpose::kSetUp) backup.type = "full";
  if (backup.type == "incr" && !found.at("flaw").empty()) backup.type = "diff";
  if (backup.type.empty())
    backup.type = checks::type_of_next_backup({.last_full_at = found.at("last_full_at")}, settings, turn.reports.now);
  if (!backup.member.empty()) require_member(turn, backup.member);
}

void choose_sources(Turn& turn) {
  BackupRun& backup = backup_of(turn);
  const std::string& primary = turn.operation.primary;
  const bool is_ours = turn.result(step::kDescribeBackupTool).is_ours;
  if (!is_ours && !backup.member.empty() && backup.member != primary)
    throw Failure(
        "--member cannot be used with your own pgBackRest configuration, which determines the member that is backed "
        "up");
  backup.sources = !backup.member.empty() ? Words{backup.member} : is_ours ? members_by_leisure(turn) : Words{primary};
  if (backup.sources.empty()) throw Failure("the primary must be running: see `status`");
}

TakeOrder take_order(const Turn& turn) {
  // Nothing expires while another operation is in progress: standbys may still need the backup that a restore has used,
  // and the operator may want another target.
  TakeOrder order{.type = backup_of(turn).type,
                  .expires = !turn.cluster().operation.document.contains("members"),
                  .lent = backup_of(turn).lent};
  for (const auto& entry : turn.cluster().members) order.members.push_back(entry.second.api_url);
  return order;
}

Rows survey() {
  const auto awaits_backup = [](const Turn&) { return ToolQuestion{true}; };
  const auto is_quiet_setup = [](const Turn& turn) { return sets_up(turn.operation) && !takes(turn.operation); };
  return {Rows{act("members", note_running_members), ask(step::kDescribeBackupTool, kThePrimary, awaits_backup)}.when(
              may_take),
          ask(step::kFlushArchive, kThePrimary).when([](const Turn& turn) { return sets_up(turn.operation); }),
          survey_repository(), act("choose-type", choose_type).when(may_take),
          ask(step::kDescribeBackupTool, kThePrimary).then(choose_sources).when([](const Turn& turn) {
            return takes(turn.operation);
          }),
          // Keeps another cluster from taking over the repository, even though these members have taken no backup yet.
          ask(step::kNoteMembers, kThePrimary, take_order)
              .when(is_quiet_setup)
              .or_warn("until the next backup, the repository does not record which members write to it: ")};
}

// ---- taking the backup ----

const std::string& source_of(const Turn& turn) {
  return backup_of(turn).sources.at(0);
}

bool is_from_standby(const Turn& turn) {
  return source_of(turn) != turn.operation.primary;
}

constexpr Whom kTheSource{"the standby that is backed up", [](const Turn& turn) { return Words{source_of(turn)}; }};

void announce(Turn& turn) {
  BackupRun& backup = backup_of(turn);
  if (!backup.mishap.empty())
    turn.say(fmt::format("{}\ntaking the backup from {} instead", std::exchange(backup.mishap, {}), source_of(turn)));
  backup.lent.clear();
  backup.taken = {};
  turn.operation.doing = fmt::format("taking a {} backup from {}", backup.type, source_of(turn));
  turn.say(turn.operation.doing);
}

void note_taken(Turn& turn) {
  backup_of(turn).taken = turn.result(step::kTakeBackup);
}

void note_mishap(Turn& turn, const std::string& failure) {
  backup_of(turn).mishap = fit_for_record(failure);
}

// Whether this backup changes what is known about corruption on the source. Only a full backup reads every page, and
// can clear the finding.
bool tells_of_damage(const Turn& turn) {
  return backup_of(turn).taken.has_damaged_pages || backup_of(turn).taken.type == "full";
}

Texts news_of_damage(const Turn& turn) {
  const Taken& taken = backup_of(turn).taken;
  return {{"damaged:" + source_of(turn), taken.has_damaged_pages ? taken.label : ""}};
}

void try_next_source(Turn& turn) {
  BackupRun& backup = backup_of(turn);
  const Taken& taken = backup.taken;
  const std::string source = source_of(turn);
  std::erase(backup.sources, source);
  if (!taken.unexpired.empty())
    return note_mishap(turn, fmt::format("backup {} succeeded, but older backups could not be expired: {}", taken.label,
                                         taken.unexpired));
  // What fails on one standby is likely to fail on all of them.
  if (!backup.mishap.empty())
    std::erase_if(backup.sources, [&](const std::string& name) { return name != turn.operation.primary; });
  if (taken.has_damaged_pages) {
    backup.mishap = fmt::format(
        "{0} has pages with invalid checksums, so backup {1} is not usable. To list them: pgbackrest info --stanza={2} "
        "--set={1}",
        source, taken.label, turn.dynamic().backup.stanza);
    backup.type = taken.type == "full" ? "full" : "diff";  // the next backup must not build on this one
  }
  if (!backup.mishap.empty() && !backup.sources.empty()) turn.repeat_phase();
}

Rows take() {
  const auto for_primary = [](const Turn& turn) { return Borrower{turn.operation.primary}; };
  return {
      act("announce", announce),
      ask(step::kTakeBackup, kThePrimary, take_order)
          .then(note_taken)
          .when(std::not_fn(is_from_standby))
          .otherwise(note_mishap),
      Rows{ask(step::kLendData, kTheSource, for_primary).then([](Turn& turn) {
             backup_of(turn).lent = turn.result(step::kLendData);
           }),
           ask(step::kTakeBackupFromStandby, kThePrimary, take_order).then(note_taken)}
          .when(is_from_standby)
          .otherwise(note_mishap),
      ask(step::kEndLending, kTheSource).when([](const Turn& turn) { return !backup_of(turn).lent.empty(); }).or_warn(),
      note_backups("note-damage", news_of_damage).when(tells_of_damage),
      act("next-source", try_next_source)};
}

void fail_by_mishap(Turn& turn) {
  if (!backup_of(turn).mishap.empty()) throw Failure(backup_of(turn).mishap);
}

Rows judge() {
  const auto news = [](const Turn& turn) {
    const std::string& failure = backup_of(turn).mishap;
    return Texts{{"failure", failure}, {"failed_at", failure.empty() ? "" : turn.now_in_seconds()}};
  };
  const auto keep_first_failure = [](Turn& turn, const std::string& failure) {
    if (backup_of(turn).mishap.empty()) note_mishap(turn, failure);
  };
  return {note_backups("note-outcome", news), survey_repository().otherwise(keep_first_failure),
          act("judge", [](Turn& turn) {
            fail_by_mishap(turn);
            const Texts found = summary_of(turn.operation.unwritten.survey);
            if (!found.at("gap").empty())
              throw Failure("the backup completed, but the WAL archive is missing " + found.at("gap"));
            turn.say("the backup completed at " + checks::with_plain_times(found.at("last_at")));
          })};
}

// ---- expiry ----

Rows expire() {
  const auto require_quiet = [](Turn& turn) {
    note_running_members(turn);
    if (turn.cluster().operation.document.contains("members"))
      throw Failure("an operation is in progress and may need these backups: see `operation`");
  };
  return {act("no-operation", require_quiet), ask(step::kExpireBackups, kThePrimary, [](const Turn& turn) {
            return ExpireOrder{backup_of(turn).oldest_kept};
          })};
}

// ---- the restore test ----

void choose_host(Turn& turn) {
  std::string& member = backup_of(turn).member;
  const Words by_leisure = members_by_leisure(turn);
  if (member.empty()) member = by_leisure.empty() ? turn.operation.all().front() : by_leisure.front();
  require_member(turn, member);
  turn.say(fmt::format("restoring the latest backup on {}, and replaying all later WAL", member));
}

// A restore test's plan ends where the archive ends, so a gap in the archive would go unnoticed.
void require_whole_archive(Turn& turn) {
  if (const std::string gap = summary_of(turn.operation.unwritten.survey).at("gap"); !gap.empty())
    throw Failure("the WAL archive is missing " + gap);
}

Rows verify() {
  const auto tell_success = [](Turn& turn) {
    turn.say(turn.result(step::kVerifyBackup).backup +
             " passed the restore test: recovery reached the end of the WAL archive, and every row was read");
  };
  const auto news = [](const Turn& turn) {
    return Texts{{"verify_failure", backup_of(turn).mishap}, {"verified_at", turn.now_in_seconds()}};
  };
  return {act("choose-host", choose_host), ask(step::kDescribeBackupTool, kTheChosenMember),
          Rows{find_recovery_plan(),
               act("tell-plan", [](Turn& turn) { turn.say(backup_of(turn).aim.plan.value_or(WrittenPlan()).says); }),
               survey_repository(), act("whole-archive", require_whole_archive),
               ask(step::kVerifyBackup, kTheChosenMember, aim_of).then(tell_success)}
              .otherwise(note_mishap),
          note_backups("note-trial", news), act("judge", fail_by_mishap)};
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward;
  const auto verifies = [](const Operation& operation) { return is_for(operation, BackupPurpose::kVerify); };
  const auto expires = [](const Operation& operation) { return is_for(operation, BackupPurpose::kExpire); };
  const auto needs_restart = [](const Operation& operation) {
    return std::get<BackupRun>(operation.kind).needs_restart;
  };
  const auto turn_archiving_on = [](const Turn& turn) { return WriteConfig{configuration_with_backups(turn)}; };
  return {{Way::kCheck, Phase::kCheck, "check that the cluster can archive to the repository", check(), sets_up},
          {kOn, Phase::kPrepare, "test the repository on every member, and write the pgBackRest configuration",
           prepare_repository(), sets_up, true, names_repository},
          {kOn, Phase::kConfigure, "enable WAL archiving", order("configure", "the store", turn_archiving_on), sets_up},
          {kOn, Phase::kRoll, "restart every member to enable archive_mode", restart_for_archiving(), needs_restart},
          {kOn, Phase::kClean, "remove the older backups and their WAL", expire(), expires},
          {kOn, Phase::kSurvey, "inspect the repository", survey().when(std::not_fn(only_prepares)), nullptr, true},
          {kOn, Phase::kBackup, "take the backup, from a standby where possible", take(), takes},
          {kOn, Phase::kJudge, "check that the WAL archive is complete since the backup", judge(), takes, true},
          {kOn, Phase::kSchedule, "set up the backup schedule", begin_schedule(), names_repository},
          {kOn, Phase::kVerify, "restore the latest backup, and read every row", verify(), verifies, true}};
}

void conclude(Turn& turn) {
  if (!sets_up(turn.operation)) return;
  if (only_prepares(turn))
    return turn.say(
        "Backups are prepared. This site starts archiving WAL and takes its first backup when it is promoted");
  turn.say(turn.dynamic().backup.every.count() > 0
               ? "Backups are set up. `show-config` shows the schedule, under matriarch.backup"
               : "Backups are set up. To schedule them, set matriarch.backup.every");
}

}  // namespace
}  // namespace backup

StateMachine backup_machine() {
  return {backup::stages(), [](Turn& turn, const std::string& failure) { turn.end(failure); }, backup::conclude,
          [](const Operation& operation) {
            return std::string(backup::sets_up(operation) ? "backup setup" : "backup now");
          }};
}

}  // namespace matriarch::operations
