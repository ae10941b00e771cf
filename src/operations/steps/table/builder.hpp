// The role that builds a table. It owns all parts until the commit, and their code runs with its rights.
#pragma once

#include "operations/steps/table/rights.hpp"

namespace matriarch::operations::one_table {

// As SQL writes it. Throws Failure if a role's code would get at rows or rights that are not that role's.
std::string choose_builder(Session& copy, Session& living, const Original& original, const Rights& rights);

}  // namespace matriarch::operations::one_table
