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
  std::map<Oid, std::string> owners;  // of the tables and sequences
  Grants grants;
  Words warnings;
};

// Those of the copy, less what the living table has lost since, and less what its schema would now let more roles use.
// Throws Failure if an owner is missing.
Rights rights_to_give(Session& copy, Session& living, const Original& original);
// Replaces whatever default privileges have granted, and throws unless the result is exactly `rights`. `made` has the
// new OID for each of the original's.
void give_rights(Session& living, const Rights& rights, const std::map<Oid, Oid>& made);
// Makes a schema that has been dropped, with the owner and the rights that it had.
void make_schema_again(Session& copy, Session& living, const std::string& schema);

}  // namespace matriarch::operations::one_table
