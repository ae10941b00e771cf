// Which files an archive may lack that the server's own archiver will never send. Pure.
//
// A standby marks the WAL that it receives as archived, so after a promotion no server archives what the old primary
// had not. Nor does any server archive the history files of skipped timelines, and a restore stops at the first number
// without one.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "model/postgres.hpp"

namespace matriarch::postgres {

// What is in pg_wal.
struct WalFiles {
  std::uint64_t segment_size = 0;
  std::set<std::string> names;
  std::set<std::string> ready;     // of these, marked for the archiver
  std::set<std::string> unmarked;  // marked neither as ready nor as done
  model::HistoryFile history;      // of the server's timeline
};

struct OwedFile {
  std::string name;
  model::Lsn position;       // without this file, the archive is complete at most up to here
  bool is_leftover = false;  // the archiver would send it, although the archive may be past it
  int refusals = 0;          // by archive_command
  bool operator==(const OwedFile&) const = default;
};

struct Backlog {
  std::vector<OwedFile> files;        // in the order in which they are to be sent
  std::string lost;                   // the newest owed WAL file that this node lacks; empty: none
  std::vector<std::string> withheld;  // what the archiver must not send
};

// What a new primary has to archive, including its leftovers, if the archive is known to be complete up to `archived`.
// 0: nothing is known, and only the history files of skipped timelines are owed.
//
// A standby has files without an archive status: the last of its base backup, those fetched for slots, and one whose
// stream broke off. A checkpoint would hand them to the archiver, which stalls if archive_command refuses a file that
// is already archived. So each is either withheld or a leftover. The file in which a timeline ended, and any later file
// of that timeline, is never sent.
Backlog inherited_backlog(const WalFiles& wal, model::Lsn archived);

// What a standby owes: files that are marked for the archiver, from its time as a primary or by pg_rewind, although the
// primary has archived past them. They would block the archiver after a promotion, if archive_command refuses a file
// that is already archived.
Backlog leftover_backlog(const WalFiles& wal, model::Lsn archived);

// How far the archive is complete, for a primary whose WAL is flushed up to `flushed`.
model::Lsn archived_up_to(const WalFiles& wal, const Backlog& backlog, model::Lsn flushed);

}  // namespace matriarch::postgres
