// The rows with which backups inspect the repository, and keep the members' pgBackRest configuration files in sync.
#pragma once

#include "operations/machines/recovering.hpp"

namespace matriarch::operations {

BackupRun& backup_of(const Turn& turn);
// Writes these texts to the store's backup ledger. Only the first line of each is written, since anyone may read the
// store.
Rows note_backups(std::string name, Texts (*news)(const Turn&));
// Asks every member about its pgBackRest configuration file, and records the newest revision and who lacks it.
Rows compare_tool_files();
// Sends the newest configuration to members that have no file, or an older generated one.
Rows share_repository();
// Throws Failure if the repository's keys would travel to or from these members unencrypted, unless a `backup setup`
// has allowed that.
void keep_keys_off_the_network(const Turn& turn, const Words& members);
// Leaves the repository's contents in `unwritten`, and records a summary for `status`. Fails if it cannot be read.
Rows survey_repository();
// What `status` needs from a survey, under the keys of the store's backup ledger.
Texts summary_of(const Survey& survey);

}  // namespace matriarch::operations
