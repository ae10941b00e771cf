// How pg_hba applies to a router from `generate`, which is assumed to run on this host. Throws Failure.
#pragma once

#include "routers/following.hpp"
#include "routers/setup/route_options.hpp"

namespace matriarch::routers {

// Refuses a router that would admit clients that pg_hba rejects. Returns the rules for HAProxy, or nullopt for
// PgBouncer, whose file admits every address. Without `makes_calls` no member is contacted, and only the options count.
std::optional<std::vector<model::AdmissionRule>> admission_of_generated(Client& client, ClusterMonitor& monitor,
                                                                        const Following& what,
                                                                        const RouteOptions& options, bool makes_calls);

}  // namespace matriarch::routers
