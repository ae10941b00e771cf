// What can be restored from a repository, and what may be expired. Pure.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "model/cluster.hpp"
#include "operations/model/vocabulary.hpp"

namespace matriarch::operations {

// The backup's own files are missing or wrong, as opposed to a problem with disk space, the network or the archive.
struct DamagedBackup : Failure {
  using Failure::Failure;
};

struct Backup {
  std::string label, type;
  model::WallTime ended;  // rounded up
  model::Timeline timeline;
  model::Lsn start, stop;
  std::uint64_t bytes = 0;
  std::string system_id = {}, first_file = {};
  std::vector<std::string> needs = {};    // the backups that it builds on
  std::vector<std::string> members = {};  // the members' API URLs when it was taken
  bool has_damaged_pages = false, has_failed_trial = false;
  std::string lacks = {};                     // a part of it that the repository has lost
  std::vector<std::string> tablespaces = {};  // their paths

  // The label of the full backup that it builds on, or its own.
  std::string full() const { return label.substr(0, label.find('_')); }
  // Why the backup cannot be relied on; empty if it can.
  std::string flaw() const;
};

// A timeline with its history.
struct Line {
  model::Timeline timeline;
  std::vector<model::HistoryLine> history;
};

// What a repository has of one database system.
struct Contents {
  std::string system_id, version;
  std::vector<Backup> backups;                       // the oldest first
  std::set<std::string> wal_files;                   // without empty ones
  std::map<model::Timeline, std::string> histories;  // their paths; empty for a number that is only reserved
  std::uint64_t segment_size = 16U << 20U;
  std::vector<model::WallTime> ends_of_other_systems_backups = {};  // from before or after a major upgrade
  std::set<model::Timeline> timelines_after_other_system = {};      // each began when an upgrade was rolled back

  model::Lsn start_of(model::Lsn position) const { return {position.value - position.value % segment_size}; }
  model::Lsn after(model::Lsn start) const { return {start.value + segment_size}; }
  // Those with WAL or a history.
  std::set<model::Timeline> timelines() const;
  model::Timeline highest_number() const;
};

// The size of a WAL file, derived from the names of the backups' first files; `usual` if that fits them.
std::uint64_t segment_size_of(const std::vector<Backup>& backups, std::uint64_t usual);

// The timeline that began where `former` ended. That need not have the next number: another server may have taken it,
// or a promotion that failed. `later` has the archive's timelines above `former`. Of several that began there, it is
// `claimed`, the number that the store gave to the last promotion, or else the highest. If none did, it is the next
// number, or `former` itself where a foreign timeline has that number.
model::Timeline timeline_after(const model::HistoryLine& former, const std::vector<Line>& later,
                               model::Timeline claimed = {});
// The timeline on which that line has the byte before `end`.
model::Timeline timeline_before(const Line& line, model::Lsn end);
// The WAL file of that line that begins at `start`.
std::string file_at(const Contents& contents, const Line& line, model::Lsn start);
// False for a backup on a branch that a failover or restore has abandoned.
bool is_on_the_way(const Line& line, const Backup& backup);
// How far the archive has that line without a gap, from the file with `position` on.
model::Lsn reach_from(const Contents& contents, const Line& line, model::Lsn position);
// Where the last file of that line ends.
model::Lsn end_of_archive(const Contents& contents, const Line& line);
// The first WAL file after this backup's start that is missing although it should be there, because later files are, or
// the primary has archived up to `archived`. Empty if there is none.
std::string gap_after(const Contents& contents, const Line& line, const Backup& backup, model::Lsn archived = {});

// What the backup tool's own configuration keeps. 0: not set.
struct Retention {
  int fulls = 0, days = 0;
  bool expires_after_backup = true;
};
// How many of the newest full backups must stay, so that `keep` and the tool's retention are both met by usable backups
// for which `serves` is true. 0 if neither sets a limit.
std::size_t fulls_to_keep(
    const std::vector<Backup>& backups, int keep, const Retention& retention, model::WallTime now,
    const std::function<bool(const Backup&)>& serves = [](const Backup&) { return true; });

}  // namespace matriarch::operations
