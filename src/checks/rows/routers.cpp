// What the primary knows of the routers before it (docs/routing.md).
#include "checks/rows/rows.hpp"

namespace matriarch::checks {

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
  };
}

}  // namespace matriarch::checks
