#include "ctl/operations/backups.hpp"

#include "checks/backups.hpp"
#include "checks/facts.hpp"
#include "ctl/config_write.hpp"
#include "settings/reader.hpp"
#include "setup/backup_repository.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

// Anybody may read the store, and later lines of a tool's error quote its requests.
void note_backups(const Members& members, const json::object& news) {
  if (members.context.asks_member()) return;
  change_ledger(members.context, members.cluster, model::Ledger::Kind::kBackups, [&](json::object& ledger) {
    for (const auto& entry : news) {
      const std::string text = text_at(news, entry.key());
      ledger[entry.key()] = text.substr(0, text.find('\n'));
    }
  });
}

void share_repository(const Members& members) {
  const json::object tools = members.run(members.all(), "describe-backup-tool");
  Words lacking = members.all(), ours = members.all();
  std::erase_if(lacking, [&](const auto& name) { return tools.at(name).at("has_stanza") == true; });
  std::erase_if(ours, [&](const auto& name) { return tools.at(name).at("is_ours") == false; });
  if (lacking.empty()) return;
  if (ours.empty())
    throw Failure{fmt::format("pgBackRest is not configured on {}: write its file there, or run `backup setup --repo`",
                              fmt::join(lacking, ", "))};
  members.run(
      lacking, "configure-backup-tool",
      {{"stanza", backup_settings(members).stanza}, {"options", members.run_on(ours.front(), "tell-repository")}});
}

// Commits do not wait for it, if there is a choice. Empty: there is none.
std::string spare_standby(const Members& members) {
  const auto view = members.context.read(members.cluster);
  std::string found;
  for (const auto& [name, member] : view->members) {
    const bool streams =
        members.api_urls.contains(name.text) && text_at(member.data, "replication_state") == "streaming";
    if (streams && (found.empty() || !view->sync.is_voter(name))) found = name.text;
  }
  return found;
}

// Standbys may still replay from the backup that a restore has used, and the operator may want another target.
bool may_expire(const Members& members) {
  return !members.context.read(members.cluster)->operation.document.contains("members");
}

// Older versions of pgBackRest find only names in a certificate, not addresses.
void take_from_standby(const Members& members, const std::string& standby, const std::string& type) {
  json::object lent = members.run_on(standby, "lend-data", {{"to", members.primary}});
  const auto take = [&] {
    members.run_on(members.primary, "take-backup-from-standby",
                   {{"type", type}, {"lent", lent}, {"expires", may_expire(members)}});
  };
  std::string failure = failure_in(take);
  lent["host"] = standby;
  if (failure.find("unable to find hostname") != std::string::npos) failure = failure_in(take);
  if (const std::string left = failure_in([&] { members.run_on(standby, "end-lending"); }); !left.empty())
    members.say("Warning: " + left);
  if (!failure.empty()) throw Failure{failure};
}

json::object configuration_with_backups(const Members& members, const model::Cluster& view, const std::string& stanza,
                                        bool has_schedule) {
  json::object wanted = setup::with_backups(view.config.value_or(model::ConfigKey()).document, stanza, has_schedule);
  const std::string command =
      text_at(settings::mapping_at(settings::mapping_at(wanted, "postgresql"), "parameters"), "archive_command");
  if (command.find("pgbackrest") == std::string::npos || command.find(stanza) == std::string::npos)
    throw Failure{
        "archive_command serves another archive or stanza: take it and restore_command out with `edit-config`, or name "
        "that --stanza"};
  if (const std::string wrong = reasons_against(members.context, view, wanted); !wrong.empty()) throw Failure{wrong};
  return wanted;
}

void configure_backups(const Members& members, const std::string& stanza, bool has_schedule) {
  const auto view = members.context.read(members.cluster);
  write_configuration(members.context, members.cluster, *view,
                      configuration_with_backups(members, *view, stanza, has_schedule));
}

// A repository that is refused must not stay in the files of a cluster that has a good one.
void move_to_repository(const Members& members, const std::string& stanza, const json::object& options) {
  const json::object before = members.run_on(members.primary, "tell-repository");
  const std::string failure = failure_in([&] {
    members.run_on(members.primary, "configure-backup-tool", {{"stanza", stanza}, {"options", options}});
    members.run_on(members.primary, "enrol-in-repository", {{"stanza", stanza}});
  });
  if (!failure.empty() && !before.empty())
    members.run_on(members.primary, "configure-backup-tool", {{"stanza", stanza}, {"options", before}});
  if (!failure.empty()) throw Failure{failure};
  members.run(members.standbys(), "configure-backup-tool", {{"stanza", stanza}, {"options", options}});
}

}  // namespace

model::BackupSettings backup_settings(const Members& members) {
  return checks::dynamic_of(
             {.store_kind = members.context.store_kind(), .cluster = *members.context.read(members.cluster)})
      .backup;
}

void set_up_backups(Context& context, const std::string& cluster, const std::string& stanza,
                    const std::optional<json::object>& options, bool may_restart) {
  const Members members = Members::running(context, cluster);
  configuration_with_backups(members, *context.read(cluster), stanza, false);
  members.run(members.all(), "describe-backup-tool");
  json::object primary = members.run_on(members.primary, "describe-primary");
  const bool needs_restart = primary.at("archive_mode") != "on";
  if (needs_restart && !may_restart &&
      !context.prompt().confirm("Archiving needs a restart of every member, with one switchover. Go on?"))
    throw Aborted{};
  members.say("preparing the repository");
  if (options) {
    move_to_repository(members, stanza, *options);
  } else {
    share_repository(members);
    members.run_on(members.primary, "enrol-in-repository", {{"stanza", stanza}});
  }
  primary["stanza"] = stanza;
  if (const std::string failure = failure_in([&] { members.run(members.standbys(), "survey-repository", primary); });
      !failure.empty())
    throw Failure{failure + "\nAll members must reach the same repository: a path has to be a shared mount"};
  configure_backups(members, stanza, false);
  if (needs_restart) {
    members.await(std::chrono::seconds(15), [](const model::Cluster& now) {
      return std::ranges::all_of(now.members,
                                 [](const auto& one) { return one.second.data.contains("pending_restart"); });
    });
    run_rolling_restart(context, {cluster, "--force"});
  }
  const Members now = Members::running(context, cluster);
  now.run_on(now.primary, "flush-archive");
  if (survey_backups(now).at("last_at") == "") take_backup(now, "full");
  if (options) configure_backups(now, stanza, true);
}

json::object survey_backups(const Members& members) {
  if (backup_settings(members).stanza.empty())
    throw Failure{
        fmt::format("this cluster has no backups yet: see {} --help", members.context.command("backup setup"))};
  json::object news{{"looked_at", now_in_seconds(members.context)},
                    {"occasion", checks::occasion_for_survey(*members.context.read(members.cluster))}},
      found;
  const std::string unshared = failure_in([&] { share_repository(members); });
  const std::string unread = failure_in([&] {
    found = members.run_on(members.primary, "survey-repository", members.run_on(members.primary, "describe-primary"));
  });
  if (unread.empty()) {
    for (const auto& [key, value] : checks::summary_of_backups(found.at("backups").as_array()))
      found[key] = news[key] = value;
  }
  news["trouble"] = unread.empty() ? unshared : unread;
  note_backups(members, news);
  if (!unread.empty()) throw Failure{unread};
  if (!unshared.empty()) members.say("Warning: " + unshared);
  return found;
}

void take_backup(const Members& members, const std::string& type) {
  const bool is_ours = members.run_on(members.primary, "describe-backup-tool").at("is_ours") == true;
  const std::string standby = is_ours ? spare_standby(members) : "";
  members.say(fmt::format("taking a {} backup from {}", type, standby.empty() ? members.primary : standby));
  std::string failure = standby.empty() ? "" : failure_in([&] { take_from_standby(members, standby, type); });
  if (!failure.empty()) members.say(fmt::format("{}\ntaking it from {} instead", failure, members.primary));
  if (standby.empty() || !failure.empty())
    failure = failure_in([&] {
      members.run_on(members.primary, "take-backup", {{"type", type}, {"expires", may_expire(members)}});
    });
  note_backups(members, {{"failure", failure}, {"failed_at", failure.empty() ? "" : now_in_seconds(members.context)}});
  if (!failure.empty()) throw Failure{failure};
  members.say("the backup has ended at " + text_at(survey_backups(members), "last_at"));
}

void verify_backup(const Members& members, std::string member) {
  if (member.empty()) member = spare_standby(members);
  if (member.empty()) member = members.primary;
  members.run_on(member, "describe-backup-tool");
  members.say(fmt::format("restoring the last backup on {}, with all WAL since", member));
  const std::string failure = failure_in([&] {
    json::object target = members.run_on(members.primary, "flush-archive");
    target["value"] = text_at(target, "position");
    target["kind"] = "lsn";
    members.say(text_at(members.run_on(member, "verify-backup", target), "backup") +
                " is good: it recovers to the present, and every row was read");
  });
  note_backups(members, {{"verify_failure", failure}, {"verified_at", now_in_seconds(members.context)}});
  if (!failure.empty()) throw Failure{failure};
}

}  // namespace matriarch::ctl
