// `route pgbouncer`, `haproxy` and `direct`: the services of this host, and their entry in `matriarch.routers`.
// Everything throws Failure.
#pragma once

#include "routers/setup/route_options.hpp"
#include "routers/setup/service.hpp"

namespace matriarch::routers {

// Returns the clients' connection string, and further lines for the user. Both are empty after a removal.
std::pair<std::string, std::string> route_by_service(Client& client, const RouteOptions& options,
                                                     client::Changes& changes);

}  // namespace matriarch::routers
