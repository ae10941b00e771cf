// PgBouncer as `matriarch route` sets it up: its files on this host, and its role, certificate and registration in the
// cluster. Everything throws Failure.
#pragma once

#include "client/operations/member_steps.hpp"
#include "model/routers.hpp"
#include "node_files/tls_names.hpp"
#include "routers/setup/route_options.hpp"
#include "routers/setup/service.hpp"

namespace matriarch::routers {

struct PoolerSetup {
  const client::MemberSteps& members;
  client::Changes& changes;

  // Records the pool mode in `router`. Returns whether PgBouncer may reset the session after each transaction: either
  // the servers have the guard, or the user has accepted that they do not.
  bool choose_pool(const RouteOptions& options, const RouterService& service, bool is_listed,
                   model::Router& router) const;
  // Records in `router` whether it has TLS. `is_guarded`: the result of choose_pool().
  void set_up(RouterService& service, const std::string& program, model::Router& router,
              const node_files::TlsNames& names, bool is_guarded, bool has_new_authority) const;
  // Whether PgBouncer's own role can read the users through PgBouncer.
  bool gets_users(const RouterService& service, std::uint16_t port) const;
  // Stops the members from pausing this PgBouncer. Returns false if a member is down, and so still lists it.
  bool unlist(const model::HostPort& address) const;
  void drop_login(const model::Router& router) const;
};

// The server's connections for ordinary users, as the router agent last saw them. 0 if unknown.
std::int64_t connections_of_server(const RouterService& service);
// Whether the user has given PgBouncer a certificate in site.ini.
bool has_own_certificate(const RouterService& service);

}  // namespace matriarch::routers
