// What the store's ledger of backups means: for the schedule, and for `status`.
#pragma once

#include "model/settings.hpp"

namespace matriarch::checks {

// The ledger's part that follows from a survey of the repository.
boost::json::object summary_of_backups(const boost::json::array& backups);

// "full" or "diff".
std::string type_of_next_backup(const boost::json::object& ledger, const model::BackupSettings& settings,
                                model::WallTime now);
bool backup_is_due(const boost::json::object& ledger, const model::BackupSettings& settings, model::WallTime now);
bool verification_is_due(const boost::json::object& ledger, const model::BackupSettings& settings, model::WallTime now);
// Since the last trial restore, or else since the setup.
bool is_unverified_for(const boost::json::object& ledger, model::Milliseconds age, model::WallTime now);
// Or a setup, and its driver lives.
bool has_backup_under_way(const boost::json::object& ledger, model::WallTime now);
// A new member needs the repository's configuration, and a new primary may have left a gap.
std::string occasion_for_survey(const model::Cluster& cluster);
bool backups_need_a_look(const model::Cluster& cluster, const model::BackupSettings& settings, model::WallTime now);

// Also true where the ledger has no time under that key.
bool is_older_than(const boost::json::object& ledger, std::string_view key, model::Milliseconds age,
                   model::WallTime now);
// Empty without a backup.
std::string backups_line(const boost::json::object& ledger);

}  // namespace matriarch::checks
