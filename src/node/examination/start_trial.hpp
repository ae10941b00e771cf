// For `migrate`: what a node would find if it started here now, tried as the service's user and in its environment.
#pragma once

#include "setup/local_servers.hpp"

namespace matriarch::node {

// Programs and logins. Changes nothing. REQUIRES: this is root.
setup::Remarks try_start(const model::Settings& settings, const model::Cluster& cluster, const std::string& user,
                         const settings::Environment& environment);

}  // namespace matriarch::node
