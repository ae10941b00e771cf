// A look at the server, whatever state it is in.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Asks the running server; a stopped one is looked at through its files. A server that rejects connections becomes
// `starting` again. Errors leave node() with query_failed.
asio::awaitable<Outcome> refresh(std::shared_ptr<LocalServer> local, Deadline deadline);

}  // namespace matriarch::postgres
