// What logical replication does not carry: roles, databases and their schemas. They are copied once, and compared.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// What follows the name in CREATE DATABASE, for one with the encoding and locale of the session's.
std::string locale_clause(Session& session, int for_version);
// Without templates, ours and a provider's.
Words databases_of_users(Session& server);
// Whether the session's database has anything that `initdb` has not made.
bool has_contents(Session& session);
// As SQL, without our own.
std::string dump_schema(const Sides& sides, Side side, const std::string& database);

// Each database is closed afterwards.
void copy_definitions(Sides& sides);
// Drops the databases and roles that copy_definitions() has made.
void discard_copy(const Sides& sides);

// What differs, each with its remedy.
Words compare_definitions(Sides& sides);
// Gives the closed side the passwords of the open one, as far as they can be read. Returns the roles that could not
// log in to this cluster for lack of one.
Words copy_passwords(Sides& sides);
// Changes when a definition does on either side, and when either server starts anew or is replaced.
std::string stamp_of_definitions(Sides& sides);

}  // namespace matriarch::operations::importing
