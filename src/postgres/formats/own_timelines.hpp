// When a member of a standby cluster must not read the archive of its own site.
//
// Two sites number their timelines independently. A site that was down may come back, promote, and archive under names
// that the other site uses too. PostgreSQL prefers a file of the archive to the one in pg_wal and overwrites that. A
// promotion then begins its timeline after a record that no other server has.
#pragma once

#include "model/cluster.hpp"
#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::postgres {

struct ArchiveReader {
  model::Timeline timeline;             // of its data; 0: not known
  model::Timeline checkpoint_timeline;  // where its replay begins after a start
  model::HistoryFile history;           // the newest in pg_wal
  model::Timeline newest_in_archive;
  bool is_shut_out = false;  // so far
};

// True while the member may need a timeline of the other site whose number this cluster has used too. After a promotion
// here it stays true until the member is on the new primary's timeline.
bool is_shut_out_of_archive(const ArchiveReader& reader, const model::Cluster& cluster,
                            const model::Settings& settings);

// True for a standby cluster without a restore_command that is declared to find the other site's WAL.
bool follows_without_archive(const model::DynamicSettings& dynamic);

}  // namespace matriarch::postgres
