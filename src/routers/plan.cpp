#include "routers/plan.hpp"

#include <algorithm>

namespace matriarch::routers {
namespace {

bool differs(const auto& wanted, const auto& applied) {
  return wanted && wanted != applied;
}

// The server authenticates only new connections, and PgBouncer gives its old ones to new clients. After a server
// restart all connections are new anyway, and a role that was just added has none. But PgBouncer greets new clients
// with the settings that its first connection reported, even if that was before the restart.
bool needs_new_connections(const Access& wanted, const std::optional<Access>& before) {
  if (!before || wanted.defaults != before->defaults) return true;
  const auto has_changed = [&](const auto& role) {
    const auto now = wanted.roles.find(role.first);
    return now == wanted.roles.end() || now->second != role.second;
  };
  return wanted.run == before->run &&
         (wanted.stamp != before->stamp || std::ranges::any_of(before->roles, has_changed));
}

// PgBouncer identifies a client by its name alone, and would give it the connections of a later role with that name. An
// import gives a role a new OID, but keeps its password.
std::set<std::string> former_roles(const Roles& wanted, const Roles& before) {
  std::set<std::string> names;
  for (const auto& [name, role] : before) {
    const auto now = wanted.find(name);
    if (now == wanted.end() || (now->second.oid != role.oid && now->second.password_digest != role.password_digest))
      names.insert(name);
  }
  return names;
}

using Perform = std::function<bool(const Order&)>;

// A user must not be written before the hba line that rejects it.
void write_files(const RouterFiles& wanted, RouterFiles& written, const Perform& perform) {
  if (differs(wanted.hba, written.hba) && perform({Step::kWriteHba})) written.hba = wanted.hba;
  if (!differs(wanted.hba, written.hba) && differs(wanted.users, written.users) && perform({Step::kWriteUsers}))
    written.users = wanted.users;
  if (differs(wanted.config, written.config) && perform({Step::kWriteConfig})) written.config = wanted.config;
}

// Old connections are closed first: a new role's password must not give access to those of a former role.
void load_files(const Wanted& wanted, Applied& applied, const Perform& perform) {
  if (wanted.access && wanted.access != applied.reconnected) {
    if (needs_new_connections(*wanted.access, applied.reconnected) && !perform({Step::kReconnect})) return;
    applied.reconnected = wanted.access;
  }
  if (applied.written != applied.reloaded) {
    if (!perform({Step::kReload})) return;
    applied.reloaded = applied.written;
  }
  if (!differs(applied.reloaded.users, applied.loaded_users)) return;
  if (perform({Step::kSeeUsersLoaded}))
    applied.loaded_users = applied.reloaded.users;
  else
    applied.reloaded.users.reset();
}

// Clients that were disconnected before the reload would reconnect to the former primary.
void free_clients(const Wanted& wanted, Applied& applied, const Perform& perform) {
  if (!wanted.primary) return;
  if (!std::ranges::contains(applied.led_to, *wanted.primary)) applied.led_to.push_back(*wanted.primary);
  if (applied.only_at == wanted.primary && applied.led_to.size() == 1) return;
  if (wanted.config_names_primary && applied.reloaded.config != wanted.files.config) return;
  Order order{.step = Step::kFreeClients, .former_primaries = applied.led_to};
  std::erase(order.former_primaries, *wanted.primary);
  if (!perform(order)) return;
  applied.led_to = {*wanted.primary};
  applied.only_at = wanted.primary;
}

// Clients of former roles are disconnected only once they can no longer log in.
void end_former_roles(const Wanted& wanted, Applied& applied, const Perform& perform) {
  if (!wanted.access || wanted.access->roles == applied.roles || applied.loaded_users != wanted.files.users) return;
  const Order order{.step = Step::kEndFormerRoles, .former_roles = former_roles(wanted.access->roles, applied.roles)};
  if (order.former_roles.empty() || perform(order)) applied.roles = wanted.access->roles;
}

}  // namespace

Applied apply(const Wanted& wanted, Applied applied, const Perform& perform) {
  write_files(wanted.files, applied.written, perform);
  load_files(wanted, applied, perform);
  free_clients(wanted, applied, perform);
  end_former_roles(wanted, applied, perform);
  if (differs(wanted.wait_limit, applied.wait_limit) && perform({Step::kLimitWaits}))
    applied.wait_limit = wanted.wait_limit;
  return applied;
}

bool lags_in_access(const Wanted& wanted, const Applied& applied) {
  const RouterFiles& files = wanted.files;
  return differs(files.hba, applied.reloaded.hba) || differs(files.users, applied.loaded_users) ||
         differs(files.config, applied.reloaded.config) || differs(wanted.access, applied.reconnected) ||
         (wanted.access && wanted.access->roles != applied.roles);
}

}  // namespace matriarch::routers
