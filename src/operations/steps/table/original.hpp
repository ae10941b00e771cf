// A table as it is in the temporary instance, and the statements that recreate it.
//
// No code of the table's owner may run here, because our session is a superuser's. Even planning a SELECT evaluates
// parts of index expressions. So the table is inspected and changed only through the catalogs, and read only with COPY.
#pragma once

#include "operations/steps/server/private_server.hpp"
#include "operations/steps/table/placement.hpp"

namespace matriarch::operations::one_table {

using Oid = std::uint32_t;

// The table itself, or a partition, index or sequence of it.
struct Part {
  enum class Kind { kTable, kPartitioned, kIndex, kSequence };
  Kind kind = Kind::kTable;
  std::string name;  // as the catalog has it
  // Quoted for SQL: its schema, its name in the temporary instance, and its name in the statements.
  std::string schema, there, staged;
  bool is_unlogged = false;
  Words columns = {};  // without virtual ones

  bool is_table() const { return kind == Kind::kTable || kind == Kind::kPartitioned; }
};

// The statements create each part under its own name, but in a staging schema: one for each schema of the original.
struct Original {
  Oid root = 0;
  std::map<Oid, Part> parts;
  Texts schemas;  // by their staging schemas
  std::vector<Share> shares = {};
  std::string before_rows = {}, after_rows = {};
  Words late_constraints = {};  // the OIDs of the constraints that after_rows adds, and so validates
  // Neither script contains objects that would tie the table to live tables. These are the statements for such objects,
  // and the names of the others that used the table.
  Words left_out = {}, former_users = {};
  Words warnings = {};
};

// Undoes what an interrupted read_original() has left in this database of the temporary instance. It also rolls back
// the prepared transactions, whose locks nobody else would release.
void free_tables(Session& copy);
// Calls `set_whole` with false before a change that free_tables() could not undo, and with true when that change has
// been undone. Throws Failure.
Original read_original(const PrivateServer& server, const std::string& database, Oid table, std::vector<Share> shares,
                       const std::function<void(bool)>& set_whole);

template <typename Oids>
std::string oid_array(const Oids& oids) {
  return fmt::format("'{{{}}}'::oid[]", fmt::join(oids, ","));
}

}  // namespace matriarch::operations::one_table
