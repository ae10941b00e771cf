// The WAL file in which one timeline ends and the next begins. Each timeline has its own version of that file, and the
// two are equal up to the switch point.
#pragma once

#include <string>

#include "model/names.hpp"
#include "postgres/files/data_directory.hpp"

namespace matriarch::postgres {

// The size of the WAL files in this pg_wal, which all have the same; 0: there is none.
std::uint64_t segment_size(const std::string& wal);

// A promoted server that archives renames the file in which it leaves the old timeline to NAME.partial
// (CleanupAfterArchiveRecovery). If the old timeline began in that same file, the server looks for the original name on
// behalf of a standby that is still on the timeline before (WalSndSegmentOpen). That standby is told that the file "has
// already been removed", and must be reinitialized.
//
// Recreates the missing files, for a primary on this timeline. Returns their names.
model::Result<std::vector<std::string>> restore_timeline_ends(const std::string& data_directory,
                                                              model::Timeline timeline);

// A standby receives the first file of a new timeline from its beginning, and reads only that file from then on
// (XLogFileReadAnyTLI). If the new primary fails meanwhile, the part that has arrived hides the old timeline's file: a
// promotion panics, and recovery ends early, without commits that this standby had acknowledged.
//
// Completes such files from those that they hide. That is safe while the standby runs, since its WAL receiver would
// write the same bytes. `above`: the timeline of the last checkpoint.
FileResult complete_timeline_beginnings(const std::string& data_directory, model::Timeline above);

// If a standby's WAL ends at a file boundary, inside a record that the next timeline does not have, the standby waits
// for the rest of that record, and no server can send it. If it has `replayed` exactly to a switch point, and the old
// timeline's file is written to its end, this creates the new timeline's file as a promotion does. The server then
// reads that file. For a stopped standby; nothing is removed.
FileResult hide_abandoned_wal(const std::string& data_directory, model::Timeline above, model::Lsn replayed);

}  // namespace matriarch::postgres
