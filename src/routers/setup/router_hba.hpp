// What `route` and `generate` demand of pg_hba before they change anything. Throws Failure.
#pragma once

#include "model/hba_rules.hpp"
#include "model/routers.hpp"
#include "routers/setup/route_options.hpp"
#include "routers/setup/service.hpp"

namespace matriarch::routers {

// Records the source address from which each member sees this host connect.
void note_sources(Client& client, const std::string& cluster, model::Router& router);

// Refuses if pg_hba trusts the router's address, rejects it, or has a line that the router cannot enforce. Risks that
// the options accept are recorded in `router`, and those that no longer exist are forgotten.
// `admitted_all`: the router already runs, in an edition that admits every address. The user is then asked before any
// client is excluded.
void require_fitting_hba(Client& client, const std::string& cluster, const RouteOptions& options, bool admitted_all,
                         bool has_plain_clients, model::Router& router);

// For a file from `generate`, which is assumed to be for this host. Refuses if the router would admit a client that
// pg_hba rejects. The members report their rules only to an administrator. For other users the check uses `of_proxy`:
// the addresses that the primary admits, if it has reported them.
void require_no_bypass(Client& client, const std::string& cluster, const RouteOptions& options,
                       const std::optional<model::HbaLines>& of_proxy, model::Router router);

}  // namespace matriarch::routers
