// The role that builds a table. It owns all of the table's objects until the commit, and their code runs with its
// privileges.
#pragma once

#include "operations/steps/table/rights.hpp"

namespace matriarch::operations::one_table {

// Returns the role's name, quoted for SQL. Throws Failure if a role's code would gain access to rows or privileges that
// this role does not have.
std::string choose_builder(Session& copy, Session& living, const Original& original, const Rights& rights);

}  // namespace matriarch::operations::one_table
