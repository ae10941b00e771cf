#include "operations/machines/repository.hpp"

#include "checks/backups.hpp"
#include "model/quantity.hpp"

namespace matriarch::operations {
namespace repository {
namespace {

constexpr Whom kWhoHasNewestFile{"a member with the newest pgBackRest configuration",
                                 [](const Turn& turn) { return Words{backup_of(turn).newest_file}; }};
constexpr Whom kWhoLacksIt{"the members that lack it", [](const Turn& turn) { return backup_of(turn).lacking; }};
// Any member can read the repository. WAL missing at the end of the archive can be detected only with a primary.
constexpr Whom kOneMember{
    "the primary, or any member", [](const Turn& turn) {
      return Words{turn.operation.primary.empty() ? turn.operation.all().front() : turn.operation.primary};
    }};

void note_revisions(Turn& turn) {
  BackupRun& backup = backup_of(turn);
  const auto files = turn.results(step::kDescribeBackupTool);
  backup.revision = model::parse_integer(checks::backups_of(turn.cluster()).revision).value_or(0);
  backup.newest_file.clear();
  backup.lacking.clear();
  for (const auto& entry : files) backup.revision = std::max(backup.revision, entry.second.revision);
  for (const auto& [name, file] : files) {
    if (!file.has_stanza || (file.is_ours && file.revision < backup.revision)) backup.lacking.push_back(name);
    if (file.is_ours && file.revision == backup.revision &&
        (backup.newest_file.empty() || name == turn.operation.primary))
      backup.newest_file = name;
  }
  turn.operation.unwritten.file_has_secrets =
      !backup.newest_file.empty() && !files.at(backup.newest_file).is_without_secrets;
}

void require_newest_file(Turn& turn) {
  const BackupRun& backup = backup_of(turn);
  if (backup.newest_file.empty())
    throw Failure(
        fmt::format("pgBackRest has {} on {}: write its configuration file there, or run `backup setup --repo`",
                    backup.revision > 0 ? "a missing or outdated configuration" : "no configuration",
                    fmt::join(backup.lacking, ", ")));
  Words both_ends = backup.lacking;
  both_ends.push_back(backup.newest_file);
  if (turn.operation.unwritten.file_has_secrets) keep_keys_off_the_network(turn, both_ends);
}

void begin_survey(Turn& turn) {
  BackupRun& backup = backup_of(turn);
  if (turn.dynamic().backup.stanza.empty())
    throw Failure("backups are not set up for this cluster: see {matriarch} backup setup --help");
  note_present_members(turn);
  backup.looked_at = turn.now_in_seconds();
  backup.occasion = checks::occasion_for_survey(turn.cluster());
  backup.doubt = backup.unread = "";
}

Rows read_repository() {
  return {describe_cluster([](const Turn& turn) -> PrimaryFacts& { return turn.operation.unwritten.primary; }),
          ask(step::kSurveyRepository, kOneMember, [](const Turn& turn) {
            return turn.operation.unwritten.primary;
          }).then([](Turn& turn) {
            const Survey& survey = turn.operation.unwritten.survey = turn.result(step::kSurveyRepository);
            if (!survey.successor.empty()) backup_of(turn).doubt = fit_for_record(survey.successor);
            if (backup_of(turn).doubt.empty() && !survey.idle_repositories.empty())
              backup_of(turn).doubt = fmt::format(
                  "repository {} has no backup: Matriarch backs up only to the first repository, so schedule "
                  "`pgbackrest --repo=N backup` for the others",
                  fmt::join(survey.idle_repositories, ", "));
          })};
}

Texts news_of_survey(const Turn& turn) {
  const BackupRun& backup = backup_of(turn);
  const Survey& survey = turn.operation.unwritten.survey;
  Texts news = backup.unread.empty() ? summary_of(survey) : Texts();
  if (backup.unread.empty()) news["foreign"] = joined(survey.foreign_timelines, ", ");
  if (backup.unread.empty()) news["full"] = survey.is_full ? "yes" : "";
  news.insert({{"looked_at", backup.looked_at},
               {"occasion", backup.occasion},
               {"trouble", backup.unread.empty() ? backup.doubt : backup.unread}});
  return news;
}

void end_survey(Turn& turn) {
  const BackupRun& backup = backup_of(turn);
  if (!backup.unread.empty()) throw Failure(backup.unread);
  if (!backup.doubt.empty()) turn.warn(backup.doubt);
}

}  // namespace
}  // namespace repository

BackupRun& backup_of(const Turn& turn) {
  return turn.as<BackupRun>();
}

Texts summary_of(const Survey& survey) {
  Texts summary{{"last_at", ""}, {"last_full_at", ""}, {"restorable_from", ""},
                {"gap", ""},     {"newest_at", ""},    {"flaw", ""}};
  for (const ListedBackup& backup : survey.backups) {
    // A differential backup builds on the newest full backup, whatever its timeline.
    if (backup.type == "full") summary["last_full_at"] = backup.usable ? backup.ended : "";
    if (backup.usable || backup.has_damaged_pages) summary["newest_at"] = backup.ended;
    summary["flaw"] =
        backup.flaw.empty() ? "" : fmt::format("the newest backup, {}, is not usable: {}", backup.label, backup.flaw);
    if (!backup.usable) continue;
    summary["last_at"] = backup.ended;
    summary["gap"] = backup.gap;
    if (summary["restorable_from"].empty() && backup.gap.empty()) summary["restorable_from"] = backup.ended;
  }
  if (!survey.stretches.empty())
    summary["restorable_from"] = survey.stretches.back().to.empty() ? survey.stretches.back().from : "";
  return summary;
}

Rows note_backups(std::string name, Texts (*news)(const Turn&)) {
  return order(std::move(name), "the store", [news](const Turn& turn) {
    NoteBackups note{news(turn)};
    for (auto& entry : note.news) entry.second = first_line(entry.second);
    return note;
  });
}

Rows compare_tool_files() {
  return ask(step::kDescribeBackupTool, kEverybody).then(repository::note_revisions);
}

void keep_keys_off_the_network(const Turn& turn, const Words& members) {
  if (backup_of(turn).allow_plain_http || text_at(turn.cluster().backups.document, "plain_http") == "allowed") return;
  require_private_apis(turn, members, "the repository's keys", "backup setup");
}

Rows share_repository() {
  using namespace repository;
  const auto newest_file = [](const Turn& turn) {
    return ToolOrder{turn.dynamic().backup.stanza, turn.operation.unwritten.options, backup_of(turn).revision};
  };
  return {compare_tool_files(), Rows{act("newest-file", require_newest_file),
                                     ask(step::kTellRepository, kWhoHasNewestFile).then([](Turn& turn) {
                                       turn.operation.unwritten.options = turn.result(step::kTellRepository);
                                     }),
                                     ask(step::kConfigureBackupTool, kWhoLacksIt, newest_file)}
                                    .when([](const Turn& turn) { return !backup_of(turn).lacking.empty(); })};
}

Rows survey_repository() {
  using namespace repository;
  return {act("begin-survey", begin_survey), share_repository().otherwise([](Turn& turn, const std::string& failure) {
            backup_of(turn).doubt = fit_for_record(failure);
          }),
          read_repository().otherwise(
              [](Turn& turn, const std::string& failure) { backup_of(turn).unread = fit_for_record(failure); }),
          note_backups("note-survey", news_of_survey), act("end-survey", end_survey)};
}

}  // namespace matriarch::operations
