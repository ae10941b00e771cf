// The steps that bring one table back. They need no record, and all but the look for room run on the primary.
#pragma once

#include <array>

#include "operations/model/backup_steps.hpp"

namespace matriarch::operations {

// A table as the operator has named it.
struct WantedTable {
  std::string table;          // in SQL's notation: [[DATABASE.]SCHEMA.]TABLE
  std::string database = {};  // as it is; empty: any
};
BOOST_DESCRIBE_STRUCT(WantedTable, (), (table, database))

struct TableSearch : WantedTable {
  PrimaryFacts primary = {};
  std::string since = {};  // empty: back to the last backup, and further while nothing is found
};
BOOST_DESCRIBE_STRUCT(TableSearch, (WantedTable), (primary, since))

BOOST_DEFINE_ENUM_CLASS(MishapKind, kDropped, kTruncated, kChanged)

// A transaction that may be the one to undo.
struct Mishap {
  // One that has changed fewer rows is taken for the application's ordinary work.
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
  std::string name;  // whole, in SQL's notation; empty: its schema is gone, and the WAL does not tell its name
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
  Aim aim = {};               // with its plan. The copy lies in `directory` or, without one, beside the data
  std::uint32_t oid = 0;      // if it is known, it counts in place of the name
  std::string new_name = {};  // in SQL's notation; empty: its own if that is free, else with "_restored"
  Words standbys = {};        // the table is to reach them before the copy is removed
};
BOOST_DESCRIBE_STRUCT(TableOrder, (WantedTable), (aim, oid, new_name, standbys))

struct TablePlan {
  WrittenPlan recovery;
  std::string directory;  // of the copy
  Words publications;     // those that will take the table in
};
BOOST_DESCRIBE_STRUCT(TablePlan, (), (recovery, directory, publications))

struct BytesInTablespace {
  std::uint32_t tablespace = 0;  // its OID in the living cluster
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
  Words left_out = {};  // the statements that would make its foreign keys, triggers and their like again
};
BOOST_DESCRIBE_STRUCT(RestoredTable, (),
                      (database, name, rows, partitions, indexes, sequences, large_objects, warnings, left_out))

// After a failure. A former primary removes its copy, for the next attempt is made on another member.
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

// No driver could go on with these, so a member ends them when their command has stopped asking how far they are.
inline constexpr std::array kAttended{kSearchTable.name, kPlanTable.name, kRestoreCopy.name, kBringTableBack.name};
inline constexpr int kUnattendedSeconds = 10;

}  // namespace step
}  // namespace matriarch::operations
