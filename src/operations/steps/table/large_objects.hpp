// The large objects that a table's rows refer to, in a column of type oid or lo.
#pragma once

#include "operations/steps/session.hpp"

namespace matriarch::operations::one_table {

// Creates the large objects that the temporary instance has and the live database lacks, with their OIDs, owners and
// grants. `named` is a query for OIDs in the live database. Returns how many were created. REQUIRES: both sessions are
// in a transaction.
std::uint64_t bring_large_objects(Session& copy, Session& living, const std::string& named,
                                  const std::function<void(std::size_t bytes)>& passed);

struct UnlikeObjects {
  std::uint64_t missing = 0, changed = 0;
};
// Compares all large objects of the database in the temporary instance, whatever refers to them. REQUIRES: neither
// session is in a transaction.
UnlikeObjects compare_large_objects(Session& copy, Session& living);

}  // namespace matriarch::operations::one_table
