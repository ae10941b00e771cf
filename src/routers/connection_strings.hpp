// Connection strings that find the primary, and detect a failed host as soon as their use allows (docs/connecting.md).
// Pure. Each has only parameters that its driver knows: asyncpg and pgx pass any other to the server, which rejects it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/routers.hpp"

namespace matriarch::routers {

// The first three are keyword/value strings for libpq. kPgx is version 5 of that driver.
enum class Use {
  kApp,
  kBulk,
  kSubscription,
  kJdbc,
  kUrl,
  kPsycopg,
  kAsyncpg,
  kSqlalchemy,
  kDjango,
  kNode,
  kPgx,
  kPgx4
};
std::optional<Use> parse_use(std::string_view name);
std::vector<std::string_view> names_of_uses();

enum class WantedServer { kPrimary, kStandby, kAny };

// A connection method: the addresses that a client is given, and what is behind them.
struct WayIn {
  enum Kind { kMembers, kOneMember, kVirtualIp, kRouters };
  Kind kind = kMembers;
  std::vector<model::HostPort> addresses = {};
  WantedServer wanted = WantedServer::kPrimary;
  // The first of the routers or, with kMembers, the router agent. It disconnects the clients of a failed host, so their
  // string needs no timeout for a query or a COPY.
  std::optional<model::Router> router = {};

  bool pools_transactions() const { return router && router->pools_transactions(); }
  bool is_haproxy() const { return router && router->kind == model::RouterKind::kHaproxy; }
};

// `name` is the name of a router, or of a program, which stands for all its routers. PgBouncers with different pool
// modes are never mixed: without `pool`, session pools are preferred. Throws Failure.
WayIn way_in_named(std::string_view name, std::optional<model::PoolMode> pool,
                   const std::vector<model::Router>& routers, const WayIn& members);

struct SqlClient {
  Use use = Use::kApp;
  std::string user = {}, database = {};                  // empty: the driver's default
  std::string authority = {};                            // the CA certificate file; empty: no verification
  bool may_lack_authority = false;                       // without that file, it only encrypts
  std::optional<std::chrono::seconds> query_limit = {};  // only JDBC has a parameter for it
};

// Throws Failure if the client cannot use that connection method.
std::string connection_string(const SqlClient& client, const WayIn& way);

}  // namespace matriarch::routers
