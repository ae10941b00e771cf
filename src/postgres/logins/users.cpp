#include "postgres/logins/users.hpp"

#include <fmt/format.h>

namespace matriarch::postgres {
namespace {

asio::awaitable<Outcome> run(Connection& connection, std::string sql, Deadline deadline) {
  const auto done = co_await connection.query(std::move(sql), deadline);
  if (!done) co_return failure(done.error().what);
  co_return Outcome();
}

asio::awaitable<std::string> password_encryption(Connection& connection, Deadline deadline) {
  std::string sql = "SELECT pg_catalog.current_setting('password_encryption')";
  const auto rows = co_await connection.query(std::move(sql), deadline);
  const std::string method = rows && !rows->empty() ? rows->front().front().value_or("") : std::string{};
  co_return method == "md5" ? method : std::string("scram-sha-256");
}

// " PASSWORD 'VERIFIER'"; empty without a password.
asio::awaitable<ports::PostgresResult<std::string>> password_clause(Connection& connection, model::Credentials credentials, Deadline deadline) {
  if (credentials.password.empty()) co_return std::string();
  const std::string method = co_await password_encryption(connection, deadline);
  const auto verifier = connection.encrypt_password(credentials.username, credentials.password, method);
  if (!verifier) co_return failure(fmt::format("the password of {} could not be encrypted", credentials.username));
  co_return " PASSWORD " + connection.literal(*verifier);
}

}  // namespace

asio::awaitable<Outcome> silence_logging(Connection& connection, Deadline deadline) {
  std::string sql =
      "SELECT pg_catalog.set_config(s.name, v.value, false) FROM pg_catalog.pg_settings s JOIN (VALUES ('log_statement', 'none'), "
      "('log_min_duration_statement', '-1'), ('log_min_error_statement', 'panic'), ('pg_stat_statements.track_utility', 'off'), ('pgaudit.log', 'none'), "
      "('synchronous_commit', 'local'), ('session_replication_role', 'replica')) v(name, value) ON s.name = v.name";
  return run(connection, std::move(sql), deadline);
}

asio::awaitable<Outcome> make_role(Connection& connection, model::Credentials credentials, std::string options, Deadline deadline) {
  const auto password = co_await password_clause(connection, credentials, deadline);
  if (!password) co_return failure(password.error().what);
  const std::string role = connection.identifier(credentials.username);
  const std::string with = fmt::format("ROLE {} WITH LOGIN {}{}", role, options, *password);
  std::string sql = fmt::format("DO $matriarch$ BEGIN IF EXISTS (SELECT 1 FROM pg_catalog.pg_authid WHERE rolname = {}) THEN ALTER {}; ELSE CREATE {}; END IF; END "
                                "$matriarch$", connection.literal(credentials.username), with, with);
  const auto made = co_await run(connection, std::move(sql), deadline);
  if (!made) co_return failure(fmt::format("could not create the role {}: {}", credentials.username, made.error().what));
  co_return Outcome();
}

asio::awaitable<Outcome> set_password(Connection& connection, model::Credentials credentials, Deadline deadline) {
  const auto password = co_await password_clause(connection, credentials, deadline);
  if (!password) co_return failure(password.error().what);
  std::string sql = "ALTER ROLE " + connection.identifier(credentials.username) + *password;
  co_return co_await run(connection, std::move(sql), deadline);
}

asio::awaitable<Outcome> grant_rewind(Connection& connection, std::string role, Deadline deadline) {
  std::string sql = fmt::format(
      "GRANT EXECUTE ON FUNCTION pg_catalog.pg_ls_dir(text, boolean, boolean), pg_catalog.pg_stat_file(text, boolean), "
      "pg_catalog.pg_read_binary_file(text), pg_catalog.pg_read_binary_file(text, bigint, bigint, boolean) TO {}", connection.identifier(role));
  return run(connection, std::move(sql), deadline);
}

asio::awaitable<Outcome> make_superuser(Connection& connection, const model::PostgresSettings& settings, Deadline deadline) {
  const auto silent = co_await silence_logging(connection, deadline);
  if (!silent) co_return silent;
  if (settings.superuser.username.empty() || settings.superuser.password.empty()) co_return Outcome();
  co_return co_await make_role(connection, settings.superuser, "SUPERUSER", deadline);
}

asio::awaitable<Outcome> make_other_users(Connection& connection, const model::PostgresSettings& settings, Deadline deadline) {
  if (settings.replication.username.empty()) co_return impossible("postgresql.authentication.replication.username is not set");
  // A replication user that is also the superuser keeps both rights.
  auto made = co_await make_role(connection, settings.replication, "REPLICATION", deadline);
  if (!made || !settings.rewind || settings.rewind->username == settings.superuser.username) co_return made;
  made = co_await make_role(connection, *settings.rewind, "", deadline);
  if (!made) co_return made;
  co_return co_await grant_rewind(connection, settings.rewind->username, deadline);
}

}  // namespace matriarch::postgres
