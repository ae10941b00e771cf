// Who may use a restored table: nobody who could not use the original, either at the recovery target or now.
#pragma once

#include <set>

#include "operations/steps/table/original.hpp"

namespace matriarch::operations::one_table {

struct Grant {
  Oid object = 0;
  std::string column, grantee, privilege;  // quoted for SQL; no column: the whole object
  bool with_option = false;
  auto operator<=>(const Grant&) const = default;
};
using Grants = std::set<Grant>;

// Keyed by the OIDs that the objects have in the temporary instance.
struct Rights {
  std::map<Oid, std::string> owners;  // of the tables and sequences
  // The owners in the temporary instance, by their current names. Empty for a role that was dropped.
  std::map<Oid, std::string> former_owners;
  Grants grants;
  Words warnings;
};

// The roles of the temporary instance that still exist, each with its current name. A recreated role is a different
// role.
Texts roles_today(Session& copy, Session& living);
// The privileges in the temporary instance, except those that the live table lacks, and those that its schema would now
// let more roles use. An object whose owner was dropped goes to the session's superuser.
Rights rights_to_give(Session& copy, Session& living, const Original& original);
// Replaces whatever default privileges have granted, and throws unless the result is exactly `rights`. `made` has the
// new OID for each of the original's.
void give_rights(Session& living, const Rights& rights, const std::map<Oid, Oid>& made);
void give_rights_on_large_object(Session& copy, Session& living, const Texts& roles, Oid object);
// Recreates a dropped schema, with the owner and the privileges that it had.
void make_schema_again(Session& copy, Session& living, const std::string& schema);

}  // namespace matriarch::operations::one_table
