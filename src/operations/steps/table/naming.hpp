// From the name that the operator has typed to the tables that it may mean, in the living cluster or in a copy.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/session.hpp"

namespace matriarch::operations::one_table {

// Each part is as the catalog has it. An empty one stands for any.
struct TableName {
  std::string database, schema, table;
};

// The login for a database of one server.
using LoginTo = std::function<Login(const std::string& database)>;

// The server reads it, as it would in a statement. Throws Failure for what is no name.
Words parts_of_name(Session& session, const std::string& typed);
TableName read_name(const Login& login, const WantedTable& wanted);

// Calls `look` for each database that may be meant, with a session in which names are UTF-8.
void in_each_database(const Login& any, const LoginTo& login_to, const TableName& name,
                      const std::function<void(Session&, const std::string& database)>& look);
// With an `oid`, the table that has it; otherwise those of that name.
std::vector<TableInCopy> tables_named(Session& session, const TableName& name, std::uint32_t oid = 0);
// A query for the OIDs of that table and of all its partitions and children, but foreign ones.
std::string tree_of(std::uint32_t table);
// For the operator, a text with names in the encoding of the session's database.
std::string in_utf8(Session& session, const std::string& text);
std::uint32_t oid_in(const std::string& text);

}  // namespace matriarch::operations::one_table
