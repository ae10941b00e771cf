// A connection to a PostgreSQL server, by libpq, without ever blocking the loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/names.hpp"
#include "postgres/formats/conninfo.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/process/waiting.hpp"

struct pg_conn;

namespace matriarch::postgres {

struct QueryError {
  std::string what;              // one line
  std::string sqlstate;          // empty: it was not the server that refused
  bool connection_lost = false;  // the connection is of no use any more; a statement's outcome is unknown then
  bool timed_out = false;        // of these: because the deadline passed
};

// With a standby's replay: nothing of the statement was done. An idle session is ended, and its next statement told so.
inline bool is_conflict(const QueryError& error) { return error.sqlstate == "40001"; }

// Of a login: nothing answered at that address.
inline bool is_unreached(const QueryError& error) {
  return error.timed_out || (error.sqlstate.empty() && tells_of_no_server(error.what));
}

using Row = std::vector<std::optional<std::string>>;
using Rows = std::vector<Row>;
using NamedRow = std::map<std::string, std::string>;  // by column; NULL is an empty text
template <typename T>
using QueryResult = model::Result<T, QueryError>;

class Connection {
 public:
  // Names are resolved without blocking. The error is libpq's message. Of several hosts the first that serves is taken.
  static asio::awaitable<QueryResult<std::unique_ptr<Connection>>> open(Conninfo conninfo, Deadline deadline);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // One statement, or several without parameters: then the rows of the last. After connection_lost, and when the
  // coroutine was cancelled meanwhile, the connection can only be dropped. One query at a time.
  asio::awaitable<QueryResult<Rows>> query(std::string sql, std::vector<std::string> parameters, Deadline deadline);
  asio::awaitable<QueryResult<Rows>> query(std::string sql, Deadline deadline);
  // For PgBouncer's console, whose columns differ from version to version.
  asio::awaitable<QueryResult<std::vector<NamedRow>>> query_by_name(std::string sql, Deadline deadline);

  // For START_REPLICATION: succeeds when the first WAL has come. Afterwards the connection can only be dropped.
  asio::awaitable<QueryResult<void>> await_first_wal(std::string command, Deadline deadline);

  // Statements among which is one COPY TO STDOUT or FROM STDIN. Its data is then read, or written, to its end. The
  // statements after it run then, and their failure is that of the last call.
  asio::awaitable<QueryResult<void>> begin_copy(std::string sql, Deadline deadline);
  // Whole rows; empty at the end.
  asio::awaitable<QueryResult<std::string>> read_copy(Deadline deadline);
  // Empty data is the end. If the connection is dropped before, nothing of it is kept.
  asio::awaitable<QueryResult<void>> write_copy(std::string data, Deadline deadline);

  int server_version() const;
  std::string reported(const std::string& setting) const;  // by ParameterStatus; empty: it was not
  std::string password() const;  // that it logged in with
  int backend_pid() const;
  bool usable() const { return usable_; }
  // The text as a literal of SQL, quotes included.
  std::string literal(std::string_view text) const;
  std::string identifier(std::string_view text) const;
  // What the server stores instead of the password: a SCRAM verifier or an MD5 hash, by its password_encryption.
  std::optional<std::string> encrypt_password(const std::string& user, const std::string& password,
                                              const std::string& algorithm) const;

 private:
  Connection(asio::any_io_executor executor, pg_conn* connection);
  static asio::awaitable<QueryResult<std::unique_ptr<Connection>>> open_one(Conninfo conninfo, Deadline deadline);
  asio::awaitable<bool> establish(Deadline deadline);
  asio::awaitable<bool> flush(Deadline deadline);
  asio::awaitable<bool> await_result(Deadline deadline);
  // Those of what was sent, up to the last or to the beginning of a COPY.
  asio::awaitable<QueryResult<Rows>> read_results(Deadline deadline);
  QueryError broken(bool timed_out);

  asio::any_io_executor executor_;
  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
  std::optional<asio::posix::stream_descriptor> socket_;  // a duplicate of libpq's, which closes its own
  std::vector<std::string> columns_;                      // of the last rows
  bool usable_ = false;
  bool is_in_copy_ = false;
};

}  // namespace matriarch::postgres
