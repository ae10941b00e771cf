// On a delayed or lagging standby max_standby_streaming_delay is used up, and replay cancels even the shortest query.
#pragma once

#include "postgres/connection/connection.hpp"

namespace matriarch::postgres {

// Repeats the query after such a conflict, while the connection is usable. REQUIRES: `sql` is one transaction.
asio::awaitable<QueryResult<Rows>> query_past_conflicts(Connection& connection, std::string sql, Deadline deadline);

}  // namespace matriarch::postgres
