// On a delayed or lagging standby max_standby_streaming_delay is used up, and replay cancels even the shortest query.
#pragma once

#include "postgres/connection/connection.hpp"

namespace matriarch::postgres {

// Nothing of the statement was done. A session that has just fallen idle is ended instead, and its next statement is
// told so.
inline bool is_conflict(const QueryError& error) {
  return error.sqlstate == "40001";
}

// Asks again after such a conflict, while the connection lives. REQUIRES: `sql` is one transaction.
asio::awaitable<QueryResult<Rows>> query_past_conflicts(Connection& connection, std::string sql, Deadline deadline);

}  // namespace matriarch::postgres
