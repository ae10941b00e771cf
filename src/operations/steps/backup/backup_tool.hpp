// What Matriarch needs of a backup program. Everything throws Failure.
#pragma once

#include <memory>

#include "operations/model/backup_steps.hpp"
#include "operations/steps/backup/pgbackrest_output.hpp"
#include "postgres/formats/history_file.hpp"

namespace matriarch::operations {

// How a server gets WAL in a recovery. The command is run by a shell, so it contains no name or path.
struct WalSource {
  std::string restore_command;
  Words environment;
};

class BackupTool {
 public:
  BackupTool() = default;
  BackupTool(const BackupTool&) = delete;
  BackupTool& operator=(const BackupTool&) = delete;
  virtual ~BackupTool() = default;

  // Registers the primary's system identifier in the repository. Without `was_upgraded`, a repository that has another
  // system identifier is refused.
  virtual void enrol(bool was_upgraded) = 0;
  // The same for data whose server does not run.
  virtual void enrol_stopped(const fs::path& data) = 0;
  // Returns when all that the primary has written is in the repository.
  virtual void flush_archive() = 0;
  // Fails if the program does not support the PostgreSQL version of this stopped data.
  virtual void try_on(const fs::path& data, const fs::path& scratch) = 0;

  // On a standby: lets the member `to` read this data. The result goes into that member's TakeOrder::lent.
  virtual json::object lend(const std::string& to) = 0;
  virtual void end_lending() = 0;
  // Takes a backup, on the primary. This expires no older backup.
  virtual void take(const TakeOrder& order) = 0;
  virtual Retention retention() = 0;
  // Keeps that many full backups. With 0, only the program's own configuration decides what expires.
  virtual void expire(std::size_t fulls) = 0;

  // Marks the backup as bad in the repository, and with it all that build on the same full backup.
  virtual void note_failed_trial(const Backup& backup) = 0;

  // Records in that backup's annotation which members write to the repository now, as take() does.
  virtual void note_members(const Backup& backup, const Words& members) = 0;

  // All that the repository has under this name. Each backup is compared with the files that it should have.
  virtual Stanza stanza() = 0;
  // The same for one system identifier, with its archive. A backup that was found complete is not compared again while
  // its files look unchanged. Before removing or restoring a backup, call stanza() or has_whole().
  virtual Contents contents(const std::string& system_id) = 0;
  // The text of the timeline's history file. Empty if there is none, as when the timeline began before archiving did.
  virtual std::string history(const Contents& contents, model::Timeline timeline) = 0;
  Line line(const Contents& contents, model::Timeline timeline) {
    return {timeline, postgres::parse_history_file(history(contents, timeline))};
  }
  // The timeline of the primary or, without one, of the last primary. 0 if there is no cluster to ask.
  model::Timeline timeline_of(const PrimaryFacts& primary, const Contents& contents) {
    if (!primary.timeline_began.known()) return {primary.timeline};
    std::vector<Line> later;
    for (const model::Timeline timeline : contents.timelines()) {
      if (timeline.value >= primary.timeline) later.push_back(line(contents, timeline));
    }
    return timeline_after({.timeline = {primary.timeline - 1}, .lsn = primary.timeline_began}, later,
                          {primary.claimed_timeline});
  }
  // The numbers of further repositories, which are configured and have no backup.
  virtual std::vector<int> idle_repositories() = 0;

  // Matriarch's own files in the archive: for each name, its path under the newest system identifier that has it.
  virtual Texts notes() = 0;
  virtual std::string read_note(const std::string& place) = 0;
  // Throws if a cluster created from these backups has taken over the repository. Every method that writes does so too.
  virtual void require_no_successor() = 0;
  // Whether the repository is on a file system of this host that has no space for a WAL file.
  virtual bool lacks_room() = 0;

  // `data` identifies the cluster whose WAL is wanted.
  virtual void fetch_wal(const std::string& name, const fs::path& data, const fs::path& to) = 0;
  // The archive also accepts files of other names, and encrypts them alike. Such a file replaces one of the same name.
  virtual void push_wal(const fs::path& file, const fs::path& data) = 0;
  virtual WalSource wal_source(const fs::path& data) const = 0;
  // Restores the backup as a standby without recovery settings. Files that are already correct stay, and all others in
  // `data` are removed. With `tablespaces`, all tablespaces go below that directory, and nothing outside the two
  // directories is touched.
  virtual void restore(const Backup& backup, const fs::path& data, const fs::path& tablespaces) = 0;
  // Whether the repository has all files of that backup and of those that it builds on. They are compared now.
  virtual bool has_whole(const std::string& label) = 0;
};

// For the stanza in the node's settings. REQUIRES: `node` outlives it.
std::unique_ptr<BackupTool> backup_tool(const Node& node);
// The same on a primary, as if the archive had all finished files of its pg_wal.
std::unique_ptr<BackupTool> backup_tool_with_own_wal(const Node& node);

}  // namespace matriarch::operations
