// Replication slots that somebody else looks after.
#pragma once

#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

// By `ignore_slots` of the dynamic configuration.
bool is_ignored(const PhysicalOrLogicalSlot& slot, const DynamicSettings& dynamic);

// pg_16390_sync_16384_7405219873312204410: a subscription makes it for the first copy of a table, and drops it.
bool copies_a_table(const PhysicalOrLogicalSlot& slot);

}  // namespace matriarch::model
