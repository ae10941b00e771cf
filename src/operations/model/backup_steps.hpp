// The steps of backups and recoveries.
#pragma once

#include "operations/model/server_steps.hpp"

namespace matriarch::operations {

// The primary's description of itself. Without a primary it has only what the store knows: the system identifier, and
// where the last primary's timeline began.
struct PrimaryFacts {
  std::string system_id;
  std::uint32_t timeline = 0;  // 0: there is no cluster to ask
  model::Lsn position = {};
  std::uint64_t segment_size = 0;
  std::string superuser = {};  // the bootstrap superuser, created by initdb
  Texts expiries = {}, settings = {};
  std::string archive_mode = {}, archived_at = {}, archived = {};
  // Only without a primary. `timeline` is then one more than the number of the timeline that ended at this LSN.
  model::Lsn timeline_began = {};
  std::uint32_t claimed_timeline = 0;  // the number that the store gave to the last promotion
};
BOOST_DESCRIBE_STRUCT(PrimaryFacts, (),
                      (system_id, timeline, position, segment_size, superuser, expiries, settings, archive_mode,
                       archived_at, archived, timeline_began, claimed_timeline))

struct ToolQuestion {
  bool awaits_backup = false;  // wait for a backup that is still running after its coordinator was lost
};
BOOST_DESCRIBE_STRUCT(ToolQuestion, (), (awaits_backup))

struct ToolFile {
  std::string file;
  bool is_ours = false, has_stanza = false;
  std::int64_t revision = 0;
  bool is_without_secrets = false;
};
BOOST_DESCRIBE_STRUCT(ToolFile, (), (file, is_ours, has_stanza, revision, is_without_secrets))

struct ToolOrder {
  std::string stanza;              // before the cluster's configuration has one
  std::optional<Options> options;  // if empty, the member's current options
  std::int64_t revision = 0;
  std::string primary = {}, system_id = {};
};
BOOST_DESCRIBE_STRUCT(ToolOrder, (), (stanza, options, revision, primary, system_id))

struct TriedRepository {
  std::size_t backups = 0;  // of this cluster
};
BOOST_DESCRIBE_STRUCT(TriedRepository, (), (backups))

struct ListedBackup {
  std::string label, type, ended;
  std::uint64_t bytes = 0;
  std::uint32_t timeline = 0;
  bool usable = false;
  std::string flaw, gap;
  bool has_damaged_pages = false;  // but the backup is otherwise complete
};
BOOST_DESCRIBE_STRUCT(ListedBackup, (), (label, type, ended, bytes, timeline, usable, flaw, gap, has_damaged_pages))

// A span of time, any moment of which can be restored.
struct Stretch {
  std::string from;
  std::string to = {}, gap = {};  // `gap` says why the span ends; both are empty if it reaches the present
};
BOOST_DESCRIBE_STRUCT(Stretch, (), (from, to, gap))

struct Survey {
  std::vector<ListedBackup> backups;
  std::vector<std::uint32_t> foreign_timelines;
  std::vector<int> idle_repositories;
  std::string archived_at;
  std::vector<Stretch> stretches = {};
  bool is_full = false;
  std::string successor = {};  // a message, if another cluster has taken over the repository
};
BOOST_DESCRIBE_STRUCT(Survey, (),
                      (backups, foreign_timelines, idle_repositories, archived_at, stretches, is_full, successor))

struct Borrower {
  std::string to;
};
BOOST_DESCRIBE_STRUCT(Borrower, (), (to))

struct TakeOrder {
  Words members;  // their API URLs: `create --from-backup` refuses while one of them responds
  std::string type = {};
  bool expires = false;
  Options lent = {};  // from the standby that reads the files; empty if the primary reads them
};
BOOST_DESCRIBE_STRUCT(TakeOrder, (), (members, type, expires, lent))

struct Taken {
  std::string label, type;
  bool has_damaged_pages = false;
  std::string unexpired;  // why older backups could not be expired
};
BOOST_DESCRIBE_STRUCT(Taken, (), (label, type, has_damaged_pages, unexpired))

struct ExpireOrder {
  std::string oldest_kept;  // the label of a full backup
};
BOOST_DESCRIBE_STRUCT(ExpireOrder, (), (oldest_kept))

// The recovery target, as the operator has specified it.
struct RecoveryTarget {
  std::string kind;  // "time", "lsn", "name"; empty: the end of the archive
  std::string value;
  std::uint32_t on_timeline = 0;  // 0: the cluster's timeline at the target
  std::string of_backup = {};     // empty: the newest usable backup before the target
};
BOOST_DESCRIBE_STRUCT(RecoveryTarget, (), (kind, value, on_timeline, of_backup))

// A RecoveryPlan, serialized for another member.
struct WrittenPlan {
  std::string backup;
  std::uint64_t bytes = 0, backup_start = 0, backup_stop = 0;
  std::uint32_t timeline = 0;
  std::vector<std::vector<std::uint64_t>> history;  // timeline and end
  std::uint64_t last_record = 0;
  std::string last_commit;
  std::uint32_t highest_number = 0;
  std::string says;
  std::string spare_backup = {}, version = {};
  Words tablespaces = {},
        new_tablespaces = {};  // the paths of those in the backup, and of those that the replay creates
};
BOOST_DESCRIBE_STRUCT(WrittenPlan, (),
                      (backup, bytes, backup_start, backup_stop, timeline, history, last_record, last_commit,
                       highest_number, says, spare_backup, version, tablespaces, new_tablespaces))

// The recovery target, with everything that a member needs to reach it.
struct Aim : RecoveryTarget, PrimaryFacts {
  std::optional<WrittenPlan> plan = {};
  std::string directory = {};  // only for a temporary instance
  // Only for an in-place restore.
  std::string primary = {};
  std::int64_t began = 0;
  bool without_primary = false;
  // The backup that the primary was restored from and the timeline that it started, so that the standbys can follow.
  std::string backup = {};
  std::uint32_t new_timeline = 0;
};
BOOST_DESCRIBE_STRUCT(Aim, (RecoveryTarget, PrimaryFacts),
                      (plan, directory, primary, began, without_primary, backup, new_timeline))

struct Planned {
  std::optional<WrittenPlan> plan;
  std::string beyond;  // why the archive does not reach the target
};
BOOST_DESCRIBE_STRUCT(Planned, (), (plan, beyond))

struct Reached {
  std::string backup, psql, last_commit;
  std::string elsewhere = {};  // only for a temporary instance
};
BOOST_DESCRIBE_STRUCT(Reached, (), (backup, psql, last_commit, elsewhere))

struct NewTimeline {
  Words warnings;
  std::uint32_t timeline = 0;
};
BOOST_DESCRIBE_STRUCT(NewTimeline, (), (warnings, timeline))

namespace step {

inline constexpr Step<ToolQuestion, ToolFile> kDescribeBackupTool{"describe-backup-tool", Guard::kRoutine};
inline constexpr Step<Nothing, PrimaryFacts> kDescribePrimary{"describe-primary", Guard::kRoutine};
inline constexpr Step<Nothing, PrimaryFacts> kFlushArchive{"flush-archive", Guard::kRoutine};
inline constexpr Step<Nothing> kAwaitArchive{"await-archive", Guard::kRoutine};
inline constexpr Step<ToolOrder, TriedRepository> kTryRepository{"try-repository", Guard::kOnFiles};
inline constexpr Step<PrimaryFacts, Survey> kSurveyRepository{"survey-repository", Guard::kRoutine};
inline constexpr Step<TakeOrder, Taken> kTakeBackup{"take-backup", Guard::kRoutine};
inline constexpr Step<TakeOrder, Taken> kTakeBackupFromStandby{"take-backup-from-standby", Guard::kOnFiles};
inline constexpr Step<TakeOrder> kNoteMembers{"note-members", Guard::kOnFiles};
inline constexpr Step<ExpireOrder> kExpireBackups{"expire-backups", Guard::kOnFiles};
inline constexpr Step<Nothing> kSaveConfiguration{"save-configuration", Guard::kRoutine};
inline constexpr Step<Borrower, Options> kLendData{"lend-data", Guard::kOnFiles};
inline constexpr Step<Nothing> kEndLending{"end-lending", Guard::kRoutine};
inline constexpr Step<Nothing, Options> kTellRepository{"tell-repository", Guard::kOnFiles};  // with its secrets
inline constexpr Step<ToolOrder> kConfigureBackupTool{"configure-backup-tool", Guard::kOnFiles};
inline constexpr Step<Nothing> kEnrolUpgraded{"enrol-upgraded", Guard::kOfOperation};
inline constexpr Step<ToolOrder> kEnrolInRepository{"enrol-in-repository", Guard::kOnFiles};

inline constexpr Step<Aim, Planned> kPlanRecovery{"plan-recovery", Guard::kRoutine};
inline constexpr Step<Aim, Reached> kVerifyBackup{"verify-backup", Guard::kRoutine};
inline constexpr Step<Aim, Reached> kRestoreBeside{"restore-beside", Guard::kOnFiles};
inline constexpr Step<Aim, KeptData> kRemoveBeside{"remove-beside", Guard::kOnFiles};
inline constexpr Step<Aim, KeptData> kCheckRestore{"check-restore", Guard::kOnFiles};
inline constexpr Step<Aim, Reached> kRestorePrimary{"restore-primary", Guard::kOnData};
inline constexpr Step<Aim> kUndoRestore{"undo-restore", Guard::kOnData};
inline constexpr Step<Nothing> kRemoveDiscarded{"remove-discarded", Guard::kOfOperation};
inline constexpr Step<Aim> kMeasureEnd{"recover-with-archiver", Guard::kOnData};
inline constexpr Step<Aim, NewTimeline> kEndRecovery{"end-recovery", Guard::kOnData};
inline constexpr Step<Aim> kRestoreStandby{"restore-standby", Guard::kOnData};
inline constexpr Step<Aim> kArchiveKeptWal{"archive-kept-wal", Guard::kOfOperation};

}  // namespace step
}  // namespace matriarch::operations
