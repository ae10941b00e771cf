// How `query` reaches a server: main/ brings the database client.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/json.hpp>
#include <chrono>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ports/sql_session.hpp"

namespace matriarch::client {

struct StatementAnswer {
  std::vector<std::string> columns;                    // none: the statement gives no rows
  std::vector<std::vector<boost::json::value>> rows;   // booleans, numbers and null as such, everything else as text
  std::string tag;                                     // "INSERT 0 1"
};

struct StatementFailure {
  enum class At { kChoice, kConnection, kStatement };  // kChoice: there is no server of the wanted kind
  At at = At::kChoice;
  std::string sqlstate;    // empty: it was not the server that refused
  std::string what;        // one line
};

// `conninfo`: libpq's keywords. `in_recovery`: what the server must be; nothing: anything. Blocks, at most for the connection's
// timeout and as long as the statement takes.
using RunStatement = std::function<std::expected<StatementAnswer, StatementFailure>(const std::map<std::string, std::string>& conninfo,
                                                                                   const std::string& sql, std::optional<bool> in_recovery)>;

using ports::OpenSession;
using ports::SqlSession;

}  // namespace matriarch::client
