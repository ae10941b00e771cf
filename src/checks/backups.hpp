// Interprets the store's ledger of backups, for the schedule and for `status`.
#pragma once

#include "model/json_fields.hpp"
#include "model/settings.hpp"

namespace matriarch::checks {

// Every field is a string, and is empty until an operation has recorded it. Times are ISO 8601. An operation writes
// only the fields for which it has new values.
struct BackupLedger {
  std::string last_at, last_full_at;  // of the newest backups that can be restored
  std::string newest_at;              // of the newest backup, even if it has damaged pages
  std::string restorable_from;
  std::string flaw;     // why the newest backup is unusable
  std::string gap;      // what the archive lacks
  std::string foreign;  // timelines on which another server has archived
  std::string full;     // not empty: the repository is full
  std::string failed_at, failure;
  std::string set_up_at, verified_at, verify_failure;
  std::string looked_at, occasion, trouble;  // of the last survey of the repository
  std::string turn_at;                       // the last heartbeat of a backup's coordinator
  std::string revision;                      // of the backup tool's configuration
};
BOOST_DESCRIBE_STRUCT(BackupLedger, (),
                      (last_at, last_full_at, newest_at, restorable_from, flaw, gap, foreign, full, failed_at, failure,
                       set_up_at, verified_at, verify_failure, looked_at, occasion, trouble, turn_at, revision))
BackupLedger backups_of(const model::Cluster& cluster);
// The label of the backup that found damaged pages on that member. Empty if no backup did.
std::string damage_found_on(const model::Cluster& cluster, const std::string& member);

// "full" or "diff".
std::string type_of_next_backup(const BackupLedger& ledger, const model::BackupSettings& settings, model::WallTime now);
bool backup_is_due(const BackupLedger& ledger, const model::BackupSettings& settings, model::WallTime now);
bool verification_is_due(const BackupLedger& ledger, const model::BackupSettings& settings, model::WallTime now);
// Whether the last restore test is at least `age` old. If there has been none, the time counts from the setup.
bool is_unverified_for(const BackupLedger& ledger, model::Milliseconds age, model::WallTime now);
// Whether the coordinator of a backup, or of a backup setup, has sent a heartbeat within the last 20 s.
bool has_backup_under_way(const BackupLedger& ledger, model::WallTime now);
// The leader and the running members, as a string. When it changes, the repository is surveyed again: a new member
// needs the repository's configuration, and a new primary may have left a gap in the archive.
std::string occasion_for_survey(const model::Cluster& cluster);
// Whether a survey, a backup or a restore test is due, and no backup or other operation is running.
// Surveys are more frequent while the archiver fails, because they may find the cause.
bool backups_need_a_look(const model::Cluster& cluster, const model::BackupSettings& settings, bool archiver_fails,
                         model::WallTime now);

// Also true if `time` is empty or cannot be read: what has never happened is overdue.
bool is_older_than(const std::string& time, model::Milliseconds age, model::WallTime now);
// When the last backup finished and the last restore test ran, for `status`. Empty without a backup.
std::string backups_line(const BackupLedger& ledger);

}  // namespace matriarch::checks
