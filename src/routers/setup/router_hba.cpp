#include "routers/setup/router_hba.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "client/configuring/hba_warning.hpp"
#include "host/addresses.hpp"
#include "model/admission.hpp"
#include "model/router_access.hpp"
#include "routers/addresses.hpp"
#include "routers/connections.hpp"
#include "routers/members.hpp"

namespace matriarch::routers {
namespace {

using model::Router;

std::string indented(const auto& lines) {
  return fmt::format("\n  {}", fmt::join(lines, "\n  "));
}

void judge_trust(Client& client, const client::RouterObjections& against, const model::HbaLines& accepted,
                 bool is_risked, Router& router) {
  for (const auto& [line, members] : against.perhaps_trusting) {
    client.warn("pg_hba on {} has the line '{}'. If it matches this host, {}", fmt::join(members, ", "), line,
                against.danger);
  }
  Words lines;
  for (const auto& [line, members] : against.trusting) {
    if (!std::ranges::contains(accepted, line))
      lines.push_back(fmt::format("{}    (on {})", line, fmt::join(members, ", ")));
    router.trusted_lines.push_back(line);
  }
  if (lines.empty()) return;
  const std::string danger =
      fmt::format("pg_hba trusts this host's address, and every client of {} would connect from that address. So {}:{}",
                  router.title(), against.danger, indented(lines));
  if (!is_risked) {
    throw Failure{
        fmt::format("{}\nNothing was changed. Remove these lines with `{} hba remove`, or accept the risk with "
                    "--risk-logins-without-password",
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
      "{}. These clients could therefore connect through {}, although pg_hba rejects them:{}",
      router.is_pooler() ? "This configuration does not enforce pg_hba, and the server sees only PgBouncer's address"
                         : "HAProxy sees only a client's address, and the server sees only HAProxy's address",
      router.title(), indented(fresh));
  if (!is_risked) {
    throw Failure{
        danger +
        "\nNothing was changed. Use `route pgbouncer`, which can check users and databases; or give this host's "
        "address no more access in pg_hba than its clients have; or accept the risk with --risk-bypassing-hba"};
  }
  client.warn("{}", danger);
}

// The addresses of currently connected clients that no line and no option admits.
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
      "From now on, {} admits only the clients that pg_hba admits, and those on its own host. This excludes:{}\nTo "
      "admit more clients, repeat this command with --clients NETWORK.",
      router.title(), indented(excluded));
  if (!options.force && !client.is_dry_run() && !client.confirm("Exclude these clients?"))
    throw Failure{"nothing was changed"};
}

// A change of pg_hba is written a moment before its reload.
client::ClusterHba settled_hba(Client& client, const std::string& cluster) {
  const auto has_doubt = [](const auto& member) { return member.second.contains("doubt"); };
  std::map<std::string, std::string> silent;
  client::ClusterHba hba = client::gather_hba(client, *client.read(cluster), silent);
  for (auto wait = client.waiting(std::chrono::seconds(3), model::Milliseconds(300));
       std::ranges::any_of(hba.members, has_doubt) && wait.again();)
    hba = client::ask_about_hba(client, *client.read(cluster), silent, {});
  return hba;
}

void require_known_rules(Client& client, const client::RouterObjections& against) {
  for (const auto& [member, doubt] : against.doubts) {
    throw Failure{fmt::format(
        "cannot tell which pg_hba is in force on {}: {}.\nNothing was changed. Check that file, and run `{} reload`",
        member, doubt, client.invocation())};
  }
  if (against.with_unread_files.empty()) return;
  client.warn(
      "could not check the files that pg_hba includes on {}: PostgreSQL is down there, or Matriarch is an earlier "
      "version",
      fmt::join(against.with_unread_files, ", "));
}

void require_known_addresses(const client::RouterObjections& against, const Router& router) {
  if (against.widened.empty()) return;
  throw Failure{
      fmt::format("{} cannot determine which addresses these pg_hba lines reject:{}\nNothing was changed. Rewrite the "
                  "lines with IP addresses, or list the router's clients with --clients NETWORK",
                  router.title(), indented(against.widened))};
}

// The addresses from which no user is admitted.
std::set<std::string> excluded_addresses(const model::HbaLines& of_proxy) {
  std::set<std::string> excluded;
  for (const model::HbaRule& rule : model::parse_hba(of_proxy)) {
    const bool is_everywhere = rule.host.text == "all" || rule.network == "4";
    if (rule.method == "reject") excluded.insert("any user from " + rule.host.text);
    if (is_everywhere) return excluded;
  }
  excluded.insert("any user from a host that no pg_hba line admits");
  return excluded;
}

}  // namespace

// On a member's host, its own name often resolves to 127.0.1.1, and the router then connects from 127.0.0.1.
void note_sources(Client& client, const std::string& cluster, Router& router) {
  for (const auto& member : routed_members(*client.read(cluster), cluster).members) {
    const auto source = source_towards(client.io(), member.postgres);
    if (source) router.sources[member.name] = source->address;
    if (source && source->is_same_host) router.beside = member.name;
  }
}

void require_no_bypass(Client& client, const std::string& cluster, const RouteOptions& options,
                       const std::optional<model::HbaLines>& of_proxy, Router router) {
  client::ClusterHba hba;
  std::map<std::string, std::string> silent;
  const std::string failure = failure_of([&] {
    note_sources(client, cluster, router);
    hba = client::ask_about_hba(client, *client.read(cluster), silent, {});
  });
  router.address.host = router.sources.empty() ? "127.0.0.1" : router.sources.begin()->second;
  client::RouterObjections against = client::objections_to(router, hba);
  if (hba.members.empty()) {
    client.warn("could not check pg_hba for trust lines, or for lines about individual users or databases: {}",
                silent.empty() ? failure : silent.begin()->second);
    if (router.is_pooler())
      against.bypasses =
          of_proxy ? excluded_addresses(*of_proxy) : std::set<std::string>{"unknown: no primary reports its pg_hba"};
  }
  if (!router.is_pooler()) judge_trust(client, against, {}, options.risks_trust, router);
  require_known_addresses(against, router);
  judge_bypasses(client, against, {}, options.risks_bypass, router);
}

void require_fitting_hba(Client& client, const std::string& cluster, const RouteOptions& options, bool admitted_all,
                         bool has_plain_clients, Router& router) {
  const client::ClusterHba hba = settled_hba(client, cluster);
  const Words trusted = std::exchange(router.trusted_lines, {}), bypassed = std::exchange(router.bypasses, {});
  const client::RouterObjections against = client::objections_to(router, hba);
  Router before = router;
  before.edition = 2;
  require_known_rules(client, against);
  judge_trust(client, against, trusted, options.risks_trust, router);
  if (!against.refusal.empty()) {
    throw Failure{fmt::format("{}\nNothing was changed. First run: {} hba add --first '{}'", against.refusal,
                              client.invocation(), against.remedy)};
  }
  require_known_addresses(against, router);
  judge_bypasses(client, against, bypassed, options.risks_bypass, router);
  if (!admitted_all) return;
  Words excluded = clients_kept_out(router, against.of_proxy);
  for (const std::string& one : client::objections_to(before, hba, has_plain_clients).bypasses) {
    if (!against.bypasses.contains(one)) excluded.push_back(one);
  }
  confirm_exclusions(client, options, excluded, router);
}

}  // namespace matriarch::routers
