// The slot of each imported database, on either side. In a Matriarch cluster it is a permanent slot, so the standbys
// keep copies.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

bool has_slot(Database& database, Side side);
// Creates the slot unless it exists. Never call this for a side that already has a subscriber, because changes would be
// missing.
void make_slot(Database& database, Side side);
// Empty unless a WAL sender still holds the inactive side's slot, as when the subscriber's host failed during the
// cutover.
std::string why_slot_is_held(Database& database);
// Waits until each server of the side that responds at first has all the slots. A member may keep no slots at all, so
// this gives up after a minute, and names the servers that lack them.
Remarks await_copies_of_slots(const Sides& sides, Side side);

}  // namespace matriarch::operations::importing
