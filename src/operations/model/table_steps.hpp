// The steps that bring one table back. All run on the primary, and need no record.
#pragma once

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
};
BOOST_DESCRIBE_STRUCT(TableOrder, (WantedTable), (aim, oid, new_name))

struct TableInCopy {
  std::string database, name;
  std::uint32_t oid = 0;
};
BOOST_DESCRIBE_STRUCT(TableInCopy, (), (database, name, oid))

struct RestoredCopy {
  std::string directory, psql;
  std::vector<TableInCopy> tables;  // those that the order may mean
};
BOOST_DESCRIBE_STRUCT(RestoredCopy, (), (directory, psql, tables))

struct RestoredTable {
  std::string database, name;
  std::uint64_t rows = 0, partitions = 0, indexes = 0, sequences = 0;
  Words warnings = {};
  Words left_out = {};  // the statements that would make its foreign keys, triggers and their like again
};
BOOST_DESCRIBE_STRUCT(RestoredTable, (), (database, name, rows, partitions, indexes, sequences, warnings, left_out))

namespace step {

inline constexpr Step<TableSearch, Namesakes> kSearchTable{"search-table", Guard::kOnFiles};
inline constexpr Step<TableOrder, RestoredCopy> kRestoreCopy{"restore-copy-for-table", Guard::kOnFiles};
inline constexpr Step<TableOrder, RestoredTable> kBringTableBack{"bring-table-back", Guard::kOnFiles};

}  // namespace step
}  // namespace matriarch::operations
