#include "checks/backups.hpp"

#include "checks/operation.hpp"
#include "model/json_fields.hpp"
#include "model/timestamp.hpp"

namespace matriarch::checks {

bool is_older_than(const std::string& time, model::Milliseconds age, model::WallTime now) {
  return model::parse_timestamp(time) <= now - age;
}

BackupLedger backups_of(const model::Cluster& cluster) {
  return model::decode<BackupLedger>(cluster.backups.document);
}

std::string damage_found_on(const model::Cluster& cluster, const std::string& member) {
  return model::text_at(cluster.backups.document, "damaged:" + member);
}

std::string type_of_next_backup(const BackupLedger& ledger, const model::BackupSettings& settings,
                                model::WallTime now) {
  return is_older_than(ledger.last_full_at, settings.full_every, now) ? "full" : "diff";
}

bool backup_is_due(const BackupLedger& ledger, const model::BackupSettings& settings, model::WallTime now) {
  const auto again_after = std::min<model::Milliseconds>(settings.every, std::chrono::minutes(10));
  // The schedule also counts from a backup with damaged pages. If every member has the damage, another attempt would
  // not fix it, and the repository would fill because no backup expires meanwhile.
  // After a gap in the archive, only a new backup allows recovery to the present.
  const model::Milliseconds every =
      ledger.gap.empty() || ledger.newest_at > ledger.last_at ? settings.every : again_after;
  return settings.every.count() > 0 && is_older_than(ledger.last_at, every, now) &&
         is_older_than(ledger.newest_at, every, now) && is_older_than(ledger.failed_at, again_after, now);
}

bool verification_is_due(const BackupLedger& ledger, const model::BackupSettings& settings, model::WallTime now) {
  return settings.verify_every.count() > 0 && !ledger.last_at.empty() &&
         is_unverified_for(ledger, settings.verify_every, now);
}

bool is_unverified_for(const BackupLedger& ledger, model::Milliseconds age, model::WallTime now) {
  return is_older_than(ledger.verified_at.empty() ? ledger.set_up_at : ledger.verified_at, age, now);
}

bool has_backup_under_way(const BackupLedger& ledger, model::WallTime now) {
  return !is_older_than(ledger.turn_at, std::chrono::seconds(20), now);
}

std::string occasion_for_survey(const model::Cluster& cluster) {
  std::string occasion = cluster.leader ? cluster.leader->name.text + ":" : "";
  for (const auto& [name, member] : cluster.members) {
    if (member.is_running()) occasion += " " + name.text;
  }
  return occasion;
}

bool backups_need_a_look(const model::Cluster& cluster, const model::BackupSettings& settings, bool archiver_fails,
                         model::WallTime now) {
  const BackupLedger ledger = backups_of(cluster);
  const OperationNote operation = read_operation(cluster.operation.document);
  if (settings.stanza.empty()) return false;
  // Only an active operation counts. One that waits for the operator or a member must not stop the backups for days.
  if (operation.beat_at > now - std::chrono::minutes(1) && operation.missing.empty()) return false;
  if (has_backup_under_way(ledger, now)) return false;
  const bool is_well = !archiver_fails && ledger.trouble.empty() && ledger.gap.empty() && ledger.full.empty();
  return is_older_than(ledger.looked_at, std::chrono::minutes(is_well ? 10 : 1), now) ||
         ledger.occasion != occasion_for_survey(cluster) || backup_is_due(ledger, settings, now) ||
         verification_is_due(ledger, settings, now);
}

std::string backups_line(const BackupLedger& ledger) {
  if (ledger.last_at.empty()) return {};
  const std::string& verified = ledger.verified_at;
  return fmt::format(
      "last backup finished {}; {}", ledger.last_at,
      verified.empty()
          ? "no restore test yet"
          : (ledger.verify_failure.empty() ? "last restore test passed " : "last restore test failed ") + verified);
}

}  // namespace matriarch::checks
