// `migrate finish`: moves a node from Patroni's unit to matriarch@CLUSTER, keeping the user's settings of that unit.
#pragma once

#include <string>
#include <string_view>

#include "host/patroni_unit.hpp"
#include "model/settings.hpp"

namespace matriarch::host {

// Returns a drop-in with the user's lines from `systemctl cat`: variables, limits, dependencies and hooks. Settings
// that Matriarch's own unit defines are omitted, and so are conditions that name Patroni's files.
std::string inherited_settings(const PatroniUnit& unit, std::string_view unit_files);
Result<std::string> inherited_settings(const PatroniUnit& unit);

// Other units that are tied to Patroni's unit. These dependencies cannot be carried over.
struct TiedUnits {
  std::set<std::string> stop_with_it, start_with_it;
};
Result<TiedUnits> units_tied_to(const PatroniUnit& unit);

// Writes the node's files and switches units in a single systemd job. If the new unit does not start, the files are
// removed and the former unit is started again.
Result<void> switch_to_own_unit(const PatroniUnit& unit, const model::Settings& node, const std::string& configuration);
// Prevents Patroni's unit from starting as long as the node's configuration file exists.
Result<void> retire(const PatroniUnit& unit, const std::string& cluster);

}  // namespace matriarch::host
