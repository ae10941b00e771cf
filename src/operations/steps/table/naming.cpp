#include "operations/steps/table/naming.hpp"

#include <boost/algorithm/hex.hpp>

namespace matriarch::operations::one_table {
namespace {

constexpr std::string_view kInvalidParameter = "22023", kUntranslatable = "22P05";

}  // namespace

Words parts_of_name(Session& session, const std::string& typed) {
  try {
    return session.ask_column(fmt::format("SELECT unnest(parse_ident({}))::name", sql_literal(typed)));
  } catch (const QueryFailed& failure) {
    if (failure.sqlstate != kInvalidParameter) throw;
    throw Failure(fmt::format(R"({} is not a valid SQL name, such as orders or shop."Open orders")", typed));
  }
}

TableName read_name(const Login& login, const WantedTable& wanted) {
  Session session(login);
  Words parts = parts_of_name(session, wanted.table);
  if (parts.size() > 3) throw Failure(wanted.table + " has too many dotted names. Use [[DATABASE.]SCHEMA.]TABLE");
  parts.insert(parts.begin(), 3 - parts.size(), "");
  if (!parts[0].empty() && !wanted.database.empty() && parts[0] != wanted.database)
    throw Failure(fmt::format("{} is not in the database {}", wanted.table, wanted.database));
  return {parts[0].empty() ? wanted.database : parts[0], parts[1], parts[2]};
}

void in_each_database(const Login& any, const LoginTo& login_to, const TableName& name,
                      const std::function<void(Session&, const std::string& database)>& look) {
  const std::string which = name.database.empty() ? "NOT datistemplate" : "datname = " + sql_literal(name.database);
  for (const std::string& database :
       ask_column(any, "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND " + which +
                           " ORDER BY 1")) {
    Session session(login_to(database));
    session.ask("SELECT set_config('client_encoding', 'UTF8', false) WHERE getdatabaseencoding() <> 'SQL_ASCII'");
    try {
      look(session, database);
    } catch (const QueryFailed& failure) {
      // No table can have a name that the database's encoding cannot represent.
      if (failure.sqlstate != kUntranslatable) throw;
    }
  }
}

std::vector<TableInCopy> tables_named(Session& session, const TableName& name, std::uint32_t oid) {
  const std::string which = oid != 0 ? fmt::format("c.oid = {}", oid)
                                     : fmt::format("relname = {0} AND {1} IN ('', nspname)", sql_literal(name.table),
                                                   sql_literal(name.schema));
  std::vector<TableInCopy> tables;
  for (const Words& row : session.ask(R"(
SELECT current_database(), format('%I.%I.%I', current_database(), nspname, relname), c.oid
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND c.oid >= 16384 AND )" +
                                      which + " ORDER BY 2"))
    tables.push_back({row[0], row[1], oid_in(row[2])});
  return tables;
}

std::string tree_of(std::uint32_t table) {
  return fmt::format(R"(WITH RECURSIVE tree (oid) AS (SELECT {}::oid
  UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = tree.oid JOIN pg_class child ON child.oid = inhrelid
    WHERE child.relkind IN ('r', 'p') AND child.relpersistence <> 't') SELECT oid FROM tree)",
                     table);
}

std::string in_utf8(Session& session, const std::string& text) {
  if (std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; })) return text;
  const Words converted = session.ask_column(fmt::format(
      "SELECT encode(convert(decode('{}', 'hex'), encoding, 'UTF8'), 'hex') FROM getdatabaseencoding() encoding "
      "WHERE encoding NOT IN ('UTF8', 'SQL_ASCII')",
      boost::algorithm::hex(text)));
  return converted.empty() ? text : boost::algorithm::unhex(converted.front());
}

std::uint32_t oid_in(const std::string& text) {
  return static_cast<std::uint32_t>(std::stoul(text));
}

}  // namespace matriarch::operations::one_table
