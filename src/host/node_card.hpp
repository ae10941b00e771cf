// Public information about this host's node: the URL of its API and the CA certificate that verifies it. It lets an
// unprivileged user inspect the cluster without reading a file that contains passwords.
#pragma once

#include <optional>
#include <string>

#include "host/programs.hpp"
#include "model/settings.hpp"

namespace matriarch::host {

struct NodeCard {
  std::string scope, api_url;
  std::string authority_file;  // empty: use the system's CAs
};

// The node's default run directory, used if none is configured and this one is usable.
std::string usual_run_directory(const model::Settings& settings);

// Writes DIRECTORY.json next to the node's run directory, and DIRECTORY.crt if the node has its own CA.
Result<void> write_card(const std::string& run_directory, const model::Settings& settings);
void remove_card(const std::string& run_directory);

// Returns nothing if this host has several nodes, because the choice would be ambiguous.
std::optional<NodeCard> find_card(const std::string& directory = "/run/matriarch");

}  // namespace matriarch::host
