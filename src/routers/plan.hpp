// What a router agent does next: a function of the wanted state, and of what it has seen to be applied. Pure.
#pragma once

#include <boost/describe.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "model/settings.hpp"

namespace matriarch::routers {

// nullopt: the router has no such file, or its text is not known.
struct RouterFiles {
  std::optional<std::string> hba, users, config;
  bool operator==(const RouterFiles&) const = default;
};

struct Role {
  std::string oid, password_digest, connection_limit;
  bool operator==(const Role&) const = default;
};
BOOST_DESCRIBE_STRUCT(Role, (), (oid, password_digest, connection_limit))
using Roles = std::map<std::string, Role>;  // the roles that a pooler admits, by name

// What determines the outcome of a connection attempt on the server.
struct Access {
  std::string run;    // identifies the server's current run
  std::string stamp;  // of its pg_hba, databases, memberships and settings
  Roles roles;
  std::string defaults = {};  // a stamp of the settings that it reports to new clients
  bool operator==(const Access&) const = default;
};

struct Wanted {
  RouterFiles files;
  std::optional<model::HostPort> primary;
  bool config_names_primary = false;
  std::optional<Access> access;
  std::optional<std::string> wait_limit;  // PgBouncer's query_wait_timeout
};

struct Applied {
  RouterFiles written, reloaded;
  std::optional<std::string> loaded_users;
  std::optional<Access> reconnected;  // PgBouncer gives new clients no connection older than this state
  Roles roles;                        // PgBouncer's clients have logged in as these
  std::vector<model::HostPort> led_to;
  std::optional<model::HostPort> only_at;  // no client is left at another server
  std::optional<std::string> wait_limit;
};

// In the order in which they are done.
enum class Step {
  kWriteHba,
  kWriteUsers,
  kWriteConfig,
  kReconnect,
  kReload,
  kSeeUsersLoaded,
  kFreeClients,
  kEndFormerRoles,
  kLimitWaits,
};

struct Order {
  Step step = Step::kWriteHba;
  std::vector<model::HostPort> former_primaries = {};  // for kFreeClients; empty after the agent's start
  std::set<std::string> former_roles = {};             // of kEndFormerRoles
};

// Passes each order that is due to `perform`, which returns whether it succeeded. A failed order stays due.
Applied apply(const Wanted& wanted, Applied applied, const std::function<bool(const Order&)>& perform);

// Whether the router may still admit a client that it should reject.
bool lags_in_access(const Wanted& wanted, const Applied& applied);

}  // namespace matriarch::routers
