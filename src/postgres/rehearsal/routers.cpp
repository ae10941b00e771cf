#include "postgres/rehearsal/routers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>

#include "model/admission.hpp"
#include "model/import_route.hpp"
#include "model/router_access.hpp"
#include "model/secrets.hpp"
#include "postgres/local_server.hpp"
#include "postgres/logins/hba_in_force.hpp"
#include "postgres/rehearsal/router_looks.hpp"

namespace matriarch::postgres {
namespace {

constexpr std::array kChecksOfAccess{"router_trusted", "router_shut_out", "router_bypasses_hba", "pool_unguarded"};

std::set<std::string> users_of_members(const model::PostgresSettings& settings) {
  std::set<std::string> users{settings.replication.username, settings.rewind.value_or(settings.replication).username};
  users.erase(settings.superuser.username);
  return users;
}

// Rules that are not in force yet are judged too: the next reload applies them.
void judge_access(const ServerHba& server, const std::vector<model::HbaRule>& rules, const model::Router& router,
                  const model::Settings& settings, Probed& probed) {
  using Kind = ProbeFinding::Kind;
  if (!server.doubt.empty() && router.kind != model::RouterKind::kDirect) {
    probed.excuse("router_bypasses_hba",
                  fmt::format("cannot tell whether {} enforces the pg_hba rules that are in effect: {}", router.title(),
                              server.doubt));
  }
  const model::RouterAccess access(router, settings.name.text, server.takes_tls, users_of_members(settings.postgresql));
  for (const model::TrustingLine& line : access.trusting_lines(rules)) {
    probed.findings["router_trusted"].push_back(
        {.says = fmt::format("{} the address of {} in the pg_hba rule '{}': {}",
                             line.is_certain ? "trusts" : "may trust", router.title(), line.rule.text, access.danger()),
         .kind = line.is_certain ? Kind::kFailed : Kind::kExcused});
  }
  const auto again = router.route_again();
  if (const auto bypasses = access.bypasses(rules); !bypasses.empty()) {
    probed.fail("router_bypasses_hba",
                fmt::format("has pg_hba rules that reject clients which {} lets through: {}", router.title(),
                            model::first_few(bypasses)),
                router.follows_hba() ? model::NextStep() : again);
  }
  for (const std::string& line : access.widened_lines(rules)) {
    probed.fail(
        "router_shut_out",
        fmt::format(
            "has the pg_hba rule '{}'. {} cannot resolve those addresses, and applies the rule to all other hosts",
            model::without_secrets(line), router.title()),
        model::NextStep::incomplete(again.action + " --clients NETWORK", "or use explicit addresses in that rule")
            .on(again.host));
  }
  if (router.pools_transactions() && !server.guards_pools && !router.may_be_unguarded) {
    probed.fail("pool_unguarded",
                fmt::format("runs without the matriarch_commits module, which guards the transaction pool of {}",
                            router.title()));
  }
  const model::HbaVerdict login = access.own_login(rules);
  if (login.kind != model::HbaVerdict::kRefused) return;
  probed.fail("router_shut_out",
              fmt::format("has pg_hba rules that keep {} from reading the list of users: {}", router.title(),
                          model::without_secrets(login.why)),
              model::NextStep::command(fmt::format("{{matriarch}} hba add --first '{}'", access.line_for_own_login())));
}

// The routers that can be asked. A PgBouncer that only matriarch.pgbouncer lists has no name.
std::vector<model::Router> routers_to_ask(const model::Settings& settings, Probed& probed) {
  std::vector<model::Router> routers;
  for (model::Router& router : model::routers_in(settings.dynamic.document)) {
    if (router.is_pooler() && !std::ranges::contains(settings.pgbouncer.hosts, router.address)) {
      probed.fail(
          "router_astray",
          fmt::format("lacks {} in matriarch.pgbouncer, so it can neither query nor pause that router", router.name),
          router.route_again());
    } else if (router.kind != model::RouterKind::kDirect) {
      routers.push_back(std::move(router));
    }
  }
  for (const model::HostPort& address : settings.pgbouncer.hosts) {
    if (std::ranges::count(routers, address, &model::Router::address) == 0)
      routers.push_back({.kind = model::RouterKind::kPgbouncer, .address = address});
  }
  return routers;
}

// In the order of `routers`. Nothing for a router whose check has not finished in time.
asio::awaitable<std::vector<std::optional<RouterLook>>> ask_routers(std::shared_ptr<const model::Settings> settings,
                                                                    std::shared_ptr<const model::Cluster> cluster,
                                                                    std::vector<model::Router> routers) {
  const auto looks = std::make_shared<std::vector<std::optional<RouterLook>>>(routers.size());
  const auto ended = std::make_shared<Event>();
  const auto executor = co_await asio::this_coro::executor;
  for (std::size_t i = 0; i < routers.size(); ++i) {
    asio::co_spawn(executor,
                   routers[i].is_pooler() ? look_at_pooler(settings, cluster, routers[i])
                                          : look_at_proxy(settings->name.text, routers[i]),
                   [looks, ended, i](const std::exception_ptr& thrown, RouterLook look) {
                     if (!thrown) (*looks)[i] = std::move(look);
                     ended->notify_all();
                   });
  }
  const Deadline deadline = deadline_in(2 * kRouterPatience);
  for (bool in_time = true; in_time && ended->count() < routers.size();)
    in_time = co_await ended->wait_beyond(ended->count(), deadline);
  co_return *looks;
}

void note_look(const model::Router& router, const RouterLook& look, Probed& probed) {
  for (const auto& [check, findings] : look.probed.findings)
    std::ranges::copy(findings, std::back_inserter(probed.findings[check]));
  for (boost::json::value port : look.ports) {
    port.as_object().insert(
        {{"name", router.name}, {"program", to_text(router.kind)}, {"host", router.address_for_clients().host}});
    if (router.is_pooler() && !router.name.empty()) port.as_object()["pool"] = to_text(router.pool);
    probed.inventory.ways_in->push_back(port.as_object());
  }
}

}  // namespace

bool has_routers(const model::Settings& settings) {
  return !settings.pgbouncer.hosts.empty() || !model::routers_in(settings.dynamic.document).empty();
}

asio::awaitable<Probed> look_at_routers(LocalServer& local, std::shared_ptr<const model::Cluster> cluster,
                                        bool is_primary) {
  const auto settings = local.settings;
  Probed probed;
  const std::string access_stamp = local.board.now().access_stamp;
  const auto server = co_await read_server_hba(local);
  const auto rules = model::parse_hba(server ? server->lines : model::HbaLines(), local.version());
  if (is_primary && server && server->doubt.empty())
    probed.inventory.proxy_hba =
        model::ProxyHba{access_stamp, model::lines_for_proxy(rules, users_of_members(settings->postgresql))};
  if (!has_routers(*settings)) co_return probed;
  for (const model::Router& router : model::routers_in(settings->dynamic.document)) {
    if (server) judge_access(*server, rules, router, *settings, probed);
  }
  if (!server) probed.could_not_ask(kChecksOfAccess, server.error().what);
  const std::vector<model::Router> routers = routers_to_ask(*settings, probed);
  if (!is_primary) co_return probed;
  if (model::import_route_in(settings->dynamic.document).is_closed) {
    probed.findings["router_astray"].push_back(
        {.says = "is the inactive side of an import, so the routers point to the writable side",
         .kind = ProbeFinding::Kind::kExcused});
    co_return probed;
  }

  const auto looks = co_await ask_routers(settings, std::move(cluster), routers);
  probed.inventory.ways_in.emplace();
  for (std::size_t i = 0; i < routers.size(); ++i) {
    const std::optional<RouterLook>& look = looks[i];
    if (!look) {
      probed.fail("router_astray", "gets no response from " + routers[i].title());
      continue;
    }
    note_look(routers[i], *look, probed);
  }
  co_return probed;
}

}  // namespace matriarch::postgres
