// `route pgbouncer`, `haproxy` and `direct`: the services of this host, and their entry in `matriarch.routers`.
// Everything throws Failure.
#pragma once

#include "ctl/routing/route_options.hpp"
#include "ctl/routing/service.hpp"

namespace matriarch::ctl {

// Returns the clients' connection string, and more lines for people; none after a removal.
std::pair<std::string, std::string> route_by_service(Context& context, const RouteOptions& options, Changes& changes);

// This process becomes psql, in the console of this host's PgBouncer. With a command, psql runs only that.
// `pool` chooses among two; empty: the first.
[[noreturn]] void open_console(Context& context, const std::string& pool, const std::string& command);

}  // namespace matriarch::ctl
