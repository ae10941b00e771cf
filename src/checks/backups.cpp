#include "checks/backups.hpp"

#include "model/json_text.hpp"
#include "model/timestamp.hpp"

namespace matriarch::checks {

using model::text_at;

bool is_older_than(const boost::json::object& ledger, std::string_view key, model::Milliseconds age,
                   model::WallTime now) {
  return model::parse_timestamp(text_at(ledger, key)) <= now - age;
}

boost::json::object summary_of_backups(const boost::json::array& backups) {
  boost::json::object summary{{"last_at", ""}, {"last_full_at", ""}, {"restorable_from", ""},
                              {"gap", ""},     {"newest_at", ""},    {"flaw", ""}};
  for (const auto& entry : backups) {
    const auto& backup = entry.as_object();
    const bool is_usable = backup.at("usable") == true;
    // A differential one builds on the newest full one, whatever its timeline.
    if (backup.at("type") == "full") summary["last_full_at"] = is_usable ? text_at(backup, "ended") : "";
    const std::string flaw = text_at(backup, "flaw");
    if (is_usable || flaw.starts_with("it has damaged")) summary["newest_at"] = backup.at("ended");
    summary["flaw"] =
        flaw.empty() ? "" : fmt::format("the newest backup, {}, does not count: {}", text_at(backup, "label"), flaw);
    if (!is_usable) continue;
    summary["last_at"] = backup.at("ended");
    summary["gap"] = backup.at("gap");
    if (summary.at("restorable_from") == "" && backup.at("gap") == "") summary["restorable_from"] = backup.at("ended");
  }
  return summary;
}

std::string type_of_next_backup(const boost::json::object& ledger, const model::BackupSettings& settings,
                                model::WallTime now) {
  return is_older_than(ledger, "last_full_at", settings.full_every, now) ? "full" : "diff";
}

bool backup_is_due(const boost::json::object& ledger, const model::BackupSettings& settings, model::WallTime now) {
  const auto again_after = std::min<model::Milliseconds>(settings.every, std::chrono::minutes(10));
  // Damage that every member has is not mended by trying, and nothing expires meanwhile.
  return settings.every.count() > 0 && is_older_than(ledger, "last_at", settings.every, now) &&
         is_older_than(ledger, "newest_at", settings.every, now) &&
         is_older_than(ledger, "failed_at", again_after, now);
}

bool verification_is_due(const boost::json::object& ledger, const model::BackupSettings& settings,
                         model::WallTime now) {
  return settings.verify_every.count() > 0 && !text_at(ledger, "last_at").empty() &&
         is_unverified_for(ledger, settings.verify_every, now);
}

bool is_unverified_for(const boost::json::object& ledger, model::Milliseconds age, model::WallTime now) {
  return is_older_than(ledger, text_at(ledger, "verified_at").empty() ? "set_up_at" : "verified_at", age, now);
}

bool has_backup_under_way(const boost::json::object& ledger, model::WallTime now) {
  return !is_older_than(ledger, "turn_at", std::chrono::seconds(20), now);
}

std::string occasion_for_survey(const model::Cluster& cluster) {
  std::string occasion = cluster.leader ? cluster.leader->name.text + ":" : "";
  for (const auto& [name, member] : cluster.members) {
    if (member.is_running()) occasion += " " + name.text;
  }
  return occasion;
}

bool backups_need_a_look(const model::Cluster& cluster, const model::BackupSettings& settings, model::WallTime now) {
  const boost::json::object &ledger = cluster.backups.document, &operation = cluster.operation.document;
  // One that waits for the operator or a member must not stop the backups for days.
  if (settings.stanza.empty()) return false;
  if (!is_older_than(operation, "beat_at", std::chrono::minutes(1), now) && !operation.contains("missing"))
    return false;
  if (has_backup_under_way(ledger, now)) return false;
  const bool is_well = text_at(ledger, "trouble").empty() && text_at(ledger, "gap").empty();
  return is_older_than(ledger, "looked_at", std::chrono::minutes(is_well ? 10 : 1), now) ||
         text_at(ledger, "occasion") != occasion_for_survey(cluster) || backup_is_due(ledger, settings, now) ||
         verification_is_due(ledger, settings, now);
}

std::string backups_line(const boost::json::object& ledger) {
  if (text_at(ledger, "last_at").empty()) return {};
  const std::string verified = text_at(ledger, "verified_at");
  return fmt::format(
      "the last ended {}; {}", text_at(ledger, "last_at"),
      verified.empty() ? "none was verified"
                       : (text_at(ledger, "verify_failure").empty() ? "verified " : "verification failed ") + verified);
}

}  // namespace matriarch::checks
