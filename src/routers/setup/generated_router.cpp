#include "routers/setup/generated_router.hpp"

#include "routers/admitted_clients.hpp"
#include "routers/setup/router_hba.hpp"

namespace matriarch::routers {
namespace {

// The addresses that the primary admits. A primary that is just starting needs a moment.
std::optional<model::HbaLines> hba_of_primary(Client& client, ClusterMonitor& monitor) {
  for (auto wait = client.waiting(std::chrono::seconds(5), model::Milliseconds(200)); wait.again();) {
    if (!monitor.targets(std::nullopt)) continue;
    if (const auto& lines = monitor.proxy_hba()) return lines;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::vector<model::AdmissionRule>> admission_of_generated(Client& client, ClusterMonitor& monitor,
                                                                        const Following& what,
                                                                        const RouteOptions& options, bool makes_calls) {
  const bool is_pooler = what.router == model::RouterKind::kPgbouncer;
  const bool asks_members = makes_calls && !what.is_only_for_its_host;
  const auto lines = asks_members ? hba_of_primary(client, monitor) : std::nullopt;
  if (!is_pooler && !lines && !what.is_only_for_its_host) {
    if (what.clients.empty()) throw Failure{std::string(kHbaIsUnknown)};
    client.warn(
        "could not get pg_hba from the primary, so HAProxy admits only this host and the networks of --clients");
  }
  if (asks_members) {
    require_no_bypass(client, monitor.cluster().scope, options, lines,
                      {.kind = is_pooler ? model::RouterKind::kPgbouncer : model::RouterKind::kHaproxy,
                       .address = {"", what.port},
                       .edition = is_pooler ? 1 : model::kRouterEdition,  // edition 1 admits every address
                       .clients = options.clients});
  }
  if (is_pooler) return std::nullopt;
  AdmittedClients clients(client, std::nullopt, what.clients, what.is_only_for_its_host);
  if (lines) must(clients.take(*lines));
  return clients.now(monitor.cluster()).rules;
}

}  // namespace matriarch::routers
