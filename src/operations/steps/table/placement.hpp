// Where a restored table is placed, and whether a member has enough disk space for it there.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations::one_table {

// The parts of a table that were in one tablespace. They are restored into the tablespace that now has that name.
struct Share : BytesInTablespace {
  std::uint32_t former = 0;  // the OID in the temporary instance; 0: the database's default
  std::string name = {};     // quoted for SQL
  bool is_gone = false;
  bool is_default = false;  // the parts go into the database's current default tablespace
};

// Largest first. `database` may be missing in the live cluster.
std::vector<Share> shares_of(const Login& copy, const Login& living, const std::string& database, std::uint32_t table);
// Adds up the sizes of everything that is on the same disk.
FullDisks look_for_room(const Node& node, const RoomForTable& table);
fs::path directory_of_tablespace(const Node& node, std::uint32_t tablespace);

}  // namespace matriarch::operations::one_table
