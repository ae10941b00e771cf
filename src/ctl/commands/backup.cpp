// backup: setup, now, list, verify, and what the schedule runs.
#include "checks/backups.hpp"
#include "checks/words.hpp"
#include "ctl/nodes/new_node.hpp"
#include "ctl/operations/console.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/table.hpp"
#include "model/json_text.hpp"
#include "operations/tables/repository.hpp"
#include "setup/backup_repository.hpp"
#include "setup/slips.hpp"

namespace matriarch::ctl {
namespace {

using operations::BackupPurpose;

model::BackupSettings backup_settings(Context& context) {
  return checks::dynamic_of(
             {.store_kind = context.store_kind(), .cluster = *context.read(context.cluster_name(std::nullopt))})
      .backup;
}

// Only a backup needs the turn, and is left to an agent. Throws Failure.
Operation run_backup_for(Context& context, BackupPurpose purpose, const std::string& member = {},
                         const std::string& type = {}) {
  operations::BackupRun backup;
  backup.purpose = purpose;
  backup.member = member;
  backup.type = type;
  Console console(context, context.cluster_name(std::nullopt), operations::Lane::kBackups);
  const bool takes = purpose == BackupPurpose::kTake || purpose == BackupPurpose::kTakeIfDue;
  Operation ended = takes ? console.submit(Operation(backup)) : console.run_here(Operation(backup));
  console.exit_code(ended);
  return ended;
}

void backup_setup(Context& context, Arguments& arguments, Words words) {
  std::optional<std::string> repository, stanza;
  Words more;
  bool force = false;
  arguments
      .option("--repo", repository,
              "A /PATH that all members have mounted, s3://BUCKET/PATH, or ssh://USER@HOST/PATH. Without it, your own "
              "pgBackRest "
              "configuration is used",
              "PLACE")
      .option("--option", more,
              "Another option for pgBackRest's file; can be repeated. Those of an earlier setup stay, and NAME= takes "
              "one out",
              "NAME=VALUE")
      .option("--stanza", stanza, "The cluster's name in pgBackRest (default: its own name)", "NAME")
      .flag("--force", force, "Do not ask before the rolling restart")
      .parse(std::move(words));
  if (!repository && !more.empty()) arguments.fail("--option needs --repo");
  const auto place = repository ? std::optional(setup::Repository{*repository, more}) : std::nullopt;
  if (place) value_of(setup::repository_options(*place, context.environment()));
  const std::string cluster = context.cluster_name(std::nullopt);
  if (!stanza) stanza = backup_settings(context).stanza;
  if (stanza->empty()) stanza = cluster;
  if (!setup::is_plain_name(*stanza))
    arguments.fail(fmt::format("'{}' is no --stanza: letters, digits, '_', '.' and '-'", *stanza));
  set_up_backups(context, cluster, *stanza, repository.value_or(""), more, force);
}

void backup_now(Context& context, Arguments& arguments, Words words) {
  std::optional<std::string> type, member;
  arguments.option("--type", type, "full, diff or incr (default: full if one is due, else diff)", "TYPE")
      .option("--member", member, "Read this member's files (default: a standby's)", "NAME")
      .parse(std::move(words));
  if (type && type != "full" && type != "diff" && type != "incr")
    arguments.fail_choice("'--type'", *type, "'full', 'diff', 'incr'");
  run_backup_for(context, BackupPurpose::kTake, member.value_or(""), type.value_or(""));
}

void backup_list(Context& context, Arguments& arguments, Words words) {
  bool as_json = false;
  arguments.flag("--json", as_json, "As JSON (schema matriarch.backups/1)").parse(std::move(words));
  if (as_json) context.answer_in_json(arguments.wrong("backup list asks nothing"));
  const operations::Survey survey = run_backup_for(context, BackupPurpose::kList).unwritten.survey;
  boost::json::object found = operations::encode(survey);
  for (const auto& [key, text] : operations::summary_of(survey)) found[key] = text;
  Table table{.columns = {{"Backup"}, {"Type"}, {"Ended"}, {"TL", true}, {"Size", true}, {"Note"}}};
  for (const auto& entry : found.at("backups").as_array()) {
    const auto& one = entry.as_object();
    const std::string gap = one.at("gap") == "" ? "" : "the archive lacks " + cell_at(one, "gap");
    table.rows.push_back({cell_at(one, "label"), cell_at(one, "type"), cell_at(one, "ended"), cell_at(one, "timeline"),
                          checks::bytes_text(one.at("bytes").to_number<std::uint64_t>()),
                          one.at("usable") == true               ? gap
                          : !model::text_at(one, "flaw").empty() ? cell_at(one, "flaw")
                                                                 : "of a timeline that was given up"});
  }
  const std::string from = cell_at(found, "restorable_from");
  context.out() << to_text(table)
                << (from.empty()
                        ? "The present cannot be restored: take a backup\n"
                        : fmt::format("Any time from {} on can be restored; without the primary, up to about {}\n",
                                      from, std::max(cell_at(found, "last_at"), cell_at(found, "archived_at"))));
  for (const std::uint32_t timeline : survey.foreign_timelines)
    context.out() << fmt::format("Another server has archived here, on timeline {}: stop it, and see `status`\n",
                                 timeline);
  auto document = context.begin_document("backups", context.cluster_name(std::nullopt));
  document.insert(found.begin(), found.end());
  if (as_json) context.print_json(document);
}

void backup_verify(Context& context, Arguments& arguments, Words words) {
  std::optional<std::string> member;
  arguments.option("--member", member, "On this member's host (default: a standby's)", "NAME").parse(std::move(words));
  run_backup_for(context, BackupPurpose::kVerify, member.value_or(""));
}

// By the repository, not by the store: a primary that was lost may have ended a backup without a note.
void backup_due(Context& context, Arguments& arguments, Words words) {
  arguments.parse(std::move(words));
  context.answer_in_json(arguments.wrong("backup due asks nothing"));
  run_backup_for(context, BackupPurpose::kList);
  const auto ledger = [&] { return context.read(context.cluster_name(std::nullopt))->backups.document; };
  const model::BackupSettings settings = backup_settings(context);
  if (checks::backup_is_due(ledger(), settings, context.wall_now())) run_backup_for(context, BackupPurpose::kTakeIfDue);
  if (checks::verification_is_due(ledger(), settings, context.wall_now()))
    run_backup_for(context, BackupPurpose::kVerify);
  context.print_json(ledger());
}

struct BackupCommand {
  const char *name, *summary;
  void (*run)(Context&, Arguments&, Words);
};
constexpr std::array kBackupCommands{
    BackupCommand{"setup", "Configure pgBackRest on all members, turn archiving on, and take a first backup",
                  backup_setup},
    BackupCommand{"now", "Take a backup, from a standby where possible", backup_now},
    BackupCommand{"list", "List the backups, and the times that can be restored", backup_list},
    BackupCommand{"verify", "Restore the last backup into a scratch directory, and read all of it", backup_verify},
    BackupCommand{"due", "Do what the schedule asks for; the primary runs this by itself", backup_due},
};

}  // namespace

int run_backup(Context& context, Words words) {
  std::string summary = "Backups, by pgBackRest\n\nCommands:";
  for (const BackupCommand& command : kBackupCommands) {
    summary += fmt::format("\n  {:<7} {}", command.name, command.summary);
    if (words.empty() || words.front() != command.name) continue;
    Arguments arguments(context.command("backup " + words.front()), "", command.summary);
    command.run(context, arguments, {words.begin() + 1, words.end()});
    return 0;
  }
  Words names;
  Arguments arguments(context.command("backup"), "COMMAND", summary);
  arguments.rest(names).parse(std::move(words));
  arguments.fail("expected one of setup, now, list, verify");
}

}  // namespace matriarch::ctl
