#include "postgres/connection/past_conflicts.hpp"

namespace matriarch::postgres {

asio::awaitable<QueryResult<Rows>> query_past_conflicts(Connection& connection, std::string sql, Deadline deadline) {
  constexpr int kMostAttempts = 20;
  for (int attempt = 1;; ++attempt) {
    auto rows = co_await connection.query(sql, deadline);
    if (rows || !is_conflict(rows.error()) || !connection.usable() || attempt == kMostAttempts) co_return rows;
  }
}

}  // namespace matriarch::postgres
