// PgBouncer as `matriarch route` sets it up: its files here, and its login, certificate and place in the cluster.
// Everything throws Failure.
#pragma once

#include "ctl/routing/member_steps.hpp"
#include "ctl/routing/service.hpp"
#include "model/routers.hpp"
#include "setup/tls_names.hpp"

namespace matriarch::ctl {

struct PoolerSetup {
  const MemberSteps& members;
  Changes& changes;
  std::string host;  // by which the cluster knows it

  // Notes in `router` whether it has TLS.
  void set_up(RouterService& service, const std::string& program, model::Router& router,
              const setup::TlsNames& names) const;
  // The members no longer pause it.
  // False: a member is down, and still has it.
  bool unlist(const model::HostPort& address) const;
  void drop_login() const;
  // What poolers of the first edition needed in the users' databases. REQUIRES: none is left.
  void drop_old_functions() const;
};

}  // namespace matriarch::ctl
