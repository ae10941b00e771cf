// What WAL records say about tables: which files a transaction has created and dropped, and in which it changed rows.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "model/lsn.hpp"

namespace matriarch::postgres {

// A relation's storage. Its number is the relation's OID at first; TRUNCATE and each rewrite give it another.
struct RelationFile {
  std::uint32_t database = 0, number = 0;
  auto operator<=>(const RelationFile&) const = default;
};

struct PlacedFile {
  RelationFile file;
  std::uint32_t tablespace = 0;  // 0: pg_default
  bool operator==(const PlacedFile&) const = default;
};

struct FileMade {
  PlacedFile made;
};
// Only ACCESS EXCLUSIVE locks are in the WAL.
struct LockTaken {
  std::uint32_t relation = 0;
};
struct RowChanged {
  RelationFile file;
  bool is_deleted = false;  // else updated
};
struct TransactionEnded {
  bool is_committed = false;
  std::vector<std::uint32_t> subtransactions = {};
  std::vector<PlacedFile> dropped = {};
  std::vector<std::uint32_t> relations = {};  // the OIDs of those whose definition it has touched
};

struct WalChange {
  model::Lsn lsn;
  std::uint32_t xid = 0;
  std::variant<FileMade, LockTaken, RowChanged, TransactionEnded> what;
};

// A line of pg_waldump for the resource managers Storage, Standby, Heap and Transaction. Nothing for other records.
std::optional<WalChange> parse_wal_change(std::string_view line);

// Returns those bytes of WAL, which lie in one file; fewer if they are not there.
using ReadWal = std::function<std::string(model::Lsn from, std::size_t size)>;
// The record that begins there, without the headers of the pages. It is cut short where the WAL is.
std::string wal_record_at(model::Lsn start, std::uint64_t segment_size, const ReadWal& read);

// A row of pg_class or pg_namespace that a commit has changed.
//
// No record has the name of a dropped table. But the commit record has cache invalidation messages for the standbys:
// for each row, one with the hash of its OID, and then one with the hash of its name. pg_waldump does not print these
// hashes (catcache.c, sinval.h).
struct CatalogRow {
  std::uint32_t oid = 0;
  std::uint32_t name_key = 0;  // of a schema: SQL's hashname() of its name. Of a table: see schema_if_named()
};
// Everything that looks like such a row of that database. Most belong to other catalogs, so the caller must know the
// OID.
std::vector<CatalogRow> catalog_rows_in(std::string_view commit_record, std::uint32_t database);
// The OID of the table's schema, if the table's name has that hashname(). Otherwise a number that means nothing.
std::uint32_t schema_if_named(const CatalogRow& table, std::uint32_t hash_of_name);

}  // namespace matriarch::postgres
