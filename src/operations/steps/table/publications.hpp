// The publications that take in a new table by themselves: those for all tables, or for all of a schema.
#pragma once

#include "operations/steps/session.hpp"

namespace matriarch::operations::one_table {

// In the session's database, as SQL writes them. `schemas` is a condition on pg_namespace.
inline Words wide_publications(Session& session, const std::string& schemas) {
  std::string condition = "puballtables";
  if (session.connection().server_version() >= 150000)
    condition += fmt::format(
        " OR oid IN (SELECT pnpubid FROM pg_publication_namespace JOIN pg_namespace n ON n.oid = pnnspid WHERE {})",
        schemas);
  return session.ask_column("SELECT quote_ident(pubname) FROM pg_publication WHERE " + condition + " ORDER BY 1");
}

}  // namespace matriarch::operations::one_table
