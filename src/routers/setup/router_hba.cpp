#include "routers/setup/router_hba.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "client/configuring/hba_warning.hpp"
#include "host/addresses.hpp"
#include "model/admission.hpp"
#include "model/router_access.hpp"
#include "routers/connections.hpp"

namespace matriarch::routers {
namespace {

using model::Router;

std::string indented(const auto& lines) {
  return fmt::format("\n  {}", fmt::join(lines, "\n  "));
}

void judge_trust(Client& client, const client::RouterObjections& against, const model::HbaLines& accepted,
                 bool is_risked, Router& router) {
  for (const auto& [line, members] : against.perhaps_trusting) {
    client.warn("pg_hba of {} has '{}'. If that is this host, {}", fmt::join(members, ", "), line, against.danger);
  }
  Words lines;
  for (const auto& [line, members] : against.trusting) {
    if (!std::ranges::contains(accepted, line))
      lines.push_back(fmt::format("{}    (on {})", line, fmt::join(members, ", ")));
    router.trusted_lines.push_back(line);
  }
  if (lines.empty()) return;
  const std::string danger =
      fmt::format("pg_hba trusts this host's address, and every client of {} would come from there. So {}:{}",
                  router.title(), against.danger, indented(lines));
  if (!is_risked) {
    throw Failure{fmt::format(
        "{}\nNothing was changed. Take that out with `{} hba remove`, or insist with --risk-logins-without-password",
        danger, client.invocation())};
  }
  client.warn("{}", danger);
}

void judge_bypasses(Client& client, const client::RouterObjections& against, const Words& accepted, bool is_risked,
                    Router& router) {
  router.bypasses.assign(against.bypasses.begin(), against.bypasses.end());
  Words fresh = router.bypasses;
  std::erase_if(fresh, [&](const std::string& one) { return std::ranges::contains(accepted, one); });
  if (fresh.empty()) return;
  const std::string danger = fmt::format(
      "HAProxy sees only a client's address, and the server only HAProxy's. So these would get in through {}, though "
      "pg_hba keeps them out:{}",
      router.title(), indented(fresh));
  if (!is_risked) {
    throw Failure{danger +
                  "\nNothing was changed. Take `route pgbouncer`, which sees users and databases; or give this host's "
                  "address no more than its clients have; or insist with --risk-bypassing-hba"};
  }
  client.warn("{}", danger);
}

// The addresses of present clients for which no line and no option speaks.
Words clients_kept_out(const Router& router, const model::HbaLines& lines) {
  model::Surroundings surroundings;
  Words own = host::own_addresses();
  own.insert(own.end(), {"127.0.0.0/8", "::1"});
  for (const std::string& text : own) surroundings.own.push_back(model::parse_network(text).value_or("none"));
  for (const std::string& text : router.clients)
    surroundings.named.push_back(model::parse_network(text).value_or("none"));
  const auto rules =
      model::admission_by(model::parse_hba(router.is_only_for_its_host() ? Words() : lines), surroundings).rules;
  Words kept_out;
  const auto connected = must(clients_of_port(router.address.port));
  for (const std::string& address : std::set(connected.begin(), connected.end())) {
    const auto network = model::parse_network(address).value_or("");
    const auto rule = std::ranges::find_if(rules, [&](const auto& one) { return network.starts_with(one.network); });
    if (rule == rules.end() || !rule->admits()) kept_out.push_back(address + ", which is connected now");
  }
  return kept_out;
}

void confirm_exclusions(Client& client, const RouteOptions& options, const Words& excluded, const Router& router) {
  if (excluded.empty()) return;
  client.caution(
      "From now on {} admits only whom pg_hba admits, and its own host. That excludes:{}\nTo admit more, repeat "
      "this with --clients NETWORK.",
      router.title(), indented(excluded));
  if (!options.force && !client.is_dry_run() && !client.confirm("Exclude them?")) throw Failure{"nothing was changed"};
}

}  // namespace

void require_fitting_hba(Client& client, const std::string& cluster, const RouteOptions& options, bool admitted_all,
                         bool has_plain_clients, Router& router) {
  std::map<std::string, std::string> silent;
  const client::ClusterHba hba = client::gather_hba(client, *client.read(cluster), silent);
  const Words trusted = std::exchange(router.trusted_lines, {}), bypassed = std::exchange(router.bypasses, {});
  const client::RouterObjections against = client::objections_to(router, hba);
  Router before = router;
  before.edition = 2;
  judge_trust(client, against, trusted, options.risks_trust, router);
  if (!against.refusal.empty()) {
    throw Failure{fmt::format("{}\nNothing was changed. First: {} hba add --first '{}'", against.refusal,
                              client.invocation(), against.remedy)};
  }
  if (!against.widened.empty()) {
    throw Failure{fmt::format(
        "{} cannot know which addresses these lines keep out:{}\nNothing was changed. Write them with addresses, or "
        "name its clients with --clients NETWORK",
        router.title(), indented(against.widened))};
  }
  judge_bypasses(client, against, bypassed, options.risks_bypass, router);
  if (!admitted_all) return;
  Words excluded = clients_kept_out(router, against.of_proxy);
  for (const std::string& one : client::objections_to(before, hba, has_plain_clients).bypasses) {
    if (!against.bypasses.contains(one)) excluded.push_back(one);
  }
  confirm_exclusions(client, options, excluded, router);
}

}  // namespace matriarch::routers
