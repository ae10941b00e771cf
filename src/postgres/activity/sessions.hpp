// Reads a server's sessions and their locks. It uses the agent's own session, so it works when the server is full.
#pragma once

#include "postgres/activity/lock_queues.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

enum class Sessions {
  kBusy,  // those that are not idle, without their queries
  kAll,
};

// Locks are looked at only if somebody waits for one. A caller that is cancelled costs the agent its session.
asio::awaitable<QueryResult<SeenSessions>> read_sessions(LocalServer& local, Sessions which);

// Its `limit` and `reserved`.
asio::awaitable<QueryResult<model::ConnectionUse>> read_connection_limits(LocalServer& local);

}  // namespace matriarch::postgres
