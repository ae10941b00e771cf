// The agent's own connection to the local server: opened when it is needed, kept, used by one statement at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "postgres/connection/connection.hpp"

namespace matriarch::postgres {

class Session {
 public:
  // Where the next connection goes; what is open is dropped if that differs.
  void point_to(Conninfo conninfo);
  // Another login to the same server. What is open serves until that works: a password may reach the file before the database.
  void change_login(Conninfo conninfo);
  // Why it does not work, while the old connection serves; else empty.
  std::string refusal_of_new_login() const;
  // The last attempt to connect failed a moment ago: until the next one is due, queries get its error.
  bool backs_off() const { return failure_ && std::chrono::steady_clock::now() < failure_->again_at; }
  const Conninfo& target() const { return conninfo_; }
  // No connection survives into the next postmaster.
  void close();
  bool is_open() const { return connection_ && connection_->usable(); }

  asio::awaitable<QueryResult<Rows>> query(std::string sql, std::vector<std::string> parameters, Deadline deadline);
  asio::awaitable<QueryResult<Rows>> query(std::string sql, Deadline deadline);
  // For the few statements that are run all the time: each is planned once for each connection.
  asio::awaitable<QueryResult<Rows>> query_prepared(std::string sql, Deadline deadline);
  // 0: never connected.
  int server_version() const { return server_version_; }

 private:
  asio::awaitable<QueryResult<Rows>> run(std::string sql, std::vector<std::string> parameters, bool keeps_plan, Deadline deadline);
  asio::awaitable<QueryResult<Rows>> run_in_turn(std::string sql, std::vector<std::string> parameters, bool keeps_plan, Deadline deadline);
  asio::awaitable<QueryResult<Connection*>> connected(Deadline deadline);

  struct Failure {
    QueryError error;
    Deadline since, again_at;
  };
  void back_off(QueryError error);

  std::optional<Failure> failure_;
  Conninfo conninfo_, opened_with_;
  std::unique_ptr<Connection> connection_;
  std::uint64_t generation_ = 0;  // of the target: a connection that was being opened to an old one is not kept
  int server_version_ = 0;
  std::vector<std::string> prepared_;  // on `connection_`
  Turn turn_;
};

}  // namespace matriarch::postgres
