// The large objects that a table's rows name, by a column of the type oid or lo.
#pragma once

#include "operations/steps/session.hpp"

namespace matriarch::operations::one_table {

// Makes those that the copy has and the living database lacks, with their OIDs, owners and grants. `named` is a query
// for OIDs in the living database. Returns how many they were. REQUIRES: both sessions are in a transaction.
std::uint64_t bring_large_objects(Session& copy, Session& living, const std::string& named,
                                  const std::function<void(std::size_t bytes)>& passed);

struct UnlikeObjects {
  std::uint64_t missing = 0, changed = 0;
};
// Of all that the copy's database has, whoever names them. REQUIRES: neither session is in a transaction.
UnlikeObjects compare_large_objects(Session& copy, Session& living);

}  // namespace matriarch::operations::one_table
