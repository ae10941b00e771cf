#include "postgres/rehearsal/routers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>

#include "model/member_view.hpp"
#include "model/routers.hpp"
#include "postgres/connection/connection.hpp"
#include "postgres/pgbouncers.hpp"

namespace matriarch::postgres {
namespace {

constexpr model::Milliseconds kRouterPatience{3'000};

Probed router_finding(const char* check, std::string says) {
  Probed probed;
  probed.findings[check].push_back({.says = std::move(says)});
  return probed;
}

// A PgBouncer may serve other clusters, and readers. Of one that `route` has set up, every database is ours.
std::string wrong_server(const Rows& databases, const model::Settings& settings, const model::Cluster& cluster,
                         bool is_listed) {
  const std::string vip = settings.vip.address.substr(0, settings.vip.address.find('/'));
  std::string wrong;
  for (const Row& row : databases) {  // name, host and port; the console has no host
    if (row.size() < 3 || !row[1]) continue;
    const auto is_at = [&](const model::HostPort& server) {
      return row[1] == server.host && row[2] == std::to_string(server.port);
    };
    if (is_at(settings.postgresql.connect_address) || row[1] == vip) return {};
    if (is_listed) wrong = row[1].value_or("");
    for (const auto& view : model::describe_members(cluster)) {
      if (view.address && is_at(*view.address)) wrong = view.member->name.text;
    }
  }
  return wrong;
}

// The first two columns of SHOW CONFIG and SHOW STATE are a key and its value.
std::string value_in(const Rows& rows, std::string_view key) {
  const auto found = std::ranges::find_if(rows, [&](const Row& row) { return row.size() >= 2 && row[0] == key; });
  return found == rows.end() ? "" : (*found)[1].value_or("");
}

// The last two columns of SHOW DATABASES are `paused` and `disabled`.
std::string paused_database(const Rows& databases) {
  const auto found =
      std::ranges::find_if(databases, [](const Row& row) { return row.size() > 2 && row.end()[-2] == "1"; });
  return found == databases.end() ? "" : found->front().value_or("");
}

// SHOW STATE came with `peer_id`, in 1.19. To try it before would fill the log.
bool tells_of_pause(const Rows& config) {
  return !value_in(config, "peer_id").empty();
}

// Else only its effect tells: clients wait, and there is no connection to a server.
asio::awaitable<bool> is_paused(Connection& console, const Rows& config, Deadline deadline) {
  const bool tells = tells_of_pause(config);
  std::string command = tells ? "SHOW STATE" : "SHOW LISTS";
  auto rows = co_await console.query(command, deadline);
  if (tells) co_return rows&& value_in(*rows, "paused") == "yes";
  if (!rows || value_in(*rows, "used_servers") != "0") co_return false;
  command = "SHOW POOLS";  // database, user, cl_active, cl_waiting
  rows = co_await console.query(command, deadline);
  co_return rows&& std::ranges::any_of(*rows, [](const Row& pool) { return pool.size() > 3 && pool[3] != "0"; });
}

// As a user who does not exist: PgBouncer can only say so once it has got into the server and run its auth_query.
asio::awaitable<std::string> trouble_with_logins(const model::Settings& settings, const model::HostPort& address,
                                                 Deadline deadline) {
  Conninfo to = console_conninfo(settings.pgbouncer, address);
  to["user"] = "matriarch_status_is_no_user";
  to["password"] = "none";
  to["dbname"] = settings.postgresql.database;
  const auto opened = co_await Connection::open(std::move(to), deadline);
  const std::string said = opened ? "" : opened.error().what;
  const auto says = [&](std::string_view words) { return said.find(words) != std::string::npos; };
  co_return says("no such user") || (says("authentication failed") && !says("matriarch_pgbouncer")) ? "" : said;
}

asio::awaitable<Probed> look_at_pooler(std::shared_ptr<const model::Settings> settings,
                                       std::shared_ptr<const model::Cluster> cluster, model::HostPort address) {
  const std::string name = fmt::format("PgBouncer at {}:{}", address.host, address.port);
  const Deadline deadline = deadline_in(kRouterPatience);
  const auto console = co_await Connection::open(console_conninfo(settings->pgbouncer, address), deadline);
  if (!console) co_return router_finding("router_astray", fmt::format("cannot ask {}: {}", name, console.error().what));
  std::string command = "SHOW DATABASES";
  const auto databases = co_await (*console)->query(command, deadline);
  command = "SHOW CONFIG";
  auto config = databases;
  if (databases) config = co_await (*console)->query(command, deadline);
  if (!config) co_return router_finding("router_astray", fmt::format("cannot ask {}: {}", name, config.error().what));

  Probed probed;
  const bool is_listed =
      std::ranges::count(model::routers_in(settings->dynamic.document), address, &model::Router::address) > 0;
  if (const std::string wrong = wrong_server(*databases, *settings, *cluster, is_listed); !wrong.empty())
    probed.findings["router_astray"].push_back(
        {.says = fmt::format("is the primary, but {} leads to {}", name, wrong)});
  const std::string prepared = value_in(*config, "max_prepared_statements");
  if (value_in(*config, "pool_mode") != "session" && (prepared.empty() || prepared == "0")) {
    probed.findings["prepared_statements"].push_back(
        {.says = fmt::format("is behind {}, where the prepared statements of drivers fail", name)});
  }
  const bool is_held = co_await is_paused(**console, *config, deadline);
  if (const std::string database = paused_database(*databases); is_held || !database.empty()) {
    const char* doubt = database.empty() && !tells_of_pause(*config) ? ", or cannot log in to the server" : "";
    probed.findings["router_paused"].push_back(
        {.says = fmt::format("gets no clients from {}: {} is paused{}", name,
                             database.empty() ? "it" : "its database " + database, doubt)});
  } else if (is_listed) {
    const std::string trouble = co_await trouble_with_logins(*settings, address, deadline);
    if (!trouble.empty()) {
      probed.findings["router_astray"].push_back(
          {.says = fmt::format("is the primary, but logins through {} fail: {}", name, trouble),
           .next = "on the router's host, once more: {matriarch} route pgbouncer"});
    }
  }
  co_return probed;
}

// Without a server it hangs up at once. No login: anybody who may change the configuration can name an address.
asio::awaitable<Probed> look_at_proxy(model::Router router) {
  constexpr model::Milliseconds kHangsUpWithin{200};
  const auto executor = co_await asio::this_coro::executor;
  const auto socket = std::make_shared<asio::ip::tcp::socket>(executor);
  asio::ip::tcp::resolver resolver(executor);
  boost::system::error_code failed;
  auto token = asio::redirect_error(asio::use_awaitable, failed);
  const std::string port = std::to_string(router.address.port);
  const auto addresses = co_await resolver.async_resolve(router.address.host, port, token);
  asio::steady_timer limit(executor, kRouterPatience);
  const auto close = [socket](boost::system::error_code called_off) {
    if (!called_off) socket->close(called_off);
  };
  limit.async_wait(close);
  if (!failed) co_await asio::async_connect(*socket, addresses, token);
  const std::string name = fmt::format("HAProxy at {}:{}", router.address.host, port);
  if (failed) {
    co_return router_finding("router_astray",
                             fmt::format("cannot reach {}: {}", name,
                                         failed == asio::error::operation_aborted ? "no answer" : failed.message()));
  }
  limit.expires_after(kHangsUpWithin);
  limit.async_wait(close);
  co_await socket->async_wait(asio::socket_base::wait_read, token);
  co_return failed ? Probed() : router_finding("router_astray", "is the primary, but " + name + " leads to no server");
}

}  // namespace

bool has_routers(const model::Settings& settings) {
  return !settings.pgbouncer.hosts.empty() || !model::routers_in(settings.dynamic.document).empty();
}

asio::awaitable<Probed> look_at_routers(std::shared_ptr<const model::Settings> settings,
                                        std::shared_ptr<const model::Cluster> cluster, bool is_primary) {
  const auto all = std::make_shared<Probed>();
  const auto ended = std::make_shared<Event>();
  std::vector<asio::awaitable<Probed>> looks;
  for (const auto& address : settings->pgbouncer.hosts) looks.push_back(look_at_pooler(settings, cluster, address));
  for (model::Router& router : model::routers_in(settings->dynamic.document)) {
    if (!router.is_pooler) {
      looks.push_back(look_at_proxy(std::move(router)));
    } else if (std::ranges::count(settings->pgbouncer.hosts, router.address) == 0) {
      all->findings["router_astray"].push_back(
          {.says = fmt::format("lacks {} in matriarch.pgbouncer, and can neither ask nor pause it", router.name),
           .next = "on the router's host, once more: {matriarch} route pgbouncer"});
    }
  }
  if (!is_primary) co_return *all;
  const auto executor = co_await asio::this_coro::executor;
  for (auto& look : looks) {
    asio::co_spawn(executor, std::move(look), [all, ended](const std::exception_ptr& thrown, const Probed& one) {
      all->wants_retry = all->wants_retry || thrown;
      for (const auto& [check, findings] : one.findings)
        std::ranges::copy(findings, std::back_inserter(all->findings[check]));
      ended->notify_all();
    });
  }
  const Deadline deadline = deadline_in(2 * kRouterPatience);
  for (bool in_time = true; in_time && ended->count() < looks.size();)
    in_time = co_await ended->wait_beyond(ended->count(), deadline);
  if (ended->count() < looks.size())
    all->findings["router_astray"].push_back({.says = "could not look up the name of a router"});
  co_return *all;
}

}  // namespace matriarch::postgres
