// What `route` and `generate` demand of pg_hba before they change anything. Throws Failure.
#pragma once

#include "model/hba_rules.hpp"
#include "model/routers.hpp"
#include "routers/setup/route_options.hpp"
#include "routers/setup/service.hpp"

namespace matriarch::routers {

// Notes from which address each member sees this host come.
void note_sources(Client& client, const std::string& cluster, model::Router& router);

// Refuses if pg_hba trusts the router's address, shuts it out, or has a line that it cannot follow. What the options
// accept of that is noted in `router`; what is gone is accepted no more.
// `admitted_all`: it runs already, in an edition that admits every address. Then it asks before anybody is excluded.
void require_fitting_hba(Client& client, const std::string& cluster, const RouteOptions& options, bool admitted_all,
                         bool has_plain_clients, model::Router& router);

// For a file of `generate`, which is taken to be for this host. Refuses if the router would let in somebody whom pg_hba
// keeps out. The members tell their rules only to an administrator. For others it judges by `of_proxy`: the addresses
// that the primary admits, if it has told them.
void require_no_bypass(Client& client, const std::string& cluster, const RouteOptions& options,
                       const std::optional<model::HbaLines>& of_proxy, model::Router router);

}  // namespace matriarch::routers
