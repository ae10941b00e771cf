// The only path from a repository to data: for `restore`, `--beside`, `verify`, `reinit` and `create --from-backup`.
//
// A recovery runs as a standby, so it never ends on its own. It pauses at the planned end, and is promoted only after
// its position has been verified.
#pragma once

#include "operations/steps/backup/backup_tool.hpp"
#include "operations/steps/restore/recovered.hpp"
#include "operations/steps/restore/recovery_plan.hpp"

namespace matriarch::operations {

class Recovery {
 public:
  // Everything throws Failure.
  Recovery(const Node& node, Aim aim);
  Recovery(const Node& node, Aim aim, std::unique_ptr<BackupTool> tool);

  // Reads the repository at the first call.
  const Archive& archive();
  const RecoveryPlan& plan();
  BackupTool& tool() { return *tool_; }

  // Throws if a tablespace would overwrite another server's files. Those of the data directory `replaced` may be
  // overwritten.
  void require_free_tablespaces(bool moves_those_of_backup, const fs::path& replaced = {});
  // Fetches the backup into a directory of its own and, if `tablespaces` is set, its tablespaces below that directory.
  // The backup's configuration, including ALTER SYSTEM's, is set aside.
  void fetch(const fs::path& data, const fs::path& tablespaces);
  // Fetches the backup in place of the member's own data.
  void fetch_in_place();
  // Leaves the server paused at the end. Waits for as long as the recovery makes progress. With `keeps_wal`, the WAL
  // written after the promotion is kept for an archiver. Data that has already been promoted is only started.
  void replay(PrivateServer& server, bool keeps_wal);
  // Whether a server runs there, and has come to the end and no further.
  bool is_at_end(PrivateServer& server);
  // Promotes the server, and calls make_ours(). Returns warnings for the operator.
  Words finish(PrivateServer& server, const UseOfData& use);

  std::uint64_t room_for_others = 0;  // the replay is aborted when its disk has fewer bytes free
  bool is_like_drill = false;  // it loads no library that may reach another server, and its foreign tables are cut off

 private:
  void promote(PrivateServer& server);
  void fetch_by(const std::function<void()>& work);
  // If the data is older than the cluster's own superuser, this connects as the bootstrap superuser, and changes
  // `server.user`.
  Words ask_as_superuser(PrivateServer& server, const std::string& sql) const;
  Texts settings_for(const PrivateServer& server, bool keeps_wal);

  const Node& node_;
  Aim aim_;
  std::unique_ptr<BackupTool> tool_;
  std::optional<Archive> archive_;
  std::optional<RecoveryPlan> plan_;
};

Reached where_it_stands(const PrivateServer& server, const RecoveryPlan& plan);
bool has_been_promoted(const PrivateServer& server);
// Restores that backup over the member's own data, as a standby. Correct files stay, and so do the user's.
void restore_own_data(const Node& node, BackupTool& tool, const Backup& backup);
bool has_beginning_of(model::Timeline timeline, BackupTool& tool, const Contents& contents);
// Installs the history of the cluster's timeline. Without it, a restored standby would replay the archive past the
// point where that timeline branched off, since it requests no history before it reaches the primary or the archive.
void put_on_timeline(const Node& node, BackupTool& tool, const Contents& contents, const std::string& backup,
                     model::Timeline timeline);
// Undoes what a killed restore_own_data() has left, so that the server's state is in the data directory again.
void give_up_restoring(const Node& node);
// Archives the WAL files that are still marked as ready in that stopped copy of the member's data.
void push_waiting_wal(const Node& node, BackupTool& tool, const fs::path& copy);

}  // namespace matriarch::operations
