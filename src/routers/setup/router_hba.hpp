// What `route` demands of pg_hba before it changes anything. Throws Failure.
#pragma once

#include "model/routers.hpp"
#include "routers/setup/route_options.hpp"
#include "routers/setup/service.hpp"

namespace matriarch::routers {

// Refuses if pg_hba trusts the router's address, shuts it out, or has a line that it cannot follow. What the options
// accept of that is noted in `router`; what is gone is accepted no more.
// `admitted_all`: it runs already, in an edition that admits every address. Then it asks before anybody is excluded.
void require_fitting_hba(Client& client, const std::string& cluster, const RouteOptions& options, bool admitted_all,
                         bool has_plain_clients, model::Router& router);

}  // namespace matriarch::routers
