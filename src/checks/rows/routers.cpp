// What the primary knows of the routers before it (docs/routing.md).
#include "model/routers.hpp"

#include <fmt/format.h>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

Findings routers_outdated(const Look& look) {
  Findings findings;
  for (const model::Router& router : model::routers_in(look.dynamic.document)) {
    if (!router.is_outdated()) continue;
    findings.push_back(
        {.text =
             fmt::format("{} was set up by an earlier version, and it is not known whom it lets in", router.title()),
         .next = Steps{{fmt::format("on {}: {{matriarch}} route {}", router.host_name(), to_text(router.kind)),
                        "upgrade the package there first; this restarts the router"}}});
  }
  return findings;
}

}  // namespace

std::vector<Check> router_rows() {
  const Step ask_services{"on the router's host: systemctl status 'matriarch-*'",
                          "for a host that is gone: {matriarch} route PROGRAM --remove --name HOST"};
  return {
      {"router_astray", Verdict::kRisk, "where each router leads", "A router does not lead to the primary.",
       ask_services, by_probe("router_astray")},
      {"router_paused",
       Verdict::kRisk,
       "each PgBouncer's state",
       "A PgBouncer holds its clients.",
       {"in its console: RESUME", "unless a switchover or a restart is under way"},
       by_probe("router_paused")},
      {"router_trusted",
       Verdict::kRisk,
       "each member's pg_hba, for the addresses of the routers, and PgBouncer's auth_type",
       "A router's clients get in without a secret.",
       {"{matriarch} hba list", "remove that line, or add one with a password before it"},
       by_probe("router_trusted")},
      {"router_shut_out",
       Verdict::kRisk,
       "each member's pg_hba, for PgBouncer's own login",
       "A PgBouncer is kept from reading the users.",
       {"{matriarch} hba add LINE", "for +matriarch_pgbouncer"},
       by_probe("router_shut_out")},
      {"router_outdated",
       Verdict::kWarn,
       "the list of routers",
       "A router was set up by an earlier version.",
       {"on the router's host: {matriarch} route PROGRAM"},
       with_store(routers_outdated)},
      {"router_not_followed", Verdict::kWarn, "the follower of each router that `route` has set up",
       "Nobody would tell a router of a change.", ask_services, by_probe("router_not_followed")},
      {"prepared_statements",
       Verdict::kWarn,
       "each PgBouncer's prepared statements",
       "A PgBouncer in transaction mode cannot carry prepared statements.",
       {"take PgBouncer 1.21 or later, with max_prepared_statements above 0",
        "or turn them off in the drivers: prepareThreshold=0 for JDBC"},
       by_probe("prepared_statements"),
       Depth::kDoctor},
      {"pools_exceed_server",
       Verdict::kWarn,
       "the limits of each PgBouncer of `route`",
       "The pools together can take all connections of the server.",
       {"lower max_db_connections in each PgBouncer's site.ini", "or raise max_connections"},
       by_probe("pools_exceed_server"),
       Depth::kDoctor},
  };
}

}  // namespace matriarch::checks
