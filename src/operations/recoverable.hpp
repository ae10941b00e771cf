// What can be restored from a repository. Pure.
#pragma once

#include <set>

#include "model/cluster.hpp"

namespace matriarch::operations {

struct Backup {
  std::string label, type;
  model::WallTime ended;  // rounded up
  model::Timeline timeline;
  model::Lsn start, stop;
  std::uint64_t bytes = 0;
};

// What a repository has of one database system, and the way to one of its timelines.
struct Contents {
  std::vector<Backup> backups;  // the oldest first
  model::Timeline timeline;
  std::vector<model::HistoryLine> history;  // of that timeline
  std::set<std::string> wal_files;
  std::uint64_t segment_size = 16U << 20U;
};

// Where a recovery stops. `value` is as PostgreSQL reads it.
struct Target {
  std::string kind;  // "time", "lsn", "name"; empty: it does not
  std::string value;
};

// False for a backup of what a failover or restore has given up.
bool is_on_the_way(const Contents& contents, const Backup& backup);
// The first WAL file after this backup's start that is missing although later ones are there; empty: none.
std::string gap_after(const Contents& contents, const Backup& backup);
// Those that may lead to the target, the best first. Only a recovery tells where a name lies.
model::Result<std::vector<Backup>, std::string> backups_for(const Contents& contents, const Target& target);

}  // namespace matriarch::operations
