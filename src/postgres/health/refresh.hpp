// Updates node() from the server, whatever state the server is in.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Queries a running server, and reads the files of a stopped one. A server that rejects connections becomes `starting`
// again. Errors leave node() with query_failed.
asio::awaitable<Outcome> refresh(std::shared_ptr<LocalServer> local, Deadline deadline);

}  // namespace matriarch::postgres
