// Which backup, timeline and end a recovery uses. Pure, except that it calls a WalReader.
//
// The end is always one WAL record, or the backup's own end. PostgreSQL's own targets are not enough: for a time, it
// replays up to the next commit, which may be that of the DROP DATABASE, and for the other targets it cannot tell the
// end of an archive from its failure.
#pragma once

#include "operations/steps/backup/archived_line.hpp"

namespace matriarch::operations {

struct RecoveryPlan {
  Backup backup;
  Line line;
  model::Lsn last_record;  // 0: it ends with the backup
  std::optional<model::WallTime> last_commit;
  model::Timeline highest_number;  // a new timeline gets one above it
  Words remarks = {};
  std::string spare_backup = {};  // an older, usable backup that also reaches the target, and shares no file
  std::string version = {};
  Words new_tablespaces = {};

  // For the operator, in whole sentences.
  std::string says() const;
};

// The target may lie in WAL that a primary has not archived yet.
struct BeyondArchive : Failure {
  using Failure::Failure;
};

// Throws Failure, with a suggestion for another target.
RecoveryPlan plan_recovery(const Archive& archive, const RecoveryTarget& target);
// The backup for a standby on the timeline `archive.present`, which then continues by streaming. Reads no WAL.
Backup backup_for_standby(const Archive& archive);
// The paths of the tablespaces that the plan's replay creates. Reads all the WAL of that replay.
Words tablespaces_made_by(const Archive& archive, const RecoveryPlan& plan);

// To and from the form in which a plan goes from one step to the next.
WrittenPlan written(const RecoveryPlan& plan);
RecoveryPlan plan_from(const WrittenPlan& passed);

}  // namespace matriarch::operations
