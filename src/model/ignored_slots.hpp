// Replication slots that the site looks after itself: `ignore_slots` of the dynamic configuration.
#pragma once

#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

bool is_ignored(const PhysicalOrLogicalSlot& slot, const DynamicSettings& dynamic);

}  // namespace matriarch::model
