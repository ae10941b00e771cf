// A connection that outlasts one statement: for locks, temporary slots, and where the kind of an error matters.
#pragma once

#include <boost/asio/io_context.hpp>

#include "operations/node.hpp"
#include "postgres/connection/connection.hpp"

namespace matriarch::operations {

struct QueryFailed : Failed {
  QueryFailed(const std::string& what, std::string state) : Failed(what), sqlstate(std::move(state)) {}
  std::string sqlstate;  // empty: it was not the server that refused
};

class Session {
 public:
  explicit Session(const Login& login);

  // NULL is an empty text. Throws QueryFailed.
  std::vector<Words> ask(const std::string& sql, model::Milliseconds limit = std::chrono::minutes(10));
  std::string ask_one(const std::string& sql) { return ask(sql).at(0).at(0); }

 private:
  boost::asio::io_context io_;
  std::unique_ptr<postgres::Connection> connection_;
};

// The first value of each row.
Words column_of(const std::vector<Words>& rows);

}  // namespace matriarch::operations
