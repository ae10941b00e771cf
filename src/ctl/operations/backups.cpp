#include "ctl/operations/backups.hpp"

#include "checks/backups.hpp"
#include "checks/facts.hpp"
#include "ctl/operations/recovery.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

std::int64_t revision_of(const json::value& file) {
  return file.as_object().contains("revision") ? file.at("revision").to_number<std::int64_t>() : 0;
}

// Standbys that stream, and first those that no commit waits for; then the primary. Last those that have had damage.
Words members_by_leisure(const Members& members) {
  const auto view = members.context.read(members.cluster);
  Words names;
  for (const auto& [name, member] : view->members) {
    if (name.text == members.primary ||
        (members.api_urls.contains(name.text) && text_at(member.data, "replication_state") == "streaming"))
      names.push_back(name.text);
  }
  std::ranges::stable_sort(names, {}, [&](const std::string& name) {
    return std::tuple(!text_at(view->backups.document, "damaged:" + name).empty(), name == members.primary,
                      view->sync.is_voter(model::MemberName(name)));
  });
  return names;
}

json::array apis_in(const model::Cluster& view) {
  json::array apis;
  for (const auto& entry : view.members) apis.emplace_back(entry.second.api_url);
  return apis;
}

json::object take_from(const Members& members, const std::string& member, const std::string& type) {
  const auto view = members.context.read(members.cluster);
  // Standbys may still replay from the backup that a restore has used, and the operator may want another target.
  json::object order{{"type", type}, {"expires", !view->operation.document.contains("members")}};
  order["members"] = apis_in(*view);
  members.say(fmt::format("taking a {} backup from {}", type, member));
  if (member == members.primary) return members.run_on(member, "take-backup", order);
  order["lent"] = members.run_on(member, "lend-data", {{"to", members.primary}});
  json::object taken;
  const std::string failure =
      failure_in([&] { taken = members.run_on(members.primary, "take-backup-from-standby", order); });
  if (const std::string left = failure_in([&] { members.run_on(member, "end-lending"); }); !left.empty())
    members.say("Warning: " + left);
  if (!failure.empty()) throw Failure{failure};
  return taken;
}

// Returns what has gone wrong with each source; empty as soon as one gives a sound backup.
std::string take_from_any(const Members& members, const Words& sources, std::string type) {
  Words failures;
  bool trusts_standbys = true;
  for (const std::string& member : sources) {
    if (!trusts_standbys && member != members.primary) continue;
    if (!failures.empty()) members.say(fmt::format("{}\ntaking it from {} instead", failures.back(), member));
    json::object taken;
    const std::string failure = failure_in([&] { taken = take_from(members, member, type); });
    const bool is_damaged = taken["has_damaged_pages"] == true;
    // Only a full one reads every page.
    if (is_damaged || taken["type"] == "full")
      note_backups(members, {{"damaged:" + member, is_damaged ? text_at(taken, "label") : ""}});
    if (const std::string why = text_at(taken, "unexpired"); !why.empty())
      return fmt::format("the backup {} is good, but older ones have not expired: {}", text_at(taken, "label"), why);
    if (failure.empty() && !is_damaged) return {};
    trusts_standbys = failure.empty();  // what fails with one is apt to fail with all
    failures.push_back(is_damaged ? fmt::format("{0} has pages with wrong checksums, so the backup {1} does not count. "
                                                "Which: pgbackrest info --stanza={2} --set={1}",
                                                member, text_at(taken, "label"), backup_settings(members).stanza)
                                  : failure);
    // The next must not build on it.
    if (is_damaged) type = taken.at("type") == "full" ? "full" : "diff";
  }
  return failures.back();
}

std::string texts_of(const json::object& found, std::string_view key) {
  Words texts;
  if (found.contains(key))
    std::ranges::transform(found.at(key).as_array(), std::back_inserter(texts),
                           [](const json::value& one) { return json::serialize(one); });
  return fmt::format("{}", fmt::join(texts, ", "));
}

}  // namespace

model::BackupSettings backup_settings(const Members& members) {
  return checks::dynamic_of(
             {.store_kind = members.context.store_kind(), .cluster = *members.context.read(members.cluster)})
      .backup;
}

void note_backups(const Members& members, const json::object& news) {
  if (members.context.asks_member()) return;
  change_ledger(members.context, members.cluster, model::Ledger::Kind::kBackups, [&](json::object& ledger) {
    for (const auto& entry : news) {
      const std::string text = text_at(news, entry.key());
      ledger[entry.key()] = text.substr(0, text.find('\n'));
    }
  });
}

void note_members(const Members& members) {
  const json::object own{{"members", apis_in(*members.context.read(members.cluster))}};
  if (const std::string failure = failure_in([&] { members.run_on(members.primary, "note-members", own); });
      !failure.empty())
    members.say("Warning: until the next backup, the repository does not tell who writes to it: " + failure);
}

ToolFiles::ToolFiles(const Members& members)
    : files(members.run(members.all(), "describe-backup-tool")),
      revision(model::parse_integer(text_at(members.context.read(members.cluster)->backups.document, "revision"))
                   .value_or(0)) {
  for (const auto& entry : files) revision = std::max(revision, revision_of(entry.value()));
  for (const auto& [name, file] : files) {
    if (file.at("is_ours") == true && revision_of(file) == revision &&
        (newest_member.empty() || name == members.primary))
      newest_member = name;
  }
}

void share_repository(const Members& members) {
  const ToolFiles tools(members);
  Words lacking;
  for (const auto& [name, file] : tools.files) {
    if (file.at("has_stanza") == false || (file.at("is_ours") == true && revision_of(file) < tools.revision))
      lacking.emplace_back(name);
  }
  if (lacking.empty()) return;
  if (tools.newest_member.empty())
    throw Failure{fmt::format("pgBackRest has {} on {}: write its file there, or run `backup setup --repo`",
                              tools.revision > 0 ? "no settings, or those of before the last setup," : "no settings",
                              fmt::join(lacking, ", "))};
  members.run(lacking, "configure-backup-tool",
              {{"stanza", backup_settings(members).stanza},
               {"options", members.run_on(tools.newest_member, "tell-repository")},
               {"revision", tools.revision}});
}

json::object survey_backups(const Members& members) {
  if (backup_settings(members).stanza.empty())
    throw Failure{
        fmt::format("this cluster has no backups yet: see {} --help", members.context.command("backup setup"))};
  json::object news{{"looked_at", now_in_seconds(members.context)},
                    {"occasion", checks::occasion_for_survey(*members.context.read(members.cluster))}},
      found;
  std::string doubt = failure_in([&] { share_repository(members); });
  const std::string unread = failure_in([&] {
    // Any member can read the repository, and one with a primary's word can also tell what is missing at the end.
    found = members.run_on(members.primary.empty() ? members.all().front() : members.primary, "survey-repository",
                           known_of_cluster(members));
  });
  if (unread.empty()) {
    for (const auto& [key, value] : checks::summary_of_backups(found.at("backups").as_array()))
      found[key] = news[key] = value;
    news["foreign"] = texts_of(found, "foreign_timelines");
    if (const std::string idle = texts_of(found, "idle_repositories"); doubt.empty() && !idle.empty())
      doubt = fmt::format(
          "repository {} has no backup: Matriarch takes them into the first, so schedule `pgbackrest --repo=N backup` "
          "for the others",
          idle);
  }
  news["trouble"] = unread.empty() ? doubt : unread;
  note_backups(members, news);
  if (!unread.empty()) throw Failure{unread};
  if (!doubt.empty()) members.say("Warning: " + doubt);
  return found;
}

void take_backup(const BackupTurn& turn, const std::string& type, const std::string& member) {
  const Members& members = turn.members;
  const bool is_ours = members.run_on(members.primary, "describe-backup-tool").at("is_ours") == true;
  if (!member.empty()) members.run_on(member, "describe-backup-tool");
  if (!is_ours && !member.empty() && member != members.primary)
    throw Failure{"--member: with your own configuration of pgBackRest, that says which member is read"};
  const std::string failure = take_from_any(members,
                                            !member.empty() ? Words{member}
                                            : is_ours       ? members_by_leisure(members)
                                                            : Words{members.primary},
                                            type);
  note_backups(members, {{"failure", failure}, {"failed_at", failure.empty() ? "" : now_in_seconds(members.context)}});
  json::object found;
  const std::string unread = failure_in([&] { found = survey_backups(members); });
  if (!failure.empty() || !unread.empty()) throw Failure{failure.empty() ? unread : failure};
  if (found.at("gap") != "") throw Failure{"the backup has ended, but the archive lacks " + text_at(found, "gap")};
  members.say("the backup has ended at " + text_at(found, "last_at"));
}

void verify_backup(const Members& members, std::string member) {
  if (member.empty()) member = members.primary.empty() ? members.all().front() : members_by_leisure(members).front();
  members.run_on(member, "describe-backup-tool");
  members.say(fmt::format("restoring the last backup on {}, with all WAL since", member));
  const std::string failure = failure_in([&] {
    const json::object aim = plan_recovery(members, member, {{"kind", ""}, {"value", ""}});
    members.say(plan_text(aim));
    // The plan goes by the archive alone, which may have ended early.
    if (const std::string gap = text_at(survey_backups(members), "gap"); !gap.empty())
      throw Failure{"the archive lacks " + gap};
    members.say(text_at(members.run_on(member, "verify-backup", aim), "backup") +
                " is good: it recovers to the end of the archive, and every row was read");
  });
  note_backups(members, {{"verify_failure", failure}, {"verified_at", now_in_seconds(members.context)}});
  if (!failure.empty()) throw Failure{failure};
}

}  // namespace matriarch::ctl
