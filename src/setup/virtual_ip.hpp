// Gives this host's node a virtual IP, or takes it away.
#pragma once

#include "client/changes.hpp"
#include "routers/setup/route_options.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

// Returns the address once every member that may lead has it, and else nothing. Throws Failure.
std::string route_by_virtual_ip(Client& client, const routers::RouteOptions& options, client::Changes& changes);

}  // namespace matriarch::setup
