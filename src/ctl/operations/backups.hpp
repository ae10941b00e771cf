// Backups of the cluster. Each of these notes its outcome in the store, for `status`, and throws Failure.
#pragma once

#include "ctl/operations/backup_turn.hpp"

namespace matriarch::ctl {

model::BackupSettings backup_settings(const Members& members);
// In the repository, with its last backup: `create --from-backup` refuses while one of them answers.
void note_members(const Members& members);
// Anybody may read the store, so only the first line of each text goes there: later ones quote a tool's requests.
void note_backups(const Members& members, const boost::json::object& news);

// The members' files for the backup tool.
struct ToolFiles {
  explicit ToolFiles(const Members& members);

  boost::json::object files;  // by member, as "describe-backup-tool" tells
  std::int64_t revision = 0;  // the newest that a member or the store knows of
  std::string newest_member;  // empty: none has ours of that revision
};
// Members that have no file, or an older one of ours, get the newest.
void share_repository(const Members& members);

// What the repository has: "backups", "archived_at", and their summary. Shares the repository first.
boost::json::object survey_backups(const Members& members);
// `member` empty: from a standby, if there is one. One with damaged pages is repeated from the other members.
void take_backup(const BackupTurn& turn, const std::string& type, const std::string& member = {});
inline void take_backup(const Members& members, const std::string& type) {
  take_backup(BackupTurn(members), type);
}
// Needs no primary. `member` empty: a standby, if there is one.
void verify_backup(const Members& members, std::string member);

}  // namespace matriarch::ctl
