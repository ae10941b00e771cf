// backup: setup, now, list, verify, expire, and what the schedule runs.
#include "checks/backups.hpp"
#include "checks/words.hpp"
#include "ctl/console.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/table.hpp"
#include "host/addresses.hpp"
#include "model/json_fields.hpp"
#include "model/quantity.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/machines/repository.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::ctl {
namespace {

using operations::BackupPurpose;

model::BackupSettings backup_settings(Context& context) {
  return checks::dynamic_of(
             {.store_kind = context.store_kind(), .cluster = *context.read(context.cluster_name(std::nullopt))})
      .backup;
}

Console console_of_backups(Context& context) {
  return {context, context.cluster_name(std::nullopt), operations::Lane::kBackups};
}

// The label of the oldest full backup to keep. Only backups from which the present state can be restored are counted.
// Throws Failure.
std::string oldest_to_keep(const operations::Survey& survey, std::optional<std::int64_t> keep) {
  if (!survey.successor.empty()) throw Failure{survey.successor};
  Words fulls;
  for (const operations::ListedBackup& one : survey.backups) {
    if (one.type == "full" && one.usable) fulls.push_back(one.label);
  }
  if (fulls.empty())
    throw Failure{
        "nothing was expired, because there is no full backup from which the current state can be restored. See "
        "`backup list`"};
  const std::int64_t count = std::ssize(fulls);
  return *(fulls.end() - std::clamp<std::int64_t>(keep.value_or(count - 1), 1, count));
}

// Only taking a backup must not overlap with another backup, so only that is submitted to an agent. Throws Failure.
Operation run_backup_for(Context& context, Console& console, BackupPurpose purpose, const std::string& member = {},
                         const std::string& type = {}) {
  operations::BackupRun backup;
  backup.purpose = purpose;
  backup.member = member;
  backup.type = type;
  Operation operation(backup);
  operation.is_dry_run = context.is_dry_run();
  const bool takes = purpose == BackupPurpose::kTake || purpose == BackupPurpose::kTakeIfDue;
  Operation ended = takes && !operation.is_dry_run ? console.submit(operation) : console.run_here(operation);
  console.exit_code(ended);
  return ended;
}

}  // namespace

int run_backup_setup(Context& context, Words words) {
  Arguments arguments(context);
  std::optional<std::string> repository, stanza;
  Words more;
  bool force = false, allow_plain_http = false;
  arguments
      .option("--repo", repository,
              "Backup repository: a /PATH mounted on all members, s3://BUCKET/PATH, or ssh://USER@HOST/PATH (default: "
              "use your own pgBackRest configuration)",
              "PLACE")
      .option("--option", more,
              "Additional pgBackRest option; can be repeated. Options from an earlier setup are kept, and NAME= "
              "removes one",
              "NAME=VALUE")
      .option("--stanza", stanza, "pgBackRest stanza (default: the cluster name)", "NAME")
      .flag("--allow-plain-http", allow_plain_http,
            "Allow sending the repository's credentials to REST APIs without TLS, including those of members that join "
            "later")
      .flag("--force", force, "Do not ask for confirmation of the rolling restart")
      .parse(std::move(words));
  if (!repository && !more.empty()) arguments.fail("--option requires --repo");
  const auto place = repository ? std::optional(node_files::Repository{*repository, more}) : std::nullopt;
  if (place) must(node_files::repository_options(*place, context.environment()));
  const std::string cluster = context.cluster_name(std::nullopt);
  if (!stanza) stanza = backup_settings(context).stanza;
  if (stanza->empty()) stanza = cluster;
  if (!host::is_plain_name(*stanza))
    arguments.fail(fmt::format("'{}' is not a valid stanza name: use letters, digits, '_', '.' and '-'", *stanza));
  Console console = console_of_backups(context);
  return console.carry_out([&] {
    const bool has_changed =
        set_up_backups(context, console, *stanza, repository.value_or(""), more, force, allow_plain_http);
    console.details()["changed"] = has_changed;
    return 0;
  });
}

int run_backup_now(Context& context, Words words) {
  Arguments arguments(context);
  std::optional<std::string> type, member;
  arguments
      .option("--type", type, "Backup type: full, diff or incr (default: full if one is due, otherwise diff)", "TYPE")
      .option("--member", member, "Member to take the backup from (default: a standby)", "NAME")
      .parse(std::move(words));
  if (type && type != "full" && type != "diff" && type != "incr")
    arguments.fail_choice("'--type'", *type, "'full', 'diff', 'incr'");
  Console console = console_of_backups(context);
  return console.carry_out([&] {
    return run_backup_for(context, console, BackupPurpose::kTake, member.value_or(""), type.value_or("")), 0;
  });
}

int run_backup_list(Context& context, Words words) {
  Arguments arguments(context);
  arguments.parse(std::move(words));
  Console console = console_of_backups(context);
  const operations::Survey survey = run_backup_for(context, console, BackupPurpose::kList).unwritten.survey;
  boost::json::object found = operations::encode(survey);
  for (const auto& [key, text] : operations::summary_of(survey)) found[key] = text;
  Table table{.columns = {{"Backup"}, {"Type"}, {"Ended"}, {"TL", true}, {"Size", true}, {"Note"}}};
  for (const auto& entry : found.at("backups").as_array()) {
    const auto& one = entry.as_object();
    const std::string gap = one.at("gap") == "" ? "" : "WAL archive is missing " + cell_at(one, "gap");
    table.rows.push_back({cell_at(one, "label"), cell_at(one, "type"), checks::with_plain_times(cell_at(one, "ended")),
                          cell_at(one, "timeline"), checks::bytes_text(one.at("bytes").to_number<std::uint64_t>()),
                          one.at("usable") == true               ? gap
                          : !model::text_at(one, "flaw").empty() ? cell_at(one, "flaw")
                                                                 : "on an abandoned timeline"});
  }
  const std::string from = cell_at(found, "restorable_from");
  context.out() << to_text(table);
  for (const operations::Stretch& stretch : survey.stretches) {
    if (!stretch.to.empty())
      context.out() << checks::with_plain_times(
          fmt::format("Restorable: {} to {}, followed by a gap: {}\n", stretch.from, stretch.to, stretch.gap));
  }
  context.out() << checks::with_plain_times(
      from.empty() ? "The current state cannot be restored. Take a backup with `backup now`.\n"
                   : fmt::format("Restorable: {} to now (to about {} if the primary is lost)\n", from,
                                 std::max(cell_at(found, "last_at"), cell_at(found, "archived_at"))));
  for (const std::uint32_t timeline : survey.foreign_timelines)
    context.out() << fmt::format(
        "Another server has archived WAL to this repository, on timeline {}. Stop that server, and see `status`.\n",
        timeline);
  auto document = context.begin_document("backups", context.cluster_name(std::nullopt));
  document.insert(found.begin(), found.end());
  if (context.answers_in_json()) context.print_json(document);
  return 0;
}

int run_backup_verify(Context& context, Words words) {
  Arguments arguments(context);
  std::optional<std::string> member;
  arguments.option("--member", member, "Member on whose host to run the restore test (default: a standby)", "NAME")
      .parse(std::move(words));
  Console console = console_of_backups(context);
  return console.carry_out(
      [&] { return run_backup_for(context, console, BackupPurpose::kVerify, member.value_or("")), 0; });
}

int run_backup_expire(Context& context, Words words) {
  Arguments arguments(context);
  std::optional<std::string> keep;
  bool force = false;
  arguments.option("--keep", keep, "Number of full backups to keep, at least 1 (default: all but the oldest)", "NUMBER")
      .flag("--force", force, "Do not ask for confirmation")
      .parse(std::move(words));
  const auto count = keep ? model::parse_integer(*keep) : std::nullopt;
  if (keep && count.value_or(0) < 1)
    arguments.fail(fmt::format("--keep must be a number of at least 1, not '{}'", *keep));
  Console console = console_of_backups(context);
  return console.carry_out([&] {
    operations::BackupRun backup;
    backup.purpose = BackupPurpose::kList;
    const Operation listed = console.run_here(Operation(backup));
    console.exit_code(listed);
    backup.oldest_kept = oldest_to_keep(listed.unwritten.survey, count);
    Words gone;
    for (const operations::ListedBackup& one : listed.unwritten.survey.backups) {
      if (one.label < backup.oldest_kept) gone.push_back(one.label);
    }
    console.details()["expires"] = boost::json::value_from(gone);
    context.out() << fmt::format(
        "The oldest remaining backup will be {}, and no earlier time can be restored afterwards. This removes {}{}the "
        "remains of failed backups, older WAL, and the backups of earlier major versions.\n",
        backup.oldest_kept, fmt::join(gone, ", "), gone.empty() ? "only " : ", ");
    if (context.is_dry_run()) return 0;
    if (!force && !context.prompt().confirm("Continue?")) throw Aborted{};
    backup.purpose = BackupPurpose::kExpire;
    const Operation ended = console.run_here(Operation(backup));
    console.exit_code(ended);
    if (ended.unwritten.survey.is_full)
      throw Failure{
          "the repository is still full. Keep fewer backups, enlarge the repository, or move to another one with "
          "`backup setup --repo`"};
    context.out() << "Done. To keep fewer backups from now on, lower matriarch.backup.keep.\n";
    return 0;
  });
}

// Lists the repository first instead of trusting the store: a primary that failed may have finished a backup without
// recording it.
int run_backup_due(Context& context, Words words) {
  Arguments arguments(context);
  arguments.parse(std::move(words));
  context.answer_in_json(arguments.wrong("backup due cannot prompt for input"));
  Console console = console_of_backups(context);
  run_backup_for(context, console, BackupPurpose::kList);
  const auto read = [&] { return context.read(context.cluster_name(std::nullopt)); };
  const model::BackupSettings settings = backup_settings(context);
  if (checks::backup_is_due(checks::backups_of(*read()), settings, context.wall_now()))
    run_backup_for(context, console, BackupPurpose::kTakeIfDue);
  if (checks::verification_is_due(checks::backups_of(*read()), settings, context.wall_now()))
    run_backup_for(context, console, BackupPurpose::kVerify);
  context.print_json(read()->backups.document);
  return 0;
}

}  // namespace matriarch::ctl
