#include "ctl/routing/router_hba.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "ctl/configuring/hba_warning.hpp"
#include "ctl/nodes/new_node.hpp"
#include "host/addresses.hpp"
#include "model/admission.hpp"
#include "model/router_access.hpp"
#include "routers/connections.hpp"

namespace matriarch::ctl {
namespace {

using model::Router;

std::string indented(const auto& lines) {
  return fmt::format("\n  {}", fmt::join(lines, "\n  "));
}

void judge_trust(Context& context, const RouterObjections& against, const model::HbaLines& accepted, bool is_risked,
                 Router& router) {
  for (const auto& [line, members] : against.perhaps_trusting) {
    fmt::print(context.streams().err, "Warning: pg_hba of {} has '{}'. If that is this host, {}\n",
               fmt::join(members, ", "), line, against.danger);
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
        danger, context.invocation())};
  }
  fmt::print(context.streams().err, "Warning: {}\n", danger);
}

void judge_bypasses(Context& context, const RouterObjections& against, const Words& accepted, bool is_risked,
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
  fmt::print(context.streams().err, "Warning: {}\n", danger);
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
  const auto connected = must(routers::clients_of_port(router.address.port));
  for (const std::string& address : std::set(connected.begin(), connected.end())) {
    const auto client = model::parse_network(address).value_or("");
    const auto rule = std::ranges::find_if(rules, [&](const auto& one) { return client.starts_with(one.network); });
    if (rule == rules.end() || !rule->admits()) kept_out.push_back(address + ", which is connected now");
  }
  return kept_out;
}

void confirm_exclusions(Context& context, const RouteOptions& options, const Words& excluded, const Router& router) {
  if (excluded.empty()) return;
  fmt::print(context.streams().err,
             "From now on {} admits only whom pg_hba admits, and its own host. That excludes:{}\nTo admit more, repeat "
             "this with --clients NETWORK.\n",
             router.title(), indented(excluded));
  if (!options.force && !context.is_dry_run() && !context.prompt().confirm("Exclude them?"))
    throw Failure{"nothing was changed"};
}

}  // namespace

void require_fitting_hba(Context& context, const std::string& cluster, const RouteOptions& options, bool admitted_all,
                         bool has_plain_clients, Router& router) {
  std::map<std::string, std::string> silent;
  const ClusterHba hba = gather_hba(context, *context.read(cluster), silent);
  const Words trusted = std::exchange(router.trusted_lines, {}), bypassed = std::exchange(router.bypasses, {});
  const RouterObjections against = objections_to(router, hba);
  Router before = router;
  before.edition = 2;
  judge_trust(context, against, trusted, options.risks_trust, router);
  if (!against.refusal.empty()) {
    throw Failure{fmt::format("{}\nNothing was changed. First: {} hba add --first '{}'", against.refusal,
                              context.invocation(), against.remedy)};
  }
  if (!against.widened.empty()) {
    throw Failure{fmt::format(
        "{} cannot know which addresses these lines keep out:{}\nNothing was changed. Write them with addresses, or "
        "name its clients with --clients NETWORK",
        router.title(), indented(against.widened))};
  }
  judge_bypasses(context, against, bypassed, options.risks_bypass, router);
  if (!admitted_all) return;
  Words excluded = clients_kept_out(router, against.of_proxy);
  for (const std::string& one : objections_to(before, hba, has_plain_clients).bypasses) {
    if (!against.bypasses.contains(one)) excluded.push_back(one);
  }
  confirm_exclusions(context, options, excluded, router);
}

}  // namespace matriarch::ctl
