// pg_hba and pg_ident of the two sides: this cluster copies the source's rules, and no cutover may widen access.
//
// The roles that the members use to connect to each other, and that the source uses to connect to this cluster, have
// this cluster's own passwords. They keep this cluster's lines, and are not compared.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Records in the plan whether the source's rules can be read, and in the findings how they will be treated.
void plan_hba(const Sides& sides, ImportFindings& found);
// The lines for the dynamic configuration. Empty if this cluster keeps its own, because the user has changed them.
AccessFiles lines_to_take(const Sides& sides);

// On any member: the clients that the inactive side would admit but the writable side rejects, with the remedy.
Remarks compare_hba(const Sides& sides);
// A fingerprint that changes whenever the rules of either primary change.
std::string stamp_of_hba(Sides& sides);

}  // namespace matriarch::operations::importing
