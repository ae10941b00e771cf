#include "postgres/connection/connection.hpp"

#include <fcntl.h>
#include <libpq-fe.h>

#include "postgres/connection/host_names.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

using Socket = asio::posix::stream_descriptor;

Socket duplicate_socket(const asio::any_io_executor& executor, PGconn* connection) {
  return Socket(executor, ::fcntl(PQsocket(connection), F_DUPFD_CLOEXEC, 0));
}

PGconn* start_connection(const Conninfo& conninfo) {
  const ConninfoArrays arrays(conninfo);
  return PQconnectStartParams(arrays.keywords.data(), arrays.values.data(), 0);
}

using Result = std::unique_ptr<PGresult, void (*)(PGresult*)>;

Rows read_rows(const PGresult* result) {
  Rows rows(static_cast<std::size_t>(PQntuples(result)));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    for (int column = 0; column < PQnfields(result); ++column) {
      const int row = static_cast<int>(i);
      if (PQgetisnull(result, row, column) != 0) {
        rows[i].emplace_back();
      } else {
        rows[i].emplace_back(
            std::string(PQgetvalue(result, row, column), static_cast<std::size_t>(PQgetlength(result, row, column))));
      }
    }
  }
  return rows;
}

QueryError read_error(const PGresult* result) {
  const char* state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const char* primary = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  return {.what = one_line(primary != nullptr ? primary : PQresultErrorMessage(result)),
          .sqlstate = state != nullptr ? state : ""};
}

}  // namespace

Connection::Connection(asio::any_io_executor executor, pg_conn* connection)
    : executor_(std::move(executor)), connection_(connection, PQfinish) {}

Connection::~Connection() {
  socket_.reset();
}

// Unless it may block, libpq has no timeout of its own: a silent host would take the time of all behind it.
asio::awaitable<QueryResult<std::unique_ptr<Connection>>> Connection::open(Conninfo conninfo, Deadline deadline) {
  const std::vector<Conninfo> hosts = host_by_host(conninfo);
  std::string errors;
  for (std::size_t i = 0; i + 1 < hosts.size(); ++i) {
    auto connection = co_await open_one(hosts[i], halfway_to(deadline));
    if (connection) co_return connection;
    errors += connection.error().what + "; ";
  }
  auto last = co_await open_one(hosts.back(), deadline);
  if (!last) last.error().what.insert(0, errors);
  co_return last;
}

asio::awaitable<QueryResult<std::unique_ptr<Connection>>> Connection::open_one(Conninfo conninfo, Deadline deadline) {
  auto next = with_next_password(conninfo);
  auto resolved = co_await with_addresses(std::move(conninfo), deadline);
  if (!resolved) co_return std::unexpected(QueryError{.what = resolved.error(), .connection_lost = true});
  const auto executor = co_await asio::this_coro::executor;
  std::unique_ptr<Connection> connection(new Connection(executor, start_connection(*resolved)));
  if (PQstatus(connection->connection_.get()) == CONNECTION_BAD) co_return std::unexpected(connection->broken(false));
  const bool in_time = co_await connection->establish(deadline);
  // libpq does not tell why a login failed, only that a password was asked for.
  const bool is_refused = in_time && PQstatus(connection->connection_.get()) != CONNECTION_OK &&
                          PQconnectionUsedPassword(connection->connection_.get()) != 0;
  if (is_refused && next) {
    const std::string first = connection->broken(false).what;
    auto second = co_await open_one(std::move(*next), deadline);
    if (!second && second.error().what != first) second.error().what.insert(0, first + "; on the second attempt: ");
    co_return second;
  }
  if (!in_time || PQstatus(connection->connection_.get()) != CONNECTION_OK)
    co_return std::unexpected(connection->broken(!in_time));

  PQsetnonblocking(connection->connection_.get(), 1);
  PQsetNoticeReceiver(
      connection->connection_.get(), [](void*, const PGresult*) {}, nullptr);
  connection->socket_.emplace(duplicate_socket(executor, connection->connection_.get()));
  connection->usable_ = true;
  co_return connection;
}

// False when the deadline passed. libpq may change its socket between two steps.
asio::awaitable<bool> Connection::establish(Deadline deadline) {
  PQsetErrorVerbosity(connection_.get(), PQERRORS_VERBOSE);  // for the SQLSTATE of a refusal
  for (auto step = PGRES_POLLING_WRITING; step != PGRES_POLLING_OK && step != PGRES_POLLING_FAILED;
       step = PQconnectPoll(connection_.get())) {
    Socket socket = duplicate_socket(executor_, connection_.get());
    const auto what = step == PGRES_POLLING_READING ? Socket::wait_read : Socket::wait_write;
    const bool ready = co_await wait_ready(socket, what, deadline);
    if (!ready) co_return false;
  }
  PQsetErrorVerbosity(connection_.get(), PQERRORS_DEFAULT);
  co_return true;
}

asio::awaitable<bool> Connection::flush(Deadline deadline) {
  while (PQflush(connection_.get()) == 1) {
    // A server that cannot take more may be waiting for us to read; statements here are far smaller than its buffers.
    const bool ready = co_await wait_ready(*socket_, Socket::wait_write, deadline);
    if (!ready) co_return false;
  }
  co_return true;
}

asio::awaitable<bool> Connection::await_result(Deadline deadline) {
  while (PQisBusy(connection_.get()) != 0) {
    const bool ready = co_await wait_ready(*socket_, Socket::wait_read, deadline);
    if (!ready) co_return false;
    if (PQconsumeInput(connection_.get()) == 0) break;  // PQgetResult then tells what went wrong
  }
  co_return true;
}

QueryError Connection::broken(bool timed_out) {
  usable_ = false;
  if (timed_out) return {.what = "the server did not respond in time", .connection_lost = true, .timed_out = true};
  LoginError error = read_login_error(PQerrorMessage(connection_.get()));
  return {.what = std::move(error.what), .sqlstate = std::move(error.sqlstate), .connection_lost = true};
}

asio::awaitable<QueryResult<Rows>> Connection::query(std::string sql, Deadline deadline) {
  std::vector<std::string> none;
  return query(std::move(sql), std::move(none), deadline);
}

asio::awaitable<QueryResult<Rows>> Connection::query(std::string sql, std::vector<std::string> parameters,
                                                     Deadline deadline) {
  std::vector<const char*> values;
  for (const auto& parameter : parameters) values.push_back(parameter.c_str());
  const int sent = values.empty() ? PQsendQuery(connection_.get(), sql.c_str())
                                  : PQsendQueryParams(connection_.get(), sql.c_str(), static_cast<int>(values.size()),
                                                      nullptr, values.data(), nullptr, nullptr, 0);
  if (sent == 0) co_return std::unexpected(broken(false));
  auto rows = co_await read_results(deadline);
  if (is_in_copy_) co_return std::unexpected(broken(false));
  co_return rows;
}

asio::awaitable<QueryResult<Rows>> Connection::read_results(Deadline deadline) {
  is_in_copy_ = false;
  usable_ =
      false;  // until the last result was read: a cancelled coroutine leaves a connection that is good for nothing
  const bool flushed = co_await flush(deadline);
  if (!flushed) co_return std::unexpected(broken(true));

  QueryResult<Rows> outcome;
  for (;;) {
    const bool in_time = co_await await_result(deadline);
    if (!in_time) co_return std::unexpected(broken(true));
    const Result result(PQgetResult(connection_.get()), PQclear);
    if (!result) break;
    const auto status = PQresultStatus(result.get());
    if (status == PGRES_TUPLES_OK) {
      outcome = read_rows(result.get());
      columns_.clear();
      for (int i = 0; i < PQnfields(result.get()); ++i) columns_.emplace_back(PQfname(result.get(), i));
    } else if (status == PGRES_FATAL_ERROR || status == PGRES_BAD_RESPONSE || status == PGRES_NONFATAL_ERROR) {
      // libpq adds that the connection is closed, which would hide that the statement may be repeated.
      if (outcome || !is_conflict(outcome.error())) outcome = std::unexpected(read_error(result.get()));
    } else if (status != PGRES_COMMAND_OK && status != PGRES_EMPTY_QUERY) {
      is_in_copy_ = true;
      co_return outcome;
    }
  }
  if (PQstatus(connection_.get()) != CONNECTION_OK) {
    auto lost = broken(false);
    if (!outcome) {
      outcome.error().connection_lost = true;
      co_return outcome;
    }
    co_return std::unexpected(std::move(lost));
  }
  usable_ = true;
  co_return outcome;
}

asio::awaitable<QueryResult<std::vector<NamedRow>>> Connection::query_by_name(std::string sql, Deadline deadline) {
  const auto rows = co_await query(std::move(sql), deadline);
  if (!rows) co_return std::unexpected(rows.error());
  std::vector<NamedRow> named;
  for (const Row& row : *rows) {
    NamedRow& cells = named.emplace_back();
    for (std::size_t i = 0; i < row.size(); ++i) cells[columns_.at(i)] = row[i].value_or("");
  }
  co_return named;
}

asio::awaitable<QueryResult<void>> Connection::begin_copy(std::string sql, Deadline deadline) {
  if (PQsendQuery(connection_.get(), sql.c_str()) == 0) co_return std::unexpected(broken(false));
  const auto rows = co_await read_results(deadline);
  if (!rows) co_return std::unexpected(rows.error());
  if (!is_in_copy_) co_return std::unexpected(QueryError{.what = "the statement did not start a COPY"});
  co_return QueryResult<void>();
}

asio::awaitable<QueryResult<std::string>> Connection::read_copy(Deadline deadline) {
  constexpr std::size_t kEnough = 128U << 10U;
  std::string rows;
  bool has_just_read = false;
  while (is_in_copy_ && rows.size() < kEnough) {
    char* data = nullptr;
    const int size = PQgetCopyData(connection_.get(), &data, 1);
    const std::unique_ptr<char, void (*)(void*)> row(data, PQfreemem);
    if (size > 0) {
      rows.append(row.get(), static_cast<std::size_t>(size));
      has_just_read = false;
    } else if (size == 0) {
      bool ready = true;  // more is usually there, and to try costs less than to wait
      if (std::exchange(has_just_read, true)) ready = co_await wait_ready(*socket_, Socket::wait_read, deadline);
      if (!ready || PQconsumeInput(connection_.get()) == 0) co_return std::unexpected(broken(!ready));
    } else if (const auto rest = co_await read_results(deadline); !rest) {
      co_return std::unexpected(rest.error());
    }
  }
  co_return rows;
}

asio::awaitable<QueryResult<void>> Connection::write_copy(std::string data, Deadline deadline) {
  if (data.empty()) {
    if (PQputCopyEnd(connection_.get(), nullptr) != 1) co_return std::unexpected(broken(false));
    const auto rest = co_await read_results(deadline);
    co_return rest.transform([](const Rows&) {});
  }
  if (PQputCopyData(connection_.get(), data.data(), static_cast<int>(data.size())) != 1)
    co_return std::unexpected(broken(false));
  const bool flushed = co_await flush(deadline);
  if (!flushed) co_return std::unexpected(broken(true));
  co_return QueryResult<void>();
}

asio::awaitable<QueryResult<void>> Connection::await_first_wal(std::string command, Deadline deadline) {
  usable_ = false;
  if (PQsendQuery(connection_.get(), command.c_str()) == 0) co_return std::unexpected(broken(false));
  for (bool in_time = co_await flush(deadline); in_time;) {
    in_time = co_await await_result(deadline);
    if (!in_time) break;
    const Result result(PQgetResult(connection_.get()), PQclear);
    if (PQresultStatus(result.get()) != PGRES_COPY_BOTH) co_return std::unexpected(read_error(result.get()));
    char* data = nullptr;
    const int size = PQgetCopyData(connection_.get(), &data, 1);
    const std::unique_ptr<char, void (*)(void*)> message(data, PQfreemem);
    if (size > 0 && *message == 'w') co_return QueryResult<void>();
    if (size > 0 || size == -1) continue;  // a keepalive; the end, whose reason is the next result
    if (size == 0) in_time = co_await wait_ready(*socket_, Socket::wait_read, deadline);
    if (size < 0 || PQconsumeInput(connection_.get()) == 0) co_return std::unexpected(broken(false));
  }
  co_return std::unexpected(broken(true));
}

int Connection::server_version() const {
  return PQserverVersion(connection_.get());
}
std::string Connection::reported(const std::string& setting) const {
  const char* value = PQparameterStatus(connection_.get(), setting.c_str());
  return value == nullptr ? "" : value;
}
std::string Connection::password() const {
  return PQpass(connection_.get());
}
int Connection::backend_pid() const {
  return PQbackendPID(connection_.get());
}

std::string Connection::literal(std::string_view text) const {
  const std::unique_ptr<char, void (*)(void*)> escaped(PQescapeLiteral(connection_.get(), text.data(), text.size()),
                                                       PQfreemem);
  return escaped ? std::string(escaped.get()) : std::string{"NULL"};
}

std::string Connection::identifier(std::string_view text) const {
  const std::unique_ptr<char, void (*)(void*)> escaped(PQescapeIdentifier(connection_.get(), text.data(), text.size()),
                                                       PQfreemem);
  return escaped ? std::string(escaped.get()) : std::string{};
}

std::optional<std::string> Connection::encrypt_password(const std::string& user, const std::string& password,
                                                        const std::string& algorithm) const {
  const std::unique_ptr<char, void (*)(void*)> encrypted(
      PQencryptPasswordConn(connection_.get(), password.c_str(), user.c_str(), algorithm.c_str()), PQfreemem);
  return encrypted ? std::optional<std::string>(encrypted.get()) : std::nullopt;
}

}  // namespace matriarch::postgres
