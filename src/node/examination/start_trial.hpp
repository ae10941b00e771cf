// For `migrate`: checks whether a node could start here now, as the service's user and in its environment.
#pragma once

#include "setup/local_servers.hpp"

namespace matriarch::node {

// Checks programs and database connections. Changes nothing. REQUIRES: the process runs as root.
setup::Remarks try_start(const model::Settings& settings, const model::Cluster& cluster, const std::string& user,
                         const settings::Environment& environment);

}  // namespace matriarch::node
