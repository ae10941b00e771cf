#include "ctl/operations/backup_setup.hpp"

#include "ctl/config_write.hpp"
#include "ctl/new_node.hpp"
#include "ctl/operations/backups.hpp"
#include "settings/reader.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;
using settings::mapping_at;

json::object configuration_with_backups(const Members& members, const model::Cluster& view, const std::string& stanza,
                                        const json::object& schedule = {}) {
  json::object wanted = setup::with_backups(view.config.value_or(model::ConfigKey()).document, stanza, schedule);
  wanted.at("matriarch").at("backup").as_object().erase("drill_of");
  const std::string command = text_at(mapping_at(mapping_at(wanted, "postgresql"), "parameters"), "archive_command");
  if (command.find("pgbackrest") == std::string::npos || command.find(stanza) == std::string::npos)
    throw Failure{
        "archive_command serves another archive or stanza: take it and restore_command out with `edit-config`, or name "
        "that --stanza"};
  if (const std::string wrong = reasons_against(members.context, view, wanted); !wrong.empty()) throw Failure{wrong};
  return wanted;
}

void configure_backups(const Members& members, const std::string& stanza, const json::object& schedule = {}) {
  const auto view = members.context.read(members.cluster);
  write_configuration(members.context, members.cluster, *view,
                      configuration_with_backups(members, *view, stanza, schedule));
}

// Returns whether it has backups of this cluster. Nothing but the repository has changed if this fails.
bool try_repository(const Members& members, json::object asked) {
  asked["primary"] = members.primary;
  const bool has_backups = members.run_on(members.primary, "try-repository", asked).at("backups") != 0;
  if (const std::string failure = failure_in([&] { members.run(members.standbys(), "try-repository", asked); });
      !failure.empty())
    throw Failure{failure + "\nAll members must reach the same repository: a path has to be a shared mount"};
  const auto view = members.context.read(members.cluster);
  if (has_backups && view->config &&
      mapping_at(mapping_at(view->config->document, "matriarch"), "backup").contains("drill_of"))
    throw Failure{"this cluster is a drill, and that repository has the real one: choose another place or --stanza"};
  return has_backups;
}

json::object options_after(const Members& members, const ToolFiles& tools, const setup::Repository& repository) {
  const json::object former =
      tools.newest_member.empty() ? json::object() : members.run_on(tools.newest_member, "tell-repository");
  json::object options = value_of(setup::repository_options(repository, members.context.environment(), former));
  const std::string before = text_at(former, "repo1-cipher-pass"), after = text_at(options, "repo1-cipher-pass");
  Words dropped;
  for (const auto& entry : former) {
    if (!options.contains(entry.key())) dropped.emplace_back(entry.key());
  }
  if (!dropped.empty()) members.say(fmt::format("These options are not set any more: {}", fmt::join(dropped, ", ")));
  if (!before.empty() && (before != after || !backup_settings(members).stanza.empty()))
    members.say(before == after
                    ? "The repository is encrypted with the same passphrase as before."
                    : fmt::format("The repository {}. The former passphrase stays in a comment of pgBackRest's file.",
                                  after.empty() ? "is not encrypted any more" : "gets another passphrase"));
  return options;
}

void restart_for_archiving(const Members& members) {
  members.await(std::chrono::seconds(15), [](const model::Cluster& now) {
    return std::ranges::all_of(now.members,
                               [](const auto& one) { return one.second.data.contains("pending_restart"); });
  });
  run_rolling_restart(members.context, {members.cluster, "--force"});
}

}  // namespace

void set_up_backups(Context& context, const std::string& cluster, const std::string& stanza,
                    const std::optional<setup::Repository>& repository, bool may_restart) {
  BackupTurn turn(Members::running(context, cluster));
  const Members& members = turn.members;
  configuration_with_backups(members, *context.read(cluster), stanza);
  const ToolFiles tools(members);
  const json::object primary = members.run_on(members.primary, "describe-primary");
  const bool needs_restart = primary.at("archive_mode") != "on", is_first = backup_settings(members).stanza.empty();
  json::object asked{{"stanza", stanza}, {"system_id", primary.at("system_id")}, {"revision", tools.revision + 1}};
  if (repository) asked["options"] = options_after(members, tools, *repository);
  if (needs_restart && !may_restart &&
      !context.prompt().confirm("Archiving needs a restart of every member, with one switchover. Go on?"))
    throw Aborted{};
  members.say("preparing the repository");
  if (!repository) share_repository(members);
  const bool has_backups = try_repository(members, asked);
  if (repository) {
    members.run(members.all(), "configure-backup-tool", asked);
    note_backups(members, {{"revision", std::to_string(tools.revision + 1)}});
  }
  configure_backups(members, stanza);
  if (needs_restart) restart_for_archiving(members);
  turn.look_again();
  members.run_on(members.primary, "flush-archive");
  if (const json::object found = survey_backups(members); found.at("last_at") == "" || found.at("gap") != "")
    take_backup(turn, "full");
  else
    note_members(members);
  if (!repository || (!is_first && backup_settings(members).every.count() > 0)) return;
  // A default must not end what somebody has decided to keep.
  json::object schedule{{"every", "1d"}, {"full_every", "7d"}, {"verify_every", "7d"}};
  const bool has_retention = asked.at("options").as_object().contains("repo1-retention-full");
  if (is_first && !has_backups && !has_retention) schedule["keep"] = 2;
  note_backups(members, {{"set_up_at", now_in_seconds(context)}});
  configure_backups(members, stanza, schedule);
  if (!has_retention && backup_settings(members).keep == 0)
    members.say("No backup expires until you set matriarch.backup.keep.");
}

}  // namespace matriarch::ctl
