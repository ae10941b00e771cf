// The steps that restore a single table. They need no record, and all but the disk space check run on the primary.
#pragma once

#include <array>

#include "operations/model/backup_steps.hpp"

namespace matriarch::operations {

// A table as the operator has named it.
struct WantedTable {
  std::string table;          // in SQL's notation: [[DATABASE.]SCHEMA.]TABLE
  std::string database = {};  // unquoted; empty: any
};
BOOST_DESCRIBE_STRUCT(WantedTable, (), (table, database))

struct TableSearch : WantedTable {
  PrimaryFacts primary = {};
  std::string since = {};  // empty: back to the last backup, and further while nothing is found
};
BOOST_DESCRIBE_STRUCT(TableSearch, (WantedTable), (primary, since))

BOOST_DEFINE_ENUM_CLASS(MishapKind, kDropped, kTruncated, kChanged)

// A transaction that may be the mistake to undo.
struct Mishap {
  // A transaction that has changed fewer rows is assumed to be the application's ordinary work.
  static constexpr std::uint64_t kManyRows = 100;

  MishapKind kind = MishapKind::kChanged;
  model::Lsn commit;
  std::string time;
  std::uint32_t table = 0;  // the OID that it had then
  std::uint64_t deleted = 0, updated = 0;

  bool is_large() const { return kind != MishapKind::kChanged || deleted + updated >= kManyRows; }
};
BOOST_DESCRIBE_STRUCT(Mishap, (), (kind, commit, time, table, deleted, updated))

// The tables that have, or have had, the wanted name in one schema.
struct Namesake {
  std::string database;
  std::string name;  // qualified, in SQL's notation; empty if its schema is gone and the WAL does not have its name
  bool lives = false;
  std::vector<Mishap> mishaps = {};  // the newest first
};
BOOST_DESCRIBE_STRUCT(Namesake, (), (database, name, lives, mishaps))

struct Namesakes {
  std::vector<Namesake> all;
  std::string searched_since;
  std::string gap = {};  // a WAL file since then that the archive lacks
};
BOOST_DESCRIBE_STRUCT(Namesakes, (), (all, searched_since, gap))

struct TableOrder : WantedTable {
  // with its plan. The temporary instance is in `directory`, or else next to the data directory
  Aim aim = {};
  std::uint32_t oid = 0;      // if known, it is used instead of the name
  std::string new_name = {};  // in SQL's notation; empty: its own if that is free, else with "_restored"
  Words standbys = {};        // these must receive the table before the temporary instance is removed
};
BOOST_DESCRIBE_STRUCT(TableOrder, (WantedTable), (aim, oid, new_name, standbys))

struct TablePlan {
  WrittenPlan recovery;
  std::string directory;  // of the temporary instance
  Words publications;     // those that will include the table
};
BOOST_DESCRIBE_STRUCT(TablePlan, (), (recovery, directory, publications))

struct BytesInTablespace {
  std::uint32_t tablespace = 0;  // its OID in the live cluster
  std::uint64_t bytes = 0;
};
BOOST_DESCRIBE_STRUCT(BytesInTablespace, (), (tablespace, bytes))

struct TableInCopy {
  std::string database, name;
  std::uint32_t oid = 0;
  std::vector<BytesInTablespace> size = {};  // with its partitions and indexes
};
BOOST_DESCRIBE_STRUCT(TableInCopy, (), (database, name, oid, size))

struct RoomForTable {
  std::vector<BytesInTablespace> size;
  bool is_built_here = false;
};
BOOST_DESCRIBE_STRUCT(RoomForTable, (), (size, is_built_here))

struct FullDisks {
  Words complaints;
};
BOOST_DESCRIBE_STRUCT(FullDisks, (), (complaints))

struct RestoredCopy {
  std::string psql;
  std::vector<TableInCopy> tables;  // those that the order may mean
};
BOOST_DESCRIBE_STRUCT(RestoredCopy, (), (psql, tables))

struct RestoredTable {
  std::string database, name;
  std::uint64_t rows = 0, partitions = 0, indexes = 0, sequences = 0, large_objects = 0;
  Words warnings = {};
  Words left_out = {};  // the statements that would recreate its foreign keys, triggers and the like
};
BOOST_DESCRIBE_STRUCT(RestoredTable, (),
                      (database, name, rows, partitions, indexes, sequences, large_objects, warnings, left_out))

// The state after a failure. A former primary removes its temporary instance, since the next attempt runs on another
// member.
struct CopyLeft {
  bool is_primary = true, stays = false;
};
BOOST_DESCRIBE_STRUCT(CopyLeft, (), (is_primary, stays))

namespace step {

inline constexpr Step<Nothing> kFinishWalFile{"finish-wal-file", Guard::kOnFiles};
inline constexpr Step<TableSearch, Namesakes> kSearchTable{"search-table", Guard::kOnFiles};
inline constexpr Step<TableOrder, TablePlan> kPlanTable{"plan-table", Guard::kOnFiles};
inline constexpr Step<TableOrder, RestoredCopy> kRestoreCopy{"restore-copy-for-table", Guard::kOnFiles};
inline constexpr Step<RoomForTable, FullDisks> kLookForRoom{"look-for-room", Guard::kOnFiles};
inline constexpr Step<TableOrder, RestoredTable> kBringTableBack{"bring-table-back", Guard::kOnFiles};
inline constexpr Step<TableOrder, CopyLeft> kGiveTableUp{"give-table-up", Guard::kOnFiles};

// No coordinator could continue these steps, so a member aborts them when their command stops polling for progress.
inline constexpr std::array kAttended{kSearchTable.name, kPlanTable.name, kRestoreCopy.name, kBringTableBack.name};
inline constexpr int kUnattendedSeconds = 10;

}  // namespace step
}  // namespace matriarch::operations
