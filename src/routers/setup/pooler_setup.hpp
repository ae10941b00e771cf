// PgBouncer as `matriarch route` sets it up: its files here, and its login, certificate and place in the cluster.
// Everything throws Failure.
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

  // Notes the pool in `router`. Returns whether it may reset each transaction's session: the servers have the guard,
  // or an operator has accepted that they have none.
  bool choose_pool(const RouteOptions& options, const RouterService& service, bool is_listed,
                   model::Router& router) const;
  // Notes in `router` whether it has TLS. `is_guarded`: as choose_pool() has returned.
  void set_up(RouterService& service, const std::string& program, model::Router& router,
              const node_files::TlsNames& names, bool is_guarded, bool has_new_authority) const;
  // Whether its own login gets the users, through it.
  bool gets_users(const RouterService& service, std::uint16_t port) const;
  // The members no longer pause it.
  // False: a member is down, and still has it.
  bool unlist(const model::HostPort& address) const;
  void drop_login(const model::Router& router) const;
};

// As its follower has last seen them; 0: it has not.
std::int64_t connections_of_server(const RouterService& service);
// The site has given PgBouncer one, in site.ini.
bool has_own_certificate(const RouterService& service);

}  // namespace matriarch::routers
