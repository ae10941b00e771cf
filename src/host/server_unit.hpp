// Servers installed from Red Hat's and PGDG's RPMs. Each has a unit postgresql*.service that names its data directory
// in PGDATA. Matriarch can adopt such a server, and hand it back later.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "host/programs.hpp"

namespace matriarch::host {

struct ServerUnit {
  std::string name;  // postgresql-17.service
  std::string data_dir, bin_dir;
  std::string version;  // the data's major version; empty before initdb
  std::uint16_t port = 0;
  std::vector<std::string> variables;  // variables and environment files that this unit has and ours lacks
};
// The units that are running or would start at the next boot. Empty without systemd.
Result<std::vector<ServerUnit>> server_units();

// Prevents every unit with this PGDATA from starting, because it would run a node's data without the guardian. Returns
// the names of these units.
Result<std::vector<std::string>> keep_units_off(const std::string& data_dir);

// Stops the server and keeps its unit from starting. Its configuration files are renamed to NAME.before.
Result<void> take_server(const ServerUnit& unit);
// Runs the server again as it ran before take_server(). Returns the unit's name, or an empty string if no server was
// adopted or the data has since been upgraded to another major version.
Result<std::string> give_back_to_unit(const std::string& data_dir);

}  // namespace matriarch::host
