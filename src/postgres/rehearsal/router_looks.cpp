#include "postgres/rehearsal/router_looks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/write.hpp>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/pgbouncer_faults.hpp"
#include "model/pooler_tables.hpp"
#include "postgres/connection/connection.hpp"
#include "postgres/formats/conninfo.hpp"

namespace matriarch::postgres {
namespace {

using model::cell_of;

// ---- PgBouncer ------------------------------------------------------------------------------------------------------

// The name of the server that the pooler routes to: this member, if any database is routed here. In a pooler that
// `route` has set up (`is_listed`), every database is ours, so an unknown host counts too. Empty: the pooler does not
// show it, as before its first client.
std::string server_behind(const model::ConsoleTable& databases, const model::Settings& settings,
                          const model::Cluster& cluster, bool is_listed) {
  const std::string vip = settings.vip.address.substr(0, settings.vip.address.find('/'));
  std::string other;
  for (const model::ConsoleRow& row : databases) {
    const std::string host = cell_of(row, "host");
    if (host.empty()) continue;  // the console
    const auto is_at = [&](const model::HostPort& server) {
      return host == server.host && model::number_of(row, "port") == server.port;
    };
    if (is_at(settings.postgresql.connect_address) || host == vip) return settings.name.text;
    if (is_listed) other = host;
    for (const auto& view : model::describe_members(cluster)) {
      if (view.address && is_at(*view.address)) other = view.member->name.text;
    }
  }
  return other;
}

// A query that leaves a line in the pooler's log is sent only when clients get no server.
asio::awaitable<bool> is_paused(Connection& console, std::string question, bool holds_somebody, Deadline deadline) {
  if (question == model::kAskWhetherPaused && !holds_somebody) co_return false;
  const auto said = co_await console.query_by_name(std::move(question), deadline);
  if (!said) co_return model::says_paused(said.error().what);
  co_return model::says_paused(*said);
}

// A router of `route` that lacks the pool guard has a finding of its own, on each member.
void judge_pool(const model::ConsoleRow& config, const model::Router& router, Probed& probed) {
  const std::string title = router.title();
  const bool is_listed = !router.name.empty();
  if (is_listed && router.follows_hba() && model::pools_sessions(config) == router.pools_transactions()) {
    probed.fail("pool_unguarded",
                fmt::format("is behind {}, which was set up as a {} pool, but runs in another mode", title,
                            to_text(router.pool)),
                {"remove pool_mode from its site.ini, and reload its service"});
  } else if (model::shares_sessions(config)) {
    probed.fail(
        "pool_unguarded",
        fmt::format("is behind {}, where one client's settings and prepared statements leak to the next client", title),
        is_listed ? model::NextStep()
                  : model::NextStep{"set pool_mode = session in its configuration file",
                                    "or see \"Configuring transaction pooling manually\" in the manual"});
  }
  if (!model::pools_sessions(config) && model::number_of(config, "max_prepared_statements") == 0)
    probed.fail("prepared_statements", fmt::format("is behind {}, where drivers' prepared statements fail", title));
}

// Only `route` has seen the package, and so knows which fixes it has backported.
void judge_version(const std::string& shown, const model::ConsoleRow& config, const model::Router& router,
                   Probed& probed) {
  const auto version = model::parse_pgbouncer_version(shown);
  if (!version) return probed.excuse("pgbouncer_version", "cannot determine the version of " + router.title());
  const bool knows_package = model::parse_pgbouncer_version(router.package) == version;
  const auto faults =
      model::open_pgbouncer_faults(*version, config, knows_package ? router.fixes : std::vector<std::string>());
  if (faults.empty()) return;
  const bool is_listed = !router.name.empty();
  probed.findings["pgbouncer_version"].push_back(
      {.says =
           fmt::format("is behind {}, which runs {} and has these known bugs{}: {}", router.title(),
                       knows_package ? "the package " + router.package : shown,
                       knows_package ? "" : ", unless its package has backported the fixes", fmt::join(faults, ", ")),
       .kind = is_listed ? ProbeFinding::Kind::kFailed : ProbeFinding::Kind::kExcused});
}

// The router agent, which `route` runs next to the pooler, reads the users through it several times a second. Its pool
// shows whether logins work.
void judge_own_pool(const std::vector<model::Pool>& pools, const model::Router& router, Probed& probed) {
  const auto own = std::ranges::find(pools, router.role(), &model::Pool::user);
  if (own != pools.end() && own->waits_for_login() && own->longest_wait_s >= 3) {
    probed.fail("router_astray", fmt::format("is the primary, but logins through {} fail", router.title()),
                router.route_again());
  } else if (own == pools.end() || own->clients == 0 || own->servers == 0) {
    probed.excuse("router_astray", "cannot confirm that logins work through " + router.title());
  }
}

// What keeps new clients out. The router agent's session is already open, and so does not show that.
void judge_entrance(const model::ConsoleTable& databases, const model::ConsoleRow& config,
                    const std::vector<model::Pool>& pools, const model::Router& router, Probed& probed) {
  const auto refuses = [&](const std::string& why, const std::string& next) {
    probed.fail("router_astray", fmt::format("gets no new clients from {}: {}", router.title(), why), {next});
  };
  std::int64_t clients = 1;  // the router agent's console
  for (const model::Pool& pool : pools) clients += pool.clients;
  if (const std::int64_t most = model::number_of(config, "max_client_conn"); most > 0 && clients >= most)
    refuses(fmt::format("all its {} client connections are in use", most),
            "disconnect idle clients, or raise its max_client_conn");
  for (const model::ConsoleRow& database : databases) {
    if (cell_of(database, "disabled") == "1")
      refuses(fmt::format("its database {} is disabled", cell_of(database, "name")),
              "in its admin console: ENABLE that database");
  }
}

// The user's settings override ours. The router agent redirects only the databases that it has written.
void judge_settings_of_site(const model::ConsoleTable& databases, const model::ConsoleRow& config,
                            const model::Router& router, Probed& probed) {
  const std::string method = cell_of(config, "auth_type");
  if (method == "trust" || method == "any") {
    probed.fail("router_trusted", fmt::format("is behind {}, which does not require passwords", router.title()),
                {"remove auth_type from its site.ini, and reload its service"});
  } else if (router.follows_hba()) {
    if (method != "hba" || !cell_of(config, "auth_hba_file").ends_with(router.way() + "/hba"))
      probed.fail("router_bypasses_hba", fmt::format("is behind {}, which does not enforce pg_hba", router.title()),
                  {"remove auth_type and auth_hba_file from its site.ini, and reload its service"});
  } else if (method == "hba") {
    probed.excuse("router_trusted", "does not check the auth_hba_file of " + router.title());
  }
  const auto name_of = [](const model::ConsoleRow& row) { return cell_of(row, "name"); };
  const auto server_of = [](const model::ConsoleRow& row) { return cell_of(row, "host") + ':' + cell_of(row, "port"); };
  const auto followed = std::ranges::find(databases, model::kPoolers, name_of);
  if (followed == databases.end()) return;
  for (const model::ConsoleRow& database : databases) {
    if (name_of(database) == "pgbouncer" || server_of(database) == server_of(*followed)) continue;
    probed.fail("router_astray",
                fmt::format("is the primary, but database {} of {} is routed to another server", name_of(database),
                            router.title()),
                {"remove [databases] from its site.ini, and reload its service"});
  }
}

boost::json::object port_of_pooler(const model::Router& router, const std::string& server,
                                   const std::vector<model::Pool>& pools) {
  std::int64_t clients = 0, waiting = 0;
  for (const model::Pool& pool : pools) {
    if (pool.database == model::kPoolers) continue;
    clients += pool.clients;
    waiting += pool.waiting;
  }
  boost::json::value servers;
  if (!server.empty()) servers.emplace_array().emplace_back(server);
  return {{"port", router.address.port}, {"leads_to", std::move(servers)}, {"clients", clients}, {"waiting", waiting}};
}

// ---- HAProxy --------------------------------------------------------------------------------------------------------

// The first bytes of the response; empty if the peer closes the connection. The error says why there was no connection,
// or no response.
asio::awaitable<model::Result<std::string>> ask_port(model::HostPort address, std::string request) {
  const auto executor = co_await asio::this_coro::executor;
  const auto socket = std::make_shared<asio::ip::tcp::socket>(executor);
  asio::ip::tcp::resolver resolver(executor);
  boost::system::error_code failed;
  auto token = asio::redirect_error(asio::use_awaitable, failed);
  const std::string port = std::to_string(address.port);
  const auto addresses = co_await resolver.async_resolve(address.host, port, token);
  asio::steady_timer limit(executor, kRouterPatience);
  limit.async_wait([socket](boost::system::error_code called_off) {
    if (!called_off) socket->close(called_off);
  });
  if (!failed) co_await asio::async_connect(*socket, addresses, token);
  const bool is_connected = !failed;
  if (!failed) co_await asio::async_write(*socket, asio::buffer(request), token);
  std::string answer(16 << 10, '\0');
  std::size_t size = 0;
  if (!failed) size = co_await socket->async_read_some(asio::buffer(answer), token);
  if (failed == asio::error::operation_aborted) co_return std::unexpected(std::string("no response"));
  if (!is_connected) co_return std::unexpected(failed.message());
  co_return answer.substr(0, size);
}

// Parses the page of routers/haproxy.cpp. For "primary" and "standbys" it has the clients, the waiting clients, which
// members are up, and how many of those accept new sessions.
std::optional<boost::json::object> port_of_proxy(const std::string& page, const char* backend, int port) {
  const auto document = model::read_json(page.substr(std::min(page.find('{'), page.size())));
  boost::json::object parts = model::object_at(document, backend);
  if (!parts["up"].is_object() || !parts["clients"].is_int64() || !parts["waiting"].is_int64()) return std::nullopt;
  const bool takes_sessions = parts["usable"] != 0;
  boost::json::array servers;
  for (const auto& member : parts.at("up").get_object()) {
    if (member.value() != 0 && takes_sessions) servers.emplace_back(member.key());
  }
  return boost::json::object{{"port", port},
                             {"leads_to", std::move(servers)},
                             {"clients", parts.at("clients")},
                             {"waiting", parts.at("waiting")}};
}

}  // namespace

asio::awaitable<RouterLook> look_at_pooler(std::shared_ptr<const model::Settings> settings,
                                           std::shared_ptr<const model::Cluster> cluster, model::Router router) {
  RouterLook look;
  const std::string title = router.title();
  const Deadline deadline = deadline_in(kRouterPatience);
  const auto console = co_await Connection::open(console_conninfo(settings->pgbouncer, router.address), deadline);
  std::string failure = console ? "" : console.error().what;
  std::map<std::string, model::ConsoleTable> tables;
  for (const char* table : {"DATABASES", "CONFIG", "POOLS", "VERSION"}) {
    if (!failure.empty()) break;
    auto shown = co_await (*console)->query_by_name(fmt::format("SHOW {}", table), deadline);
    if (!shown) failure = shown.error().what;
    if (shown) tables[table] = std::move(*shown);
  }
  if (!failure.empty()) {
    look.probed.fail("router_astray", fmt::format("cannot query {}: {}", title, failure));
    co_return look;
  }
  const model::ConsoleRow config = model::by_key(tables["CONFIG"]);
  const std::vector<model::Pool> pools = model::pools_in(tables["POOLS"]);

  const std::string server = server_behind(tables["DATABASES"], *settings, *cluster, !router.name.empty());
  look.ports.emplace_back(port_of_pooler(router, server, pools));
  if (!server.empty() && server != settings->name.text)
    look.probed.fail("router_astray", fmt::format("is the primary, but {} routes to {}", title, server));
  judge_pool(config, router, look.probed);
  for (const model::ConsoleRow& row : tables["VERSION"])
    judge_version(cell_of(row, "version"), config, router, look.probed);

  if (!router.name.empty()) {
    judge_entrance(tables["DATABASES"], config, pools, router, look.probed);
    judge_settings_of_site(tables["DATABASES"], config, router, look.probed);
  }

  const bool holds_somebody = std::ranges::any_of(pools, &model::Pool::may_be_paused);
  const bool is_held = co_await is_paused(**console, model::question_of_pause(config), holds_somebody, deadline);
  std::string paused = is_held ? "it" : "", next;
  for (const model::ConsoleRow& database : tables["DATABASES"]) {
    if (cell_of(database, "paused") != "1") continue;
    paused = "its database " + cell_of(database, "name");
    next = "in its admin console: RESUME " + cell_of(database, "name");  // a RESUME without the name does not resume it
  }
  if (!paused.empty())
    look.probed.fail("router_paused", fmt::format("gets no clients from {}: {} is paused", title, paused), {next});
  if (paused.empty()) judge_own_pool(pools, router, look.probed);
  co_return look;
}

// Sends no credentials, because anybody who may change the configuration can name an address.
asio::awaitable<RouterLook> look_at_proxy(std::string primary, model::Router router) {
  RouterLook look;
  // The page comes first: it would count the other request as a client.
  std::string request = "GET / HTTP/1.0\r\n\r\n";
  const model::Result<std::string> page = co_await ask_port(router.address, request);
  request = model::kHarmlessRequest;
  const bool admits_us = page.value_or("").find(R"("admitted":0)") == std::string::npos;
  auto of_server = page;
  if (page && admits_us) of_server = co_await ask_port(router.address, request);
  if (!of_server)
    look.probed.fail("router_astray", fmt::format("cannot reach {}: {}", router.title(), of_server.error()));
  if (of_server && of_server->empty())
    look.probed.fail("router_astray", fmt::format("is the primary, but {} routes to no server", router.title()));
  if (!of_server) co_return look;

  const auto writing = port_of_proxy(page.value_or(""), "primary", router.address.port);
  const auto reading = port_of_proxy(page.value_or(""), "standbys", router.address.port + 1);
  if (!writing || !reading) {
    look.probed.excuse("router_astray", fmt::format("cannot determine which server {} routes to", router.title()));
    co_return look;
  }
  look.ports = {*writing, *reading};
  const boost::json::array& servers = writing->at("leads_to").get_array();
  if (reading->at("leads_to").get_array().empty()) look.ports.back().at("leads_to") = servers;
  if (!servers.empty() && !std::ranges::contains(servers, boost::json::value(primary))) {
    look.probed.fail("router_astray", fmt::format("is the primary, but {} routes to {}", router.title(),
                                                  std::string_view(servers.front().get_string())));
  }
  if (!admits_us) {
    if (servers.empty())
      look.probed.fail("router_astray", fmt::format("is the primary, but {} routes to no server", router.title()));
    if (!router.is_only_for_its_host())
      look.probed.excuse("router_astray",
                         fmt::format("is not an allowed client of {}, and cannot test it", router.title()));
    co_return look;
  }
  // This is no fault: a standby may just have gone down, or a firewall may block that port only for the nodes.
  ++router.address.port;
  const auto of_standby = co_await ask_port(router.address, request);
  if (!of_standby || of_standby->empty())
    look.probed.excuse("router_astray", "gets no response through " + router.title());
  co_return look;
}

}  // namespace matriarch::postgres
