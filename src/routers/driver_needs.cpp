#include "routers/driver_needs.hpp"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>

#include "model/host_port.hpp"

namespace matriarch::routers {
namespace {

boost::json::object arguments_for(const SqlClient& client, const WayIn& way) {
  boost::json::object arguments;
  if (client.use == Use::kPsycopg && way.pools_transactions()) arguments["prepare_threshold"] = nullptr;
  if (client.use == Use::kAsyncpg && way.pools_transactions()) arguments["statement_cache_size"] = 0;
  if (client.use == Use::kAsyncpg && client.query_limit) arguments["command_timeout"] = client.query_limit->count();
  if (client.use == Use::kNode && !way.router) {
    // The new holder of the virtual IP answers a keep-alive with a reset.
    arguments["keepAlive"] = true;
    arguments["keepAliveInitialDelayMillis"] = 1000;
  }
  return arguments;
}

// As the driver's language writes them.
std::string arguments_in_words(Use use, const boost::json::object& arguments) {
  std::vector<std::string> each;
  for (const auto& argument : arguments) {
    each.push_back(fmt::format("{}{}{}", std::string(argument.key()), use == Use::kNode ? ": " : "=",
                               argument.value().is_null() ? "None" : boost::json::serialize(argument.value())));
  }
  return fmt::format("Beside the string, give {}: {}", use == Use::kNode ? "Client or Pool" : "connect() or the pool",
                     fmt::join(each, ", "));
}

// How long a statement waits whose host is lost, where neither its string nor its way ends that. Empty: it is ended.
// At a virtual IP, whatever the client sends again reaches the new holder, so only one that awaits an answer hangs.
std::string_view wait_at_lost_host(const SqlClient& client, const WayIn& way) {
  if (way.router || client.query_limit) return {};
  switch (client.use) {
    case Use::kJdbc:
      return "for 2 hours, until the kernel's keep-alives begin. --query-limit SECONDS bounds that, and every query";
    case Use::kAsyncpg:
      return "for ever. --query-limit SECONDS bounds that, and every query";
    case Use::kPgx:
    case Use::kPgx4:
      return "for 5 minutes or more, unless its context has a deadline";
    case Use::kBulk:
      return way.kind == WayIn::kVirtualIp ? "" : "for 30 s, or for 15 minutes if it is still being sent";
    case Use::kApp:
    case Use::kSubscription:
    case Use::kUrl:
    case Use::kPsycopg:
    case Use::kSqlalchemy:
    case Use::kDjango:
    case Use::kNode:
      break;
  }
  return {};
}

std::string rules_of_transaction_pool(Use use) {
  if (use == Use::kBulk) return "pg_dump and pg_restore need a session of their own: take --pool session";
  const char* unprepared = "";
  if (use == Use::kNode) unprepared = " Give queries no `name`.";
  if (use == Use::kApp || use == Use::kUrl) unprepared = " Turn the driver's prepared statements off.";
  return fmt::format(
      "In a transaction pool nothing outlives its transaction: use SET LOCAL, and no LISTEN or lock of the session.{}",
      unprepared);
}

}  // namespace

DriverNeeds needs_of(const SqlClient& client, const WayIn& way) {
  DriverNeeds needs{.arguments = arguments_for(client, way), .notes = {}};
  const auto note = [&](const char* code, std::string text) { needs.notes.push_back({code, std::move(text)}); };
  const auto is_for = [&](auto... uses) { return ((client.use == uses) || ...); };
  if (!needs.arguments.empty()) note("arguments", arguments_in_words(client.use, needs.arguments));
  if (way.pools_transactions()) note("transaction_pool", rules_of_transaction_pool(client.use));
  if (const auto wait = wait_at_lost_host(client, way); !wait.empty()) {
    note("hangs_at_lost_host",
         fmt::format("A statement whose host is lost can hang {}. A router or the follower of `route` would free it "
                     "within seconds (/usr/share/doc/matriarch/connecting.md)",
                     wait));
  }
  if (!way.router && is_for(Use::kUrl, Use::kPsycopg, Use::kSqlalchemy, Use::kDjango)) {
    note("cuts_blocked_batch",
         "tcp_user_timeout also ends a large COPY or batch that is blocked for 2 s. Strings for a router or the "
         "follower of `route` have no such limit");
  }
  if (is_for(Use::kAsyncpg) && way.kind == WayIn::kMembers && way.wanted != WantedServer::kAny)
    note("driver_version", "asyncpg finds a member by its role from version 0.29 on. An earlier one needs a router");
  if (is_for(Use::kPsycopg) && way.addresses.size() > 1) {
    note("driver_version",
         "psycopg 3 gets past a lost host of a list from version 3.1.13 on. An earlier one needs a single address");
  }
  if (is_for(Use::kNode) && way.addresses.size() > 1) {
    note("one_address", fmt::format("node-postgres takes one address, so this is only {}. --via NAME chooses another",
                                    model::host_and_port(way.addresses.front())));
  }
  if (way.router && way.router->is_only_for_its_host())
    note("only_on_its_host", "This string works only on a host that has such a router itself");
  return needs;
}

}  // namespace matriarch::routers
