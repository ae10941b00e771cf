// Adds a virtual IP to this host's node, or removes it.
#pragma once

#include "client/changes.hpp"
#include "routers/setup/route_options.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

// Returns the address once every member that can become the primary has it, and otherwise an empty string. Throws
// Failure.
std::string route_by_virtual_ip(Client& client, const routers::RouteOptions& options, client::Changes& changes);

}  // namespace matriarch::setup
