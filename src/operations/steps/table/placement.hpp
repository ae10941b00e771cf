// Where a table that comes back is put, and whether a member has room for it there.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations::one_table {

// The parts of a table that were in one tablespace. They return to the one that has its name today.
struct Share : BytesInTablespace {
  std::uint32_t former = 0;  // the OID in the copy; 0: it was the database's default
  std::string name = {};     // as SQL writes it
  bool is_gone = false;
  bool is_default = false;  // they come into the default tablespace that the database has today
};

// The largest first. `database` may be missing in the living cluster.
std::vector<Share> shares_of(const Login& copy, const Login& living, const std::string& database, std::uint32_t table);
// What lies on one disk is added up.
FullDisks look_for_room(const Node& node, const RoomForTable& table);
fs::path directory_of_tablespace(const Node& node, std::uint32_t tablespace);

}  // namespace matriarch::operations::one_table
