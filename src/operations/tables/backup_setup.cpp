// `backup setup`: a repository for a running cluster, or another one.
#include "model/json_fields.hpp"
#include "model/neighbours.hpp"
#include "operations/tables/repository.hpp"
#include "setup/backup_repository.hpp"

namespace matriarch::operations {
namespace backup_setup {
namespace {

using model::object_at;
using model::text_at;

bool sets_up(const Operation& operation) {
  return std::get<BackupRun>(operation.kind).purpose == BackupPurpose::kSetUp;
}

// Else the members have a configuration already.
bool names_repository(const Operation& operation) {
  return sets_up(operation) && !std::get<BackupRun>(operation.kind).place.empty();
}

json::object configuration_with_backups(const Turn& turn, const json::object& schedule = {}) {
  const std::string& stanza = backup_of(turn).stanza;
  const json::object before = turn.cluster().config.value_or(model::ConfigKey()).document;
  json::object wanted = setup::with_backups(before, stanza, schedule);
  wanted.at("matriarch").at("backup").as_object().erase("drill_of");
  const std::string command =
      text_at(model::object_at(model::object_at(wanted, "postgresql"), "parameters"), "archive_command");
  if (command.find("pgbackrest") == std::string::npos || command.find(stanza) == std::string::npos)
    throw Failed(
        "archive_command serves another archive or stanza: take it and restore_command out with `edit-config`, or name "
        "that --stanza");
  Words reasons;
  const auto limits = settings::limits_of(turn.reports.store, model::neighbours_in(turn.cluster()));
  for (const auto& complaint : settings::refuse_change(before, wanted, limits, turn.reports.lock_commands))
    reasons.push_back(settings::to_sentence(complaint));
  if (!reasons.empty()) throw Failed(fmt::format("{}", fmt::join(reasons, "\n")));
  return wanted;
}

Rows check() {
  return {act("members", note_running_members),
          act("configuration", [](Turn& turn) { configuration_with_backups(turn); }),
          ask(step::kDescribePrimary, kThePrimary).then([](Turn& turn) {
            BackupRun& backup = backup_of(turn);
            const PrimaryFacts primary = turn.result(step::kDescribePrimary);
            backup.aim.system_id = primary.system_id;
            backup.needs_restart = primary.archive_mode != "on";
            backup.is_first = turn.dynamic().backup.stanza.empty();
          })};
}

void tell_changes(const Turn& turn, const Options& former, const Options& options) {
  const std::string before = text_at(former, "repo1-cipher-pass"), after = text_at(options, "repo1-cipher-pass");
  Words dropped;
  for (const auto& entry : former) {
    if (!options.contains(entry.key())) dropped.emplace_back(entry.key());
  }
  if (!dropped.empty()) turn.say(fmt::format("These options are not set any more: {}", fmt::join(dropped, ", ")));
  if (before.empty() || (before == after && backup_of(turn).is_first)) return;
  turn.say(before == after
               ? "The repository is encrypted with the same passphrase as before."
               : fmt::format("The repository {}. The former passphrase stays in a comment of pgBackRest's file.",
                             after.empty() ? "is not encrypted any more" : "gets another passphrase"));
}

Rows make_options() {
  constexpr Whom kWhoHasNewestFile{"who has the newest file", [](const Turn& turn) {
                                     return std::optional(present(turn, {backup_of(turn).newest_file}));
                                   }};
  return {compare_tool_files(), ask(step::kTellRepository, kWhoHasNewestFile).then([](Turn& turn) {
            Unwritten& own = turn.operation.unwritten;
            const Options former = turn.result(step::kTellRepository);
            const auto options =
                setup::repository_options({backup_of(turn).place, own.repository_options}, own.environment, former);
            if (!options) throw Failed(options.error());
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
  const json::object configuration = turn.cluster().config.value_or(model::ConfigKey()).document;
  if (backup_of(turn).has_backups &&
      model::object_at(model::object_at(configuration, "matriarch"), "backup").contains("drill_of"))
    throw Failed("this cluster is a drill, and that repository has the real one: choose another place or --stanza");
}

// Nothing but the repository has changed until every member has passed.
Rows prepare_repository() {
  const auto is_named = [](const Turn& turn) { return names_repository(turn.operation); };
  const auto advise = [](Turn&, const std::string& failure) {
    throw Failed(failure + "\nAll members must reach the same repository: a path has to be a shared mount");
  };
  const auto revision = [](const Turn& turn) {
    return Texts{{"revision", std::to_string(backup_of(turn).revision + 1)}};
  };
  return {act("members", note_running_members),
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
          order("rolling-restart", "another operation",
                [](const Turn&) { return Delegate{std::make_shared<Operation>(RollingRestart())}; })};
}

// A default must not end what somebody has decided to keep.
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
  return Rows{note_backups("note-setup",
                           [](const Turn& turn) {
                             return Texts{{"set_up_at", turn.now_in_seconds()}};
                           }),
              order("schedule", "the store", write_schedule).then([](Turn& turn) {
                if (!backup_of(turn).has_retention && turn.dynamic().backup.keep == 0)
                  turn.say("No backup expires until you set matriarch.backup.keep.");
              })}
      .when(lacks_schedule);
}

}  // namespace
}  // namespace backup_setup

std::vector<Stage> setup_stages() {
  using namespace backup_setup;
  const auto needs_restart = [](const Operation& operation) {
    return std::get<BackupRun>(operation.kind).needs_restart;
  };
  return {
      {Way::kCheck, Phase::kCheck, "see that the cluster can archive there", check(), sets_up},
      {Way::kForward, Phase::kPrepare, "try the repository on every member, and write pgBackRest's file",
       prepare_repository(), sets_up, true, names_repository},
      {Way::kForward, Phase::kConfigure, "turn archiving on",
       order("configure", "the store", [](const Turn& turn) { return WriteConfig{configuration_with_backups(turn)}; }),
       sets_up},
      {Way::kForward, Phase::kRoll, "restart every member for that", restart_for_archiving(), needs_restart}};
}

Stage schedule_stage() {
  return {Way::kForward, Phase::kSchedule, "begin a schedule", backup_setup::begin_schedule(),
          backup_setup::names_repository};
}

}  // namespace matriarch::operations
