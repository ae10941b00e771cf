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

  void set_up(RouterService& service, const std::string& program, const model::Router& router,
              const setup::TlsNames& names) const;
  // The members no longer pause it.
  // False: a member is down, and still has it.
  bool unlist(const model::HostPort& address) const;
  void drop_login() const;
};

}  // namespace matriarch::ctl
