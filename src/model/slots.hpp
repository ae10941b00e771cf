// Replication slots as the dynamic configuration names them: the permanent ones, and those that somebody else looks
// after.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>

#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

// By `ignore_slots` of the dynamic configuration.
bool is_ignored(const PhysicalOrLogicalSlot& slot, const DynamicSettings& dynamic);

// pg_16390_sync_16384_7405219873312204410: a subscription creates such a slot for the initial copy of a table, and
// drops it afterwards.
bool copies_a_table(const PhysicalOrLogicalSlot& slot);

struct PermanentSlot {
  bool logical = false;
  std::string database, plugin;  // of a logical one
  std::string cluster_type;      // "primary" or "standby": only in such a cluster; empty: in both
};
// Null, 0, "" and {} define a physical slot. Without a type, database and plugin together define a logical slot.
// Returns nothing for an invalid definition.
std::optional<PermanentSlot> read_permanent_slot(const boost::json::value& definition);

}  // namespace matriarch::model
