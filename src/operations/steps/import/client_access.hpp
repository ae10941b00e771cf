// pg_hba and pg_ident of the two sides: this cluster takes the source's, and no cutover widens them.
//
// The roles with which the members log in to each other, and the source to this cluster, have this cluster's own
// passwords. They keep its lines, and are not compared.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Notes in the plan whether the source's rules can be read, and in the findings what will become of them.
void plan_hba(const Sides& sides, ImportFindings& found);
// For the shared configuration. Empty if this cluster keeps its own, because the operator has changed them.
AccessFiles lines_to_take(const Sides& sides);

// On any member: whom the closed side would admit that the open side rejects, with the remedy.
Remarks compare_hba(const Sides& sides);
// Changes with the rules of either primary.
std::string stamp_of_hba(Sides& sides);

}  // namespace matriarch::operations::importing
