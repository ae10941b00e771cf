// The steps of a major upgrade.
#pragma once

#include "operations/model/backup_steps.hpp"

namespace matriarch::operations {

// The version of these steps. A state machine of one edition cannot direct members of another, so all must match.
inline constexpr const char* kEditionOfUpgrade = "5";

// A server as it describes itself. The texts are in the form that initdb takes as options.
struct ServerFacts {
  std::string edition, version, system_id;
  std::string username, encoding, lc_collate, lc_ctype, wal_segsize, checksums, commit_timestamps;
  Texts tablespaces;
  Words slots, logical_slots;
};
BOOST_DESCRIBE_STRUCT(ServerFacts, (),
                      (edition, version, system_id, username, encoding, lc_collate, lc_ctype, wal_segsize, checksums,
                       commit_timestamps, tablespaces, slots, logical_slots))

// The databases with objects that the new version may evaluate differently, each with the collations that change.
using StaleIndexes = std::map<std::string, Words>;

// The part of an upgrade's record that each of its steps is sent.
struct UpgradeFacts {
  std::string to, bin_dir, keep_back;
  ServerFacts old;
  std::map<std::string, Texts> bin_dirs;  // of each member: "old" and "new"
  std::string counters;                   // of the old control file at the stop
  model::Lsn new_checkpoint;              // at which pg_upgrade has left the new data
  StaleIndexes stale_indexes;
  Words changed_extensions = {};
  Texts connection_limits = {};  // the original limits of the databases that are blocked until their repair
  bool accepts_stale_text_search = false;
};
BOOST_DESCRIBE_STRUCT(UpgradeFacts, (),
                      (to, bin_dir, keep_back, old, bin_dirs, counters, new_checkpoint, stale_indexes,
                       changed_extensions, connection_limits, accepts_stale_text_search))

struct UpgradeOrder : UpgradeFacts {
  std::string edition, primary;
  Words member_names;
  std::int64_t began = 0;
  model::Lsn checkpoint;   // at which the old primary has stopped
  bool goes_back = false;  // to the standby that was kept back
  ServerFacts source;      // of a new base backup
};
BOOST_DESCRIBE_STRUCT(UpgradeOrder, (UpgradeFacts),
                      (edition, primary, member_names, began, checkpoint, goes_back, source))

struct UpgradeCheckResult {
  Words obstacles;           // each with its remedy
  Words losses, afterwards;  // the operator must be told about these
  Texts bin_dirs;
  StaleIndexes stale_indexes;
  Words changed_extensions = {};
};
BOOST_DESCRIBE_STRUCT(UpgradeCheckResult, (),
                      (obstacles, losses, afterwards, bin_dirs, stale_indexes, changed_extensions))

struct Upgraded {
  std::string system_id;
  model::Lsn new_checkpoint;
  Texts connection_limits = {};
};
BOOST_DESCRIBE_STRUCT(Upgraded, (), (system_id, new_checkpoint, connection_limits))

struct UpgradedStandby {
  std::string needs_copy;  // why it cannot be upgraded in place
};
BOOST_DESCRIBE_STRUCT(UpgradedStandby, (), (needs_copy))

struct NewData {
  bool has_run = false;
};
BOOST_DESCRIBE_STRUCT(NewData, (), (has_run))

struct Aftercare {
  Words damage, failures;
};
BOOST_DESCRIBE_STRUCT(Aftercare, (), (damage, failures))

namespace step {

inline constexpr Step<Nothing, ServerFacts> kDescribeForUpgrade{"describe-for-upgrade", Guard::kRoutine};
inline constexpr Step<UpgradeOrder, UpgradeCheckResult> kCheckUpgrade{"check-upgrade", Guard::kOnFiles};
inline constexpr Step<UpgradeOrder> kCheckKeptStandby{"check-kept-standby", Guard::kOnFiles};
inline constexpr Step<UpgradeOrder, NewData> kLookAtNewData{"look-at-new-data", Guard::kOnFiles};
inline constexpr Step<UpgradeOrder> kPrepareUpgrade{"prepare-upgrade", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder, Stopped> kStopForUpgrade{"stop-for-upgrade", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder, Upgraded> kUpgradePrimary{"upgrade-primary", Guard::kOnData};
inline constexpr Step<UpgradeOrder, UpgradedStandby> kUpgradeStandby{"upgrade-standby", Guard::kOnData};
inline constexpr Step<UpgradeOrder> kExchangeData{"exchange-data", Guard::kOnData};
inline constexpr Step<UpgradeOrder, Server> kUndoUpgrade{"undo-upgrade", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder> kCopyFromPrimary{"copy-from-primary", Guard::kOnData};
inline constexpr Step<UpgradeOrder, KeptData> kKeepUpgradedData{"keep-upgraded-data", Guard::kOnData};
inline constexpr Step<UpgradeOrder> kArchiveOldWal{"archive-old-wal", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder> kRemoveOldData{"remove-old-data", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder, Aftercare> kRebuildConstraints{"rebuild-constraints", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder, Aftercare> kRebuildIndexes{"rebuild-indexes", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder> kAnalyzeRoughly{"analyze-roughly", Guard::kOfOperation};
inline constexpr Step<UpgradeOrder, Aftercare> kAnalyze{"analyze", Guard::kOfOperation};
inline constexpr Step<Nothing, Aftercare> kUpdateExtensions{"update-extensions", Guard::kOfOperation};

}  // namespace step
}  // namespace matriarch::operations
