#include "routers/connection_strings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json/serialize.hpp>
#include <functional>
#include <iterator>

#include "model/host_port.hpp"
#include "net/percent.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {
namespace {

constexpr std::array<std::pair<std::string_view, Use>, 12> kUses{{{"app", Use::kApp},
                                                                  {"bulk", Use::kBulk},
                                                                  {"subscription", Use::kSubscription},
                                                                  {"jdbc", Use::kJdbc},
                                                                  {"url", Use::kUrl},
                                                                  {"psycopg", Use::kPsycopg},
                                                                  {"asyncpg", Use::kAsyncpg},
                                                                  {"sqlalchemy", Use::kSqlalchemy},
                                                                  {"django", Use::kDjango},
                                                                  {"node", Use::kNode},
                                                                  {"pgx", Use::kPgx},
                                                                  {"pgx4", Use::kPgx4}}};

using DsnParameters = std::vector<std::pair<std::string, std::string>>;

DsnParameters operator+(DsnParameters first, const DsnParameters& then) {
  first.insert(first.end(), then.begin(), then.end());
  return first;
}

template <typename Item, typename TextOf>
std::string joined(const std::vector<Item>& items, std::string_view between, TextOf text_of) {
  std::vector<std::string> texts;
  std::ranges::transform(items, std::back_inserter(texts), text_of);
  return fmt::format("{}", fmt::join(texts, between));
}

// ---- what a string says --------------------------------------------------------------------------------------------

DsnParameters given(const char* name, const std::string& value) {
  return value.empty() ? DsnParameters() : DsnParameters{{name, value}};
}

std::string hosts_of(const WayIn& way) {
  return joined(way.addresses, ",", [](const model::HostPort& one) { return one.host; });
}

std::string ports_of(const WayIn& way) {
  return joined(way.addresses, ",", [](const model::HostPort& one) { return std::to_string(one.port); });
}

DsnParameters hosts_and_ports(const WayIn& way) {
  return {{"host", hosts_of(way)}, {"port", ports_of(way)}};
}

const char* by_wanted(const WayIn& way, const char* primary, const char* standby) {
  if (way.wanted == WantedServer::kAny) return "any";
  return way.wanted == WantedServer::kPrimary ? primary : standby;
}

DsnParameters session_attributes(const WayIn& way) {
  return {{"target_session_attrs", by_wanted(way, "read-write", "prefer-standby")}};
}

// HAProxy passes the node's own certificate through, which lacks the router's name.
DsnParameters tls_parameters(const SqlClient& client, const WayIn& way) {
  if (client.authority.empty()) return given("sslmode", way.router && way.router->has_tls ? "require" : "");
  // With `require`, libpq verifies the server's certificate if the file exists. JDBC never does.
  if (client.may_lack_authority)
    return given("sslmode", "require") + given("sslrootcert", client.use == Use::kJdbc ? "" : client.authority);
  return {{"sslmode", way.is_haproxy() ? "verify-ca" : "verify-full"}, {"sslrootcert", client.authority}};
}

// PgBouncer lets a new client wait through a switchover.
std::string seconds_to_connect(const WayIn& way, const char* otherwise) {
  return way.router && way.router->is_pooler() ? "15" : otherwise;
}

// tcp_user_timeout limits how long data may stay unacknowledged, and overrides keepalives_count. It also disconnects a
// healthy session whose server does not read for that long.
DsnParameters libpq_timeouts(Use use, const WayIn& way) {
  if (way.router || use == Use::kBulk) {
    return {{"connect_timeout", seconds_to_connect(way, way.router ? "2" : "5")},
            {"keepalives_idle", "10"},
            {"keepalives_interval", "5"},
            {"keepalives_count", "4"}};
  }
  // A subscription continues where it left off, so a needless disconnect costs nothing. For the other uses, the timeout
  // allows for two keepalives.
  return {{"connect_timeout", "2"},
          {"tcp_user_timeout", use == Use::kSubscription ? "1000" : "2200"},
          {"keepalives_idle", "1"},
          {"keepalives_interval", "1"}};
}

DsnParameters libpq_parameters(const SqlClient& client, const WayIn& way) {
  return session_attributes(way) + libpq_timeouts(client.use, way) + tls_parameters(client, way);
}

DsnParameters jdbc_parameters(const SqlClient& client, const WayIn& way) {
  return DsnParameters{{"targetServerType", by_wanted(way, "primary", "preferSecondary")},
                       {"connectTimeout", seconds_to_connect(way, "2")}} +
         given("sslResponseTimeout", way.router ? "" : "2000") +
         given("socketTimeout", client.query_limit ? std::to_string(client.query_limit->count()) : "") +
         DsnParameters{{"tcpKeepAlive", "true"}, {"hostRecheckSeconds", "0"}} +
         given("prepareThreshold", way.pools_transactions() ? "0" : "") + tls_parameters(client, way) +
         given("user", client.user);
}

// Before 0.29, asyncpg sends target_session_attrs to the server, which rejects the connection. With a list of members,
// that is better than a session on a standby. No other connection method needs the parameter.
DsnParameters asyncpg_parameters(const SqlClient& client, const WayIn& way) {
  const bool must_choose = way.kind == WayIn::kMembers && way.wanted != WantedServer::kAny;
  return (must_choose ? session_attributes(way) : DsnParameters()) + tls_parameters(client, way);
}

// Version 4.15 has one connect_timeout for all hosts together. The kernel gives up on an unreachable neighbour after 3
// s.
DsnParameters pgx_parameters(const SqlClient& client, const WayIn& way) {
  const bool is_unprepared = way.pools_transactions(), is_older = client.use == Use::kPgx4;
  return session_attributes(way) + given("connect_timeout", seconds_to_connect(way, "5")) +
         given("statement_cache_mode", is_unprepared && is_older ? "describe" : "") +
         given("default_query_exec_mode", is_unprepared && !is_older ? "cache_describe" : "") +
         tls_parameters(client, way);
}

// ---- how it is written ---------------------------------------------------------------------------------------------

std::string as_keywords(const DsnParameters& parameters) {
  return joined(parameters, " ", [](const auto& one) {
    const auto& [name, value] = one;
    if (value.find_first_of(" \t\n\r\f\v'\\") == std::string::npos) return fmt::format("{}={}", name, value);
    return fmt::format("{}='{}'", name,
                       boost::replace_all_copy(boost::replace_all_copy(value, "\\", "\\\\"), "'", "\\'"));
  });
}

// A URL's query may contain these three characters unescaped, which keeps paths and lists of hosts readable.
std::string as_query(const DsnParameters& parameters) {
  return joined(parameters, "&", [](const auto& one) {
    std::string value = net::percent_encode(one.second);
    for (const char* plain : {"/", ",", ":"}) boost::replace_all(value, net::percent_encode(plain), plain);
    return fmt::format("{}={}", one.first, value);
  });
}

std::string as_url(std::string_view scheme, const std::string& user, const std::string& hosts,
                   const std::string& database, const DsnParameters& parameters) {
  return fmt::format("{}://{}{}{}/{}{}{}", scheme, net::percent_encode(user), user.empty() ? "" : "@", hosts,
                     net::percent_encode(database), parameters.empty() ? "" : "?", as_query(parameters));
}

std::string addresses_of(const WayIn& way) {
  return joined(way.addresses, ",", model::host_and_port);
}

// The URL parsers of Python and Go take only one address in brackets, so a list with IPv6 goes into the query.
std::string postgresql_url(const SqlClient& client, const WayIn& way, const DsnParameters& parameters) {
  if (way.addresses.size() == 1 || hosts_of(way).find(':') == std::string::npos)
    return as_url("postgresql", client.user, addresses_of(way), client.database, parameters);
  const DsnParameters hosts = client.use == Use::kAsyncpg ? given("host", addresses_of(way)) : hosts_and_ports(way);
  return as_url("postgresql", client.user, "", client.database, hosts + parameters);
}

// SQLAlchemy's URL holds only one host, and before 2.1 it does not decode the name of the database.
std::string sqlalchemy_url(const SqlClient& client, const WayIn& way) {
  const bool is_plain = net::percent_encode(client.database) == client.database;
  return as_url(
      "postgresql+psycopg2", client.user, "", is_plain ? client.database : "",
      hosts_and_ports(way) + given("dbname", is_plain ? "" : client.database) + libpq_parameters(client, way));
}

// An entry of DATABASES. JSON strings are valid Python strings too.
std::string django_settings(const SqlClient& client, const WayIn& way) {
  const auto entries = [](const DsnParameters& parameters) {
    return joined(parameters, ", ", [](const auto& one) {
      return fmt::format(R"("{}": {})", one.first, boost::json::serialize(std::string_view(one.second)));
    });
  };
  const DsnParameters settings = given("ENGINE", "django.db.backends.postgresql") + given("NAME", client.database) +
                                 given("USER", client.user) + given("HOST", hosts_of(way)) +
                                 given("PORT", ports_of(way));
  return fmt::format(R"({{{}, "OPTIONS": {{{}}}{}}})", entries(settings), entries(libpq_parameters(client, way)),
                     way.pools_transactions() ? R"(, "DISABLE_SERVER_SIDE_CURSORS": True)" : "");
}

std::string node_url(const SqlClient& client, const WayIn& way) {
  if (way.kind == WayIn::kMembers)
    throw Failure{
        "node-postgres accepts only one address, so it cannot find the primary among the members. Set up a router or a "
        "virtual IP with `route`. Then add --via haproxy or --via pgbouncer, or run this command on a node that has "
        "the virtual IP"};
  return as_url("postgresql", client.user, model::host_and_port(way.addresses.front()), client.database,
                tls_parameters(client, way));
}

// Removes the routers that are not preferred, unless none is preferred.
template <typename IsPreferred>
void prefer(std::vector<model::Router>& routers, IsPreferred is_preferred) {
  if (std::ranges::any_of(routers, is_preferred)) std::erase_if(routers, std::not_fn(is_preferred));
}

}  // namespace

std::optional<Use> parse_use(std::string_view name) {
  for (const auto& [its_name, use] : kUses) {
    if (its_name == name) return use;
  }
  return std::nullopt;
}

std::vector<std::string_view> names_of_uses() {
  std::vector<std::string_view> names;
  std::ranges::transform(kUses, std::back_inserter(names), [](const auto& row) { return row.first; });
  return names;
}

WayIn way_in_named(std::string_view name, std::optional<model::PoolMode> pool,
                   const std::vector<model::Router>& routers, const WayIn& members) {
  std::vector<model::Router> meant = routers;
  std::erase_if(meant, [&](const model::Router& one) { return one.name != name && to_text(one.kind) != name; });
  if (meant.empty())
    throw Failure{fmt::format("this cluster has no connection method named '{}'. Run `route` to list them", name)};
  std::erase_if(meant, [&](const model::Router& one) { return pool && (!one.is_pooler() || one.pool != *pool); });
  if (pool && meant.empty()) {
    // Without a separate port, the suggested command would replace a transaction pool of version 0.4.0.
    const auto is_earlier = [](const model::Router& one) {
      return one.pools_transactions() && one.way() == "pgbouncer";
    };
    throw Failure{fmt::format("'{0}' has no {1} pool. To set one up: route pgbouncer --pool {1}{2}", name,
                              to_text(*pool), std::ranges::any_of(routers, is_earlier) ? " --port 6433" : "")};
  }
  prefer(meant, [](const model::Router& one) { return !one.pools_transactions(); });
  prefer(meant, [](const model::Router& one) { return !one.is_only_for_its_host(); });

  WayIn way{.addresses = members.addresses, .wanted = members.wanted, .router = meant.front()};
  if (meant.front().kind == model::RouterKind::kDirect) return way;
  if (meant.front().is_pooler() && members.wanted == WantedServer::kStandby)
    throw Failure{"PgBouncer connects only to the primary. Use HAProxy to reach a standby"};
  way.kind = WayIn::kRouters;
  way.addresses.clear();
  for (const model::Router& router : meant) {
    model::HostPort address = router.address_for_clients();
    if (members.wanted == WantedServer::kStandby) ++address.port;
    if (!std::ranges::contains(way.addresses, address)) way.addresses.push_back(address);
  }
  if (members.wanted == WantedServer::kStandby) way.wanted = WantedServer::kAny;  // the port already selects a standby
  return way;
}

std::string connection_string(const SqlClient& client, const WayIn& way) {
  switch (client.use) {
    case Use::kSubscription:
      if (way.router && way.router->is_pooler())
        throw Failure{"PgBouncer does not support replication connections. Use HAProxy"};
      [[fallthrough]];
    case Use::kApp:
    case Use::kBulk:
      return as_keywords(hosts_and_ports(way) + libpq_parameters(client, way) + given("user", client.user) +
                         given("dbname", client.database));
    case Use::kJdbc:
      return as_url("jdbc:postgresql", "", addresses_of(way), client.database, jdbc_parameters(client, way));
    case Use::kUrl:
    case Use::kPsycopg:
      return postgresql_url(client, way, libpq_parameters(client, way));
    case Use::kAsyncpg:
      return postgresql_url(client, way, asyncpg_parameters(client, way));
    case Use::kSqlalchemy:
      return sqlalchemy_url(client, way);
    case Use::kDjango:
      return django_settings(client, way);
    case Use::kNode:
      return node_url(client, way);
    case Use::kPgx:
    case Use::kPgx4:
      return postgresql_url(client, way, pgx_parameters(client, way));
  }
  return {};
}

}  // namespace matriarch::routers
