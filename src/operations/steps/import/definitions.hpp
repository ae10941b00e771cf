// What logical replication does not replicate: roles, databases and their schemas. They are copied once, and compared
// before each cutover.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// The options of CREATE DATABASE that reproduce the encoding and locale of the session's database.
std::string locale_clause(Session& session, int for_version);
// Excludes templates, Matriarch's own databases and those of a cloud provider.
Words databases_of_users(Session& server);
// Whether the session's database contains anything that `initdb` did not create.
bool has_contents(Session& session);
// Returns SQL, without the schema matriarch_import.
std::string dump_schema(const Sides& sides, Side side, const std::string& database);

// Leaves each database closed to applications.
void copy_definitions(Sides& sides);
// Drops the databases and roles that copy_definitions() has created.
void discard_copy(const Sides& sides);

// Returns the differences, each with its remedy.
Words compare_definitions(Sides& sides);
// Copies the passwords of the writable side to the inactive side, as far as they can be read. Returns the roles that
// could not log in to this cluster because they have no password.
Words copy_passwords(Sides& sides);
// A fingerprint that changes when a definition changes on either side, and when either server restarts or is replaced.
std::string stamp_of_definitions(Sides& sides);

}  // namespace matriarch::operations::importing
