// What has happened to the tables of one name, according to the WAL and the current catalogs. Pure.
//
// A live table is traced backwards through its files. A dropped table is recognized by the hash of its name in the
// commit record. Both only suggest a recovery target: the temporary instance shows whether the table is really there.
#pragma once

#include <set>

#include "model/time.hpp"
#include "operations/model/table_steps.hpp"
#include "postgres/formats/wal_changes.hpp"

namespace matriarch::operations::one_table {

using Oid = std::uint32_t;

struct LivingTable {
  Oid oid = 0;
  std::string name;                             // as in Namesake
  std::map<Oid, postgres::RelationFile> files;  // its own, and those of its partitions
};

struct DatabaseToday {
  Oid oid = 0;
  std::string name;
  std::uint32_t hash_of_name = 0;  // of the wanted table's name
  // The table's qualified name in each schema that may be meant: by the schema's OID and, for a dropped schema, by the
  // hash of its name.
  std::map<Oid, std::string> in_schema = {}, in_schema_named = {};
  bool takes_any_schema = true;
  std::vector<LivingTable> tables = {};
};

class History {
 public:
  struct Sources {
    std::function<std::string(model::Lsn)> record;  // the bytes of the record that take() was just given
    std::function<bool(const DatabaseToday&, Oid relation)> exists_today;
  };
  History(std::vector<DatabaseToday> databases, Sources sources);

  // Takes a line of pg_waldump, if its record begins before `end`. A transaction's end must come after its other
  // records. Spans of WAL may come in any order.
  void take(std::string_view line, model::Lsn end);
  std::vector<Namesake> namesakes() const;

 private:
  struct RowCount {
    std::uint64_t deleted = 0, updated = 0;
  };
  struct Work {
    std::vector<postgres::PlacedFile> made;
    std::set<Oid> locked;
    std::map<postgres::RelationFile, RowCount> rows;
  };
  // A commit that dropped files and touched one of the live tables.
  struct Replacement {
    Mishap mishap;
    std::vector<std::uint32_t> xids;
    postgres::TransactionEnded ended;
  };
  struct Drop {
    std::string name;
    Mishap mishap;
  };

  void end_transaction(const postgres::WalChange& change, std::string_view line);
  void note_rows(const Mishap& commit, const std::vector<std::uint32_t>& xids);
  void note_drops(const DatabaseToday& database, const Replacement& commit);
  bool touches_living_table(const postgres::TransactionEnded& ended) const;
  Work work_of(const std::vector<std::uint32_t>& xids) const;
  // Adds the truncations of one partition, and returns the files that it has had since the last of them.
  std::set<postgres::RelationFile> follow_files(Oid partition, postgres::RelationFile today,
                                                std::map<model::Lsn, Mishap>& truncations) const;
  std::vector<Mishap> mishaps_of(const LivingTable& table) const;

  std::vector<DatabaseToday> databases_;
  Sources sources_;
  std::map<std::uint32_t, Work> work_;  // of open transactions, and of the replacements
  std::map<model::Lsn, Replacement> replacements_;
  std::map<std::pair<Oid, Oid>, Drop> drops_;                      // by database and table
  std::map<postgres::RelationFile, std::vector<Mishap>> largest_;  // a few for each file
};

}  // namespace matriarch::operations::one_table
