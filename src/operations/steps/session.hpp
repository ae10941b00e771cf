// SQL for code that blocks.
#pragma once

#include <boost/asio/io_context.hpp>

#include "net/blocking.hpp"
#include "operations/model/vocabulary.hpp"
#include "postgres/connection/connection.hpp"

namespace matriarch::operations {

struct QueryFailed : Failure {
  QueryFailed(const std::string& what, std::string state) : Failure(what), sqlstate(std::move(state)) {}
  std::string sqlstate;  // empty if the error did not come from the server
};

// A connection that outlasts one statement: for transactions, locks and temporary slots.
class Session {
 public:
  explicit Session(const Login& login, model::Milliseconds limit = std::chrono::seconds(10));

  // NULL is an empty text. Throws QueryFailed.
  std::vector<Words> ask(const std::string& sql, model::Milliseconds limit = std::chrono::minutes(10));
  // One statement, with $1 for a value that the server's log does not show.
  void run_with(const std::string& sql, const std::string& value, model::Milliseconds limit);
  // The first value of each row, and that of the first row.
  Words ask_column(const std::string& sql);
  std::string ask_one(const std::string& sql) { return ask(sql).at(0).at(0); }
  // Pipes the data of a COPY TO STDOUT in the statements `reading` to a COPY FROM STDIN in `writing`, which succeeds
  // only if all of `reading` has. `passed` is called with the size of each piece, and may throw.
  void pipe_to(Session& target, const std::string& reading, const std::string& writing,
               const std::function<void(std::size_t)>& passed, model::Milliseconds limit);
  // `take` is given the data of a COPY TO STDOUT, some whole rows at a time.
  void read_copy(const std::string& sql, const std::function<void(std::string_view)>& take, model::Milliseconds limit);
  // For the agent's code that takes a connection. Throws Failure.
  postgres::Connection& connection() { return *connection_; }
  template <typename Outcome>
  void await(boost::asio::awaitable<Outcome> work) {
    if (const Outcome outcome = net::result_of(io_, std::move(work)); !outcome) throw Failure(outcome.error().what);
  }

 private:
  boost::asio::io_context io_;
  std::unique_ptr<postgres::Connection> connection_;
};

// The same, each over a connection of its own.
inline std::vector<Words> ask(const Login& login, const std::string& sql,
                              model::Milliseconds limit = std::chrono::minutes(10)) {
  return Session(login).ask(sql, limit);
}
inline Words ask_column(const Login& login, const std::string& sql) {
  return Session(login).ask_column(sql);
}
inline std::string ask_one(const Login& login, const std::string& sql) {
  return Session(login).ask_one(sql);
}

std::string sql_literal(const std::string& text);

}  // namespace matriarch::operations
