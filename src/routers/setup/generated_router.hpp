// How pg_hba applies to a router of `generate`, which is taken to run on this host. Throws Failure.
#pragma once

#include "routers/following.hpp"
#include "routers/setup/route_options.hpp"

namespace matriarch::routers {

// Refuses a router that would let in whom pg_hba keeps out. Returns whom HAProxy admits; nothing for PgBouncer, whose
// file admits every address. Without `makes_calls` no member is asked, and only the options count.
std::optional<std::vector<model::AdmissionRule>> admission_of_generated(Client& client, ClusterMonitor& monitor,
                                                                        const Following& what,
                                                                        const RouteOptions& options, bool makes_calls);

}  // namespace matriarch::routers
