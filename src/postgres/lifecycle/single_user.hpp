// Crash recovery of a server that no client may connect to.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Replays WAL to its end in single-user mode, so that control data tell where it ends.
asio::awaitable<Outcome> recover_single_user(std::shared_ptr<LocalServer> local);

}  // namespace matriarch::postgres
