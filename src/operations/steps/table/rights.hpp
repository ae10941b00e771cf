// Who may use a table that comes back: nobody who could not use the original, then or today.
#pragma once

#include <set>

#include "operations/steps/table/original.hpp"

namespace matriarch::operations::one_table {

struct Grant {
  Oid object = 0;
  std::string column, grantee, privilege;  // as SQL writes them; no column: the whole object
  bool with_option = false;
  auto operator<=>(const Grant&) const = default;
};
using Grants = std::set<Grant>;

// By the OIDs that the objects have in the copy.
struct Rights {
  std::map<Oid, std::string> owners;         // of the tables and sequences
  std::map<Oid, std::string> former_owners;  // those of the copy, as they are named today; empty: it is gone
  Grants grants;
  Words warnings;
};

// The roles of the copy that are still there, each with the name that it has today. One that was made again is another.
Texts roles_today(Session& copy, Session& living);
// Those of the copy, less what the living table lacks, and less what its schema would now let more roles use. What has
// lost its owner goes to the session's superuser.
Rights rights_to_give(Session& copy, Session& living, const Original& original);
// Replaces whatever default privileges have granted, and throws unless the result is exactly `rights`. `made` has the
// new OID for each of the original's.
void give_rights(Session& living, const Rights& rights, const std::map<Oid, Oid>& made);
void give_rights_on_large_object(Session& copy, Session& living, const Texts& roles, Oid object);
// Makes a schema that has been dropped, with the owner and the rights that it had.
void make_schema_again(Session& copy, Session& living, const std::string& schema);

}  // namespace matriarch::operations::one_table
