// The nodes that this one has let in, so that it finds them again should its own consensus directory be lost: a node
// that knows of nobody would found another cluster of the same name.
#pragma once

#include <string>
#include <vector>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// "10.0.0.2:7400"; none where there is no such file yet.
std::vector<std::string> peers_in(const std::string& file);
model::Result<void> add_peer(const std::string& file, const std::string& address);

}  // namespace matriarch::node_files
