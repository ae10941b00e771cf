// Resolves the name that the user has typed to the tables that it may mean, in the live cluster or in a temporary
// instance.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/session.hpp"

namespace matriarch::operations::one_table {

// Each part is spelled as in the catalog. An empty part matches anything.
struct TableName {
  std::string database, schema, table;
};

// The connection parameters for a database of one server.
using LoginTo = std::function<Login(const std::string& database)>;

// The server parses the name, as it would in a statement. Throws Failure if the name is invalid.
Words parts_of_name(Session& session, const std::string& typed);
TableName read_name(const Login& login, const WantedTable& wanted);

// Calls `look` for each database that may be meant, with a session in which names are UTF-8.
void in_each_database(const Login& any, const LoginTo& login_to, const TableName& name,
                      const std::function<void(Session&, const std::string& database)>& look);
// With an `oid`, the table that has it; otherwise those of that name.
std::vector<TableInCopy> tables_named(Session& session, const TableName& name, std::uint32_t oid = 0);
// A query for the OIDs of the table and of all its partitions and children, except foreign tables.
std::string tree_of(std::uint32_t table);
// Converts a message for the user, whose names are in the encoding of the session's database, to UTF-8.
std::string in_utf8(Session& session, const std::string& text);
std::uint32_t oid_in(const std::string& text);

}  // namespace matriarch::operations::one_table
