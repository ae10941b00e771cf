// The publications that include a new table automatically: FOR ALL TABLES and FOR TABLES IN SCHEMA.
#pragma once

#include "operations/steps/session.hpp"

namespace matriarch::operations::one_table {

// Those of the session's database, quoted for SQL. `schemas` is a condition on pg_namespace.
inline Words wide_publications(Session& session, const std::string& schemas) {
  std::string condition = "puballtables";
  if (session.connection().server_version() >= 150000)
    condition += fmt::format(
        " OR oid IN (SELECT pnpubid FROM pg_publication_namespace JOIN pg_namespace n ON n.oid = pnnspid WHERE {})",
        schemas);
  return session.ask_column("SELECT quote_ident(pubname) FROM pg_publication WHERE " + condition + " ORDER BY 1");
}

}  // namespace matriarch::operations::one_table
