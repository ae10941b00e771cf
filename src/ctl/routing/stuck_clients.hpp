// PgBouncer has no health checks. A statement that was on its way to a lost host keeps its client and its place in the
// pool until TCP gives up, and one at a replaced primary until that stops. Everything throws Failure.
#pragma once

#include <string>

#include "ctl/context.hpp"

namespace matriarch::ctl {

// Over its Unix socket, PgBouncer lets its own user in without a password.
struct PgbouncerConsole {
  Context& context;
  std::string socket_directory;
  std::uint16_t port;

  StatementAnswer ask(const std::string& command) const;
  // After a RELOAD that has named another primary. `readers`: databases that did not lead to the old one.
  void free_stuck_clients(const std::vector<std::string>& readers) const;
};

// This process is root, or has CAP_NET_ADMIN.
bool may_end_connections();
// All of this host's, whoever has made them.
void end_connections_to(Context& context, const model::HostPort& server);

}  // namespace matriarch::ctl
