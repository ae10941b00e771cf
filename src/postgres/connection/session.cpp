#include "postgres/connection/session.hpp"

#include <algorithm>

#include "postgres/connection/past_conflicts.hpp"

namespace matriarch::postgres {

void Session::point_to(Conninfo conninfo) {
  failure_.reset();
  if (conninfo == conninfo_) return;
  conninfo_ = std::move(conninfo);
  close();
}

void Session::change_login(Conninfo conninfo) {
  failure_.reset();
  conninfo_ = std::move(conninfo);
}

std::string Session::refusal_of_new_login() const {
  return connection_ && failure_ ? failure_->error.what : std::string();
}

// Each attempt is a process and a line in the server's log, and may count towards the locking of an account. A short
// trouble costs a short wait.
void Session::back_off(QueryError error) {
  const Deadline now = std::chrono::steady_clock::now(), since = failure_ ? failure_->since : now;
  failure_ = Failure{.error = std::move(error),
                     .since = since,
                     .again_at = now + std::min<Deadline::duration>(now - since, std::chrono::seconds(1))};
}

void Session::close() {
  failure_.reset();
  ++generation_;
  // A statement under way holds the connection by its pointer: it is dropped when the turn comes back.
  if (connection_ && connection_->usable()) connection_.reset();
}

asio::awaitable<QueryResult<Connection*>> Session::connected(Deadline deadline) {
  if (!is_open()) connection_.reset();
  if (connection_ && (opened_with_ == conninfo_ || backs_off())) co_return connection_.get();
  if (backs_off()) co_return std::unexpected(failure_->error);
  const std::uint64_t generation = generation_;
  const Conninfo login = conninfo_;
  const Deadline patience = connection_ ? halfway_to(deadline) : deadline;
  auto opened = co_await Connection::open(login, patience);
  if (generation != generation_)
    co_return std::unexpected(QueryError{.what = "the server is being restarted", .connection_lost = true});
  if (!opened) {
    // Who ran out of time has waited already, and the next caller may have more of it.
    if (login == conninfo_ && (connection_ || !opened.error().timed_out)) back_off(opened.error());
    if (connection_) co_return connection_.get();
    co_return std::unexpected(opened.error());
  }
  failure_.reset();
  opened_with_ = login;
  prepared_.clear();
  connection_ = std::move(*opened);
  server_version_ = connection_->server_version();
  co_return connection_.get();
}

asio::awaitable<QueryResult<Rows>> Session::query(std::string sql, Deadline deadline) {
  std::vector<std::string> none;
  return query(std::move(sql), std::move(none), deadline);
}

asio::awaitable<QueryResult<Rows>> Session::query(std::string sql, std::vector<std::string> parameters,
                                                  Deadline deadline) {
  return run(std::move(sql), std::move(parameters), false, deadline);
}

asio::awaitable<QueryResult<Rows>> Session::query_prepared(std::string sql, Deadline deadline) {
  return run(std::move(sql), {}, true, deadline);
}

asio::awaitable<QueryResult<Rows>> Session::run(std::string sql, std::vector<std::string> parameters, bool keeps_plan,
                                                Deadline deadline) {
  const auto turn = co_await turn_.take(deadline);
  if (!turn)
    co_return std::unexpected(QueryError{.what = "the server did not respond in time", .connection_lost = true, .timed_out = true});
  auto rows = co_await run_in_turn(sql, parameters, keeps_plan, deadline);
  if (!rows && is_conflict(rows.error())) rows = co_await run_in_turn(sql, parameters, keeps_plan, deadline);
  co_return rows;
}

asio::awaitable<QueryResult<Rows>> Session::run_in_turn(std::string sql, std::vector<std::string> parameters,
                                                        bool keeps_plan, Deadline deadline) {
  const auto connection = co_await connected(deadline);
  if (!connection) co_return std::unexpected(connection.error());
  const std::uint64_t generation = generation_;
  if (keeps_plan) {
    const auto known = std::ranges::find(prepared_, sql);
    const std::string name = "matriarch_" + std::to_string(known - prepared_.begin());
    std::string preparation;
    if (known == prepared_.end()) {
      prepared_.push_back(std::move(sql));
      preparation = "DEALLOCATE ALL; ";  // it may be sent twice
      for (std::size_t i = 0; i < prepared_.size(); ++i) preparation += "PREPARE matriarch_" + std::to_string(i) + " AS " + prepared_[i] + "; ";
    }
    sql = preparation + "EXECUTE " + name;
  }
  QueryResult<Rows> rows;
  if (parameters.empty())
    rows = co_await query_past_conflicts(**connection, std::move(sql), deadline);
  else
    rows = co_await (*connection)->query(std::move(sql), std::move(parameters), deadline);
  if (keeps_plan && !rows) prepared_.clear();
  if (generation != generation_ || !(*connection)->usable()) connection_.reset();
  co_return rows;
}

}  // namespace matriarch::postgres
