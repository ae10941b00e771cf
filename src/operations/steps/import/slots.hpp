// The slot of each imported database, on either side. In a cluster it is permanent, so the standbys keep copies.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

bool has_slot(Database& database, Side side);
// Unless it is there. Never on a side that is followed: changes would be missing.
void make_slot(Database& database, Side side);
// Empty unless a sender still has the closed side's slot, as for a subscriber whose host was lost at the cut.
std::string why_slot_is_held(Database& database);
// Until each server of that side that answers at first has all the slots. It gives up after a minute, for a member may
// be one that keeps none, and then names those that lack them.
Remarks await_copies_of_slots(const Sides& sides, Side side);

}  // namespace matriarch::operations::importing
