// Checks of what the primary knows about the routers in front of it (docs/connecting.md).
#include "model/routers.hpp"

#include <fmt/format.h>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

Findings routers_outdated(const Look& look) {
  Findings findings;
  for (const model::Router& router : model::routers_in(look.dynamic.document)) {
    if (!router.is_outdated() || router.kind == model::RouterKind::kDirect) continue;
    Step again = router.route_again();
    again.remark =
        "upgrade the package there first; this restarts the router" + (again.remark.empty() ? "" : "; " + again.remark);
    findings.push_back({.text = fmt::format("{} was set up by an earlier version, and {}", router.title(),
                                            router.follows_hba() ? "can miss changes to pg_hba"
                                                                 : "does not enforce pg_hba for its clients"),
                        .next = Steps{again}});
  }
  return findings;
}

}  // namespace

std::vector<Check> router_rows() {
  const Step ask_services{"{ask routers}",
                          "if that host no longer exists: {matriarch} route PROGRAM --remove --name HOST"};
  return {
      {"router_astray", Verdict::kRisk, "the server that each router points to",
       "A router does not send clients to the primary.", ask_services, by_probe("router_astray")},
      {"router_paused",
       Verdict::kRisk,
       "each PgBouncer's state",
       "A PgBouncer is paused, so its clients are waiting.",
       {"run RESUME in PgBouncer's admin console", "unless a switchover or a restart is in progress"},
       by_probe("router_paused")},
      {"router_trusted", Verdict::kRisk, "each member's pg_hba for the routers' addresses, and PgBouncer's auth_type",
       "A router's clients can connect without a password.",
       Step::command("{matriarch} hba list", "remove that line, or add a line that requires a password before it"),
       by_probe("router_trusted")},
      {"router_shut_out", Verdict::kRisk,
       "each member's pg_hba, for PgBouncer's own role and for addresses that a router cannot determine",
       "pg_hba prevents a PgBouncer from looking up users, or a router rejects clients that pg_hba allows.",
       Step::incomplete("{matriarch} hba add LINE", "for +matriarch_pgbouncer"), by_probe("router_shut_out")},
      {"router_bypasses_hba", Verdict::kRisk, "each member's pg_hba, for clients that a router cannot distinguish",
       "A router admits clients that pg_hba rejects.",
       Step::command("{matriarch} hba list",
                     "give the router's address no more access than its clients have; or use PgBouncer, which can "
                     "distinguish users; or repeat `route haproxy` with --risk-bypassing-hba"),
       by_probe("router_bypasses_hba")},
      {"pool_unguarded",
       Verdict::kRisk,
       "each PgBouncer's session reset, and each member's matriarch_commits module",
       "In a transaction pool, a client's session state leaks to the next client, or is lost without an error.",
       {"on the router's host: {matriarch} route pgbouncer --pool session",
        "the server then needs a connection for each client. Or keep the pool, and load the module of "
        "matriarch.protect_commits with {matriarch} rolling-restart; or accept the risk with "
        "--risk-lost-session-state"},
       by_probe("pool_unguarded")},
      {"router_outdated",
       Verdict::kWarn,
       "the list of routers",
       "A router was set up by an earlier version of Matriarch.",
       {"on the router's host: {matriarch} route PROGRAM"},
       with_store(routers_outdated)},
      {"router_not_followed", Verdict::kWarn, "the router agent of each router that `route` has set up",
       "A router agent is unreachable or failing, so its router may miss a change.", ask_services,
       by_probe("router_not_followed")},
      {"prepared_statements",
       Verdict::kWarn,
       "each PgBouncer's support for prepared statements",
       "A PgBouncer in transaction mode does not support prepared statements.",
       {"use PgBouncer 1.22 or later, with max_prepared_statements above 0",
        "repeating `route pgbouncer` after the upgrade sets it; or use the session pool, or the connection strings of "
        "`dsn --via pgbouncer --for DRIVER`"},
       by_probe("prepared_statements"),
       Depth::kDoctor},
      {"pgbouncer_version",
       Verdict::kWarn,
       "each PgBouncer's version and settings, and the changelog of its package",
       "A PgBouncer has a known bug or vulnerability that its configuration does not avoid.",
       {"on the router's host: upgrade PgBouncer, then repeat {matriarch} route pgbouncer for each pool",
        "1.26.2 has all the fixes. PostgreSQL's own package repository has the newest version"},
       by_probe("pgbouncer_version"),
       Depth::kDoctor},
  };
}

}  // namespace matriarch::checks
