// The user's own health check of this node: matriarch.health.command.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Runs the command periodically, as long as that server runs. Its last verdict outlasts the server, so that a node that
// has stepped down is not promoted again.
asio::awaitable<void> watch_health(std::shared_ptr<LocalServer> local, ProcessId process);

}  // namespace matriarch::postgres
