// Records the nodes that this node has admitted, so that it can find them again if its consensus directory is lost. A
// node that knows no peers would found another cluster of the same name.
#pragma once

#include <string>
#include <vector>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// Returns addresses such as "10.0.0.2:7400", or none if the file does not exist yet.
std::vector<std::string> peers_in(const std::string& file);
model::Result<void> add_peer(const std::string& file, const std::string& address);

}  // namespace matriarch::node_files
