// Reads a server's sessions and their locks. It uses the agent's own session, so it works when no connection is free.
#pragma once

#include "postgres/activity/lock_queues.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

enum class Sessions {
  kBusy,  // those that are not idle, without their queries
  kAll,
};

// Locks are read only if a session waits for one. Cancelling the caller closes the agent's session.
asio::awaitable<QueryResult<SeenSessions>> read_sessions(LocalServer& local, Sessions which);

// Sets only `limit` and `reserved`.
asio::awaitable<QueryResult<model::ConnectionUse>> read_connection_limits(LocalServer& local);

}  // namespace matriarch::postgres
