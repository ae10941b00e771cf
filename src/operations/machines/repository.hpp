// The rows by which backups look at the repository, and keep the members' files for it the same.
#pragma once

#include "operations/machines/recovering.hpp"

namespace matriarch::operations {

BackupRun& backup_of(const Turn& turn);
// Writes these texts into the store's ledger of backups; only the first line of each, for anybody may read the store.
Rows note_backups(std::string name, Texts (*news)(const Turn&));
// Asks every member about its pgBackRest file, and notes the newest revision and who lacks it.
Rows compare_tool_files();
// Members that have no file, or an older one of ours, get the newest.
Rows share_repository();
// Throws Failure where the repository's keys would travel to or from these members in clear, unless a `backup setup`
// has allowed that.
void keep_keys_off_the_network(const Turn& turn, const Words& members);
// Leaves what the repository has in `unwritten`, and notes its summary for `status`. Fails if it cannot be read.
Rows survey_repository();
// What `status` needs to know of a survey, by the keys of the store's ledger of backups.
Texts summary_of(const Survey& survey);

}  // namespace matriarch::operations
