// A table as the restored copy has it, and the statements that make it again.
//
// Nothing of the table's owner may run here, for our session is a superuser's. Even to plan a SELECT evaluates parts of
// index expressions. So the table is only known by the catalogs, changed in them, and read by COPY.
#pragma once

#include "operations/steps/server/private_server.hpp"
#include "operations/steps/table/placement.hpp"

namespace matriarch::operations::one_table {

using Oid = std::uint32_t;

// The table itself, or a partition, index or sequence of it.
struct Part {
  enum class Kind { kTable, kPartitioned, kIndex, kSequence };
  Kind kind = Kind::kTable;
  std::string name;                   // as the catalog has it
  std::string schema, there, staged;  // as SQL writes them: its schema, its name in the copy and in the statements
  bool is_unlogged = false;
  Words columns = {};  // without virtual ones

  bool is_table() const { return kind == Kind::kTable || kind == Kind::kPartitioned; }
};

// The statements make each part under its own name, but in a staging schema: one for each schema of the original.
struct Original {
  Oid root = 0;
  std::map<Oid, Part> parts;
  Texts schemas;  // by their staging schemas
  std::vector<Share> shares = {};
  std::string before_rows = {}, after_rows = {};
  Words late_constraints = {};  // the OIDs of those that after_rows adds, and so tries on the rows
  // What would tie it to living tables is in neither: the statements for that, and the names of the rest.
  Words left_out = {}, former_users = {};
  Words warnings = {};
};

// Undoes what an interrupted read_original() has left in that database of the copy, and ends its prepared
// transactions, whose locks nobody else would release.
void free_tables(Session& copy);
// `set_whole` is told false before a change that free_tables() could not undo, and true when that is undone. Throws
// Failure.
Original read_original(const PrivateServer& server, const std::string& database, Oid table, std::vector<Share> shares,
                       const std::function<void(bool)>& set_whole);

template <typename Oids>
std::string oid_array(const Oids& oids) {
  return fmt::format("'{{{}}}'::oid[]", fmt::join(oids, ","));
}

}  // namespace matriarch::operations::one_table
