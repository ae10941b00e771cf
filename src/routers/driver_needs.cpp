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
    // The new holder of the virtual IP answers a keepalive with a reset.
    arguments["keepAlive"] = true;
    arguments["keepAliveInitialDelayMillis"] = 1000;
  }
  return arguments;
}

// Formats the arguments in the syntax of the driver's language.
std::string arguments_in_words(Use use, const boost::json::object& arguments) {
  std::vector<std::string> each;
  for (const auto& argument : arguments) {
    each.push_back(fmt::format("{}{}{}", std::string(argument.key()), use == Use::kNode ? ": " : "=",
                               argument.value().is_null() ? "None" : boost::json::serialize(argument.value())));
  }
  return fmt::format("In addition to the connection string, pass these arguments to {}: {}",
                     use == Use::kNode ? "Client or Pool" : "connect() or the pool", fmt::join(each, ", "));
}

// How long a statement hangs when its server's host fails, if neither the connection string nor a router ends it. Empty
// if it is ended. With a virtual IP, whatever the client retransmits reaches the new holder, so only a client that is
// waiting for a result hangs.
std::string_view wait_at_lost_host(const SqlClient& client, const WayIn& way) {
  if (way.router || client.query_limit) return {};
  switch (client.use) {
    case Use::kJdbc:
      return "for 2 hours, until TCP keepalives start. --query-limit SECONDS limits this wait, and also every query";
    case Use::kAsyncpg:
      return "forever. --query-limit SECONDS limits this wait, and also every query";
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
  if (use == Use::kBulk) return "pg_dump and pg_restore need a session of their own. Use --pool session";
  const char* unprepared = "";
  if (use == Use::kNode) unprepared = " Do not give queries a `name`.";
  if (use == Use::kApp || use == Use::kUrl) unprepared = " Turn the driver's prepared statements off.";
  return fmt::format(
      "In a transaction pool, no session state outlives a transaction. Use SET LOCAL instead of SET, and do not use "
      "LISTEN or session-level advisory locks.{}",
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
         fmt::format("If the server's host fails, a statement can hang {}. A router or the router agent, set up with "
                     "`route`, would end the wait within seconds (see /usr/share/doc/matriarch/connecting.md)",
                     wait));
  }
  if (!way.router && is_for(Use::kUrl, Use::kPsycopg, Use::kSqlalchemy, Use::kDjango)) {
    note("cuts_blocked_batch",
         "tcp_user_timeout also disconnects a large COPY or batch that is blocked for 2 s. Connection strings for a "
         "router or the router agent (see `route`) have no such limit");
  }
  if (is_for(Use::kAsyncpg) && way.kind == WayIn::kMembers && way.wanted != WantedServer::kAny)
    note("driver_version",
         "asyncpg needs version 0.29 or later to find the primary or a standby among the members. Earlier versions "
         "need a router");
  if (is_for(Use::kPsycopg) && way.addresses.size() > 1) {
    note("driver_version",
         "psycopg 3 needs version 3.1.13 or later to skip an unreachable host in a list. Earlier versions need a "
         "single address");
  }
  if (is_for(Use::kNode) && way.addresses.size() > 1) {
    note(
        "one_address",
        fmt::format(
            "node-postgres accepts only one address, so this string contains only {}. Use --via NAME to choose another",
            model::host_and_port(way.addresses.front())));
  }
  if (way.router && way.router->is_only_for_its_host())
    note("only_on_its_host", "This connection string works only on a host that runs such a router itself");
  return needs;
}

}  // namespace matriarch::routers
