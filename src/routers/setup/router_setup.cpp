#include "routers/setup/router_setup.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/write.hpp>

#include "client/configuring/config_write.hpp"
#include "host/addresses.hpp"
#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "node_files/authorities.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/node_options.hpp"
#include "routers/connection_strings.hpp"
#include "routers/connections.hpp"
#include "routers/members.hpp"
#include "routers/quoting.hpp"
#include "routers/setup/pooler_program.hpp"
#include "routers/setup/pooler_setup.hpp"
#include "routers/setup/router_hba.hpp"
#include "settings/values.hpp"
#include "system/file.hpp"

namespace matriarch::routers {
namespace {

using model::PoolMode;
using model::Router;
using model::RouterKind;

boost::json::object shared_configuration(Client& client, const std::string& cluster) {
  return client.read(cluster)->configuration();
}

void write_entry(Client& client, const std::string& cluster, const std::string& name, boost::json::value entry) {
  const auto view = client.read(cluster);
  boost::json::object wanted = view->configuration();
  model::enter_router(wanted, name, std::move(entry));
  client::write_configuration(client, cluster, *view, wanted);
}

void set_up_haproxy(RouterService& service, std::string program, const Router& router) {
  if (program.empty()) program = "haproxy";
  const std::string pid = service.run_directory() + "/pid";
  RouterService::Units units{
      .router = {program, "-W", "-f", service.followed_file(), "-p", pid},
      .agent = {"--reload", fmt::format("[ ! -e {0} ] || kill -USR2 $(cat {0})", pid), "--unprivileged"},
      .of_router = fmt::format("ExecReload={}\nExecReload=/bin/kill -USR2 $MAINPID\nSuccessExitStatus=143\n",
                               unit_line({program, "-c", "-q", "-f", service.followed_file()})),
      .agent_ends_connections = true};
  if (!router.lag.empty()) units.agent.insert(units.agent.end(), {"--lag", router.lag});
  service.run(units, router);
}

// The router agent keeps the lines of pg_hba in a file, once the primary has reported them.
void await_primary_behind(Client& client, const RouterService& service, const Router& router) {
  using namespace std::chrono_literals;
  const std::uint16_t port = router.address.port;
  const auto address = boost::asio::ip::make_address(router.listen.empty() ? "127.0.0.1" : router.listen);
  for (auto wait = client.waiting(10s, 100ms); wait.again() && !system::exists(service.followed_file("hba.json"));) {
  }
  // HAProxy considers all servers to be up until it has checked them.
  constexpr int kAnswersInARow = 4;
  int answers = 0;
  for (auto wait = client.waiting(10s, 200ms); wait.again();) {
    boost::asio::ip::tcp::socket socket(client.io());
    boost::system::error_code failed;
    socket.connect({address, port}, failed);
    if (!failed) boost::asio::write(socket, boost::asio::buffer(model::kHarmlessRequest), failed);
    pollfd readable{.fd = socket.native_handle(), .events = POLLIN, .revents = 0};
    answers = !failed && ::poll(&readable, 1, 2'000) == 1 && socket.available(failed) > 0 ? answers + 1 : 0;
    if (answers < kAnswersInARow) continue;
    if (system::exists(service.followed_file("hba.json")) || !router.clients.empty() || router.is_only_for_its_host())
      return;
    throw Failure{
        "the primary does not report its pg_hba, so HAProxy would reject all other hosts. Upgrade the nodes first, or "
        "list the clients with --clients NETWORK"};
  }
  throw Failure{
      fmt::format("could not reach a primary through port {}. This host must be able to reach PostgreSQL and the REST "
                  "API on each node. For details: journalctl -u {}",
                  port, service.name())};
}

// While a member that is down still has the pooler in its file, its address is kept as `leaving`, for the next run.
void unlist_router(const PoolerSetup& pooler, Router router, bool is_listed) {
  Client& client = pooler.members.client;
  const auto dynamic = shared_configuration(client, pooler.members.cluster);
  const auto entry = model::object_at(model::object_at(model::object_at(dynamic, "matriarch"), "routers"), router.name);
  if (entry.empty()) return;
  if (const auto leaving = model::object_at(entry, "leaving"); !is_listed && leaving.contains("port"))
    router.address = {model::text_at(leaving, "host"), leaving.at("port").to_number<std::uint16_t>()};
  const bool is_forgotten = !router.is_pooler() || pooler.unlist(router.address);
  if (!is_forgotten && !is_listed) return;
  const boost::json::object leaving{
      {"program", to_text(router.kind)},
      {"leaving", boost::json::object{{"host", router.address.host}, {"port", router.address.port}}}};
  pooler.changes.make("remove the router from matriarch.routers", [&] {
    write_entry(client, pooler.members.cluster, router.name, is_forgotten ? boost::json::value() : leaving);
  });
}

// A host's first session pool is named "pgbouncer". So is a transaction pool that version 0.4.0 has set up, until it is
// told to pool sessions on its port.
std::string choose_way(const RouteOptions& options, const std::string& host, const std::vector<Router>& listed) {
  if (options.way() != "pgbouncer") return options.way();
  const auto find = [&](const std::string& way) { return std::ranges::find(listed, host + "-" + way, &Router::name); };
  const auto first = find("pgbouncer");
  if (!options.pool || (first != listed.end() && to_text(first->pool) == options.pool)) return "pgbouncer";
  const std::string& pool = *options.pool;
  std::string further = "pgbouncer_" + pool;
  if (find(further) != listed.end()) return further;
  const bool is_beside_first =
      first != listed.end() &&
      (options.removes || (options.port && options.port != std::to_string(first->address.port)));
  return pool == "session" && !is_beside_first ? "pgbouncer" : further;
}

// The name by which the cluster knows this host, or empty if the host has no such router.
std::string name_of_this_host(Client& client, client::Changes& changes, const std::string& cluster,
                              const std::string& kind) {
  for (const char* further : {"", "_transaction", "_session"}) {
    std::string name(settings::trimmed(RouterService(client, changes, cluster, kind + further).read("name")));
    if (!name.empty()) return name;
  }
  return {};
}

void choose_address(const RouteOptions& options, const RouterService& service, bool is_listed, Router& router) {
  const model::HostPort before = router.address;
  const bool has_port = router.kind != RouterKind::kDirect;
  if (!is_listed && has_port)
    router.address.port = !router.is_pooler() ? 5000 : router.way() == "pgbouncer" ? 6432 : 6433;
  if (options.port) router.address.port = must(node_files::read_port(*options.port));
  if (options.listen)
    router.listen = options.listen == "all" || options.listen == "0.0.0.0" ? ""
                    : options.listen == "localhost"                        ? "127.0.0.1"
                                                                           : *options.listen;
  // The members query and pause the router, so they must be able to reach the address on which it listens.
  const bool is_at_one = !router.listen.empty() && !router.is_only_for_its_host();
  if (is_at_one && (!std::ranges::contains(host::own_addresses(), router.listen) ||
                    options.address.value_or(router.listen) != router.listen))
    throw Failure{fmt::format("--listen {} must be an address of this host, and the same as --address", router.listen)};
  if (options.address || !is_listed || is_at_one)
    router.address.host = is_at_one ? router.listen : must(node_files::address_of_this_host(options.address));
  if (is_listed && before != router.address)
    throw Failure{fmt::format("{} is already set up at {}. To move it, remove it first with --remove", router.name,
                              model::host_and_port(before))};
  if (is_listed || !has_port || system::exists(service.followed_file())) return;
  service.require_free(router.address.port);
  if (!router.is_pooler()) service.require_free(router.address.port + 1);
}

// A transaction pool may have far more clients than the server has connections.
void confirm_sessions(Client& client, const RouteOptions& options, const RouterService& service, const Router& router) {
  if (router.pools_transactions()) return;
  const auto clients = std::ssize(must(clients_of_port(router.address.port)));
  const std::int64_t room = connections_of_server(service);
  client.caution(
      "{} is a transaction pool, and will become a session pool. Each of its clients (currently {}) will then need one "
      "of the server's {} connections. To add a session pool next to it instead, pass --port {}.",
      router.title(), clients, room, router.address.port + 1);
  if (2 * clients > room && !options.force && !client.is_dry_run() && !client.confirm("Replace the transaction pool?"))
    throw Failure{"nothing was changed"};
}

void start_router(const PoolerSetup& pooler, const RouteOptions& options, bool is_guarded, RouterService& service,
                  const std::optional<Router>& before, Router& router) {
  const std::string program = service.install();
  const bool is_new_pool = router.pools_transactions() && !(before && before->pools_transactions());
  if (is_new_pool && !options.risks_pipelines) require_whole_pipelines(examine_pooler(program));
  service.write("name", router.host_name() + "\n");
  switch (router.kind) {
    case RouterKind::kPgbouncer: {
      const auto names = must(node_files::parse_tls_names(options.tls_names));
      const Words own{router.address.host, router.address_for_clients().host};
      const bool has_new_authority = before && !before->authority.empty() && before->authority != router.authority;
      return pooler.set_up(service, program, router, node_files::subject_of("", {own, host::own_names(), names}).hosts,
                           is_guarded, has_new_authority);
    }
    case RouterKind::kHaproxy:
      set_up_haproxy(service, program, router);
      if (!pooler.changes.is_dry_run()) await_primary_behind(pooler.members.client, service, router);
      return;
    case RouterKind::kDirect:
      return service.run({.router = {}, .agent = {}, .agent_ends_connections = true}, router);
  }
}

// The primary reports its pg_hba only while a router is listed. So HAProxy is listed first, and a new one that does not
// work is removed again: it must not serve clients without `status` checking it.
void start_and_list(const PoolerSetup& pooler, const RouteOptions& options, bool is_guarded, RouterService& service,
                    const std::optional<Router>& listed, Router& router) {
  const auto list = [&] {
    if (router == listed) return;
    pooler.changes.make(
        listed ? "update the router's entry in matriarch.routers" : "add the router to matriarch.routers",
        [&] { write_entry(pooler.members.client, pooler.members.cluster, router.name, model::entry_of(router)); });
  };
  if (listed || router.kind != RouterKind::kHaproxy) {
    start_router(pooler, options, is_guarded, service, listed, router);
    return list();
  }
  list();
  try {
    start_router(pooler, options, is_guarded, service, listed, router);
  } catch (const Failure&) {
    service.remove();
    unlist_router(pooler, router, true);
    throw;
  }
}

std::pair<std::string, std::string> way_through(Client& client, const std::string& cluster, const Router& router) {
  const model::HostPort at = router.address_for_clients();
  if (router.kind == RouterKind::kDirect) {
    std::vector<model::HostPort> servers;
    for (const auto& member : routed_members(*client.read(cluster), cluster).members)
      servers.push_back(member.postgres);
    return {connection_string({}, {.addresses = servers, .router = router}),
            fmt::format("For JDBC: {} dsn --via direct --for jdbc\n", client.invocation())};
  }
  return {fmt::format("host={} port={}", at.host, at.port),
          router.is_pooler() ? "" : fmt::format("Read-only: host={} port={}\n", at.host, at.port + 1)};
}

}  // namespace

std::pair<std::string, std::string> route_by_service(Client& client, const RouteOptions& options,
                                                     client::Changes& changes) {
  const std::string cluster = client.cluster_name(std::nullopt), kind = options.way();
  if (!host::is_plain_name(cluster))
    throw Failure{fmt::format(
        "the cluster name '{}' cannot be used in the name of a service. Use `generate {}` instead", cluster, kind)};
  const client::MemberSteps members = client::MemberSteps::running(client, cluster);
  const std::string own_name = name_of_this_host(client, changes, cluster, kind);
  const std::string host = options.name.value_or(own_name.empty() ? host::host_name() : own_name);
  const PoolerSetup pooler{members, changes};
  auto others = model::routers_in(shared_configuration(client, cluster));
  const std::string way = choose_way(options, host, others);
  RouterService service(client, changes, cluster, way);
  const auto found = std::ranges::find(others, host + "-" + way, &Router::name);
  const bool is_listed = found != others.end();
  Router before = is_listed ? *found : Router{host + "-" + way, model::parse_router_kind(kind).value_or(RouterKind())};
  if (way == "pgbouncer_transaction") before.pool = PoolMode::kTransaction;
  if (is_listed) others.erase(found);

  // Two hosts may have the same short name, and would overwrite each other's credentials.
  const bool is_here =
      host == own_name || (service.is_in_pod() && !options.removes) ||
      (own_name.empty() && (!is_listed || std::ranges::contains(host::own_addresses(), before.address.host)));
  if (!is_here && !(options.removes && options.name)) {
    if (!own_name.empty()) throw Failure{fmt::format("this host's router is named {}. Omit --name", own_name)};
    throw Failure{
        fmt::format("{} is already the name of the router at {}. Give this host another name with --name or, if that "
                    "router is gone, run: route {} --remove --name {}",
                    before.name, before.address.port == 0 ? before.address.host : model::host_and_port(before.address),
                    before.route_words(), host)};
  }
  if (options.removes) {
    unlist_router(pooler, before, is_listed);
    if (is_here) service.remove();
    if (before.is_pooler()) pooler.drop_login(before);
    for (const Router& other : others) {
      if (before.is_pooler() && other.is_pooler() && other.host_name() == host)
        client.tell("{} was not removed. To remove it too, add --pool {}", other.title(), to_text(other.pool));
    }
    return {};
  }

  Router router = before;
  if (service.is_in_pod() && is_listed) {  // a Pod repeats this command, and each step adds to the audit log
    note_sources(client, cluster, router);
    if (router == before && !router.is_outdated() && pooler.gets_users(service, router.address.port)) return {};
  }
  router.edition = model::kRouterEdition;
  router.authority = node_files::authority_mark(node_files::read_pem(client.settings().api_authority()).value_or(""));
  router.lag = options.lag.value_or(router.lag);
  if (!options.clients.empty()) router.clients = options.clients;
  std::erase(router.clients, "none");
  choose_address(options, service, is_listed, router);
  if (router.is_only_for_its_host() && !router.clients.empty())
    throw Failure{
        "a router that listens on a loopback address cannot have clients on other hosts. Use --listen all, or "
        "--clients none"};
  const bool is_guarded = router.is_pooler() && pooler.choose_pool(options, service, is_listed, router);
  if (is_listed && before.pool != router.pool) confirm_sessions(client, options, service, router);
  if (router.kind != RouterKind::kDirect) {
    note_sources(client, cluster, router);
    const bool has_plain_clients = router.is_pooler() && !router.has_tls && !has_own_certificate(service);
    const auto check = [&] {
      require_fitting_hba(client, cluster, options, is_listed && !before.follows_hba(), has_plain_clients, router);
    };
    // Replacing a Pod is like restarting a service: a line that was added meanwhile is left to `status` to report.
    if (!service.is_in_pod() || !is_listed)
      check();
    else if (const std::string why = failure_of(check); !why.empty())
      client.warn("{}", why);
  }
  start_and_list(pooler, options, is_guarded, service, is_listed ? std::optional(before) : std::nullopt, router);
  return way_through(client, cluster, router);
}

}  // namespace matriarch::routers
