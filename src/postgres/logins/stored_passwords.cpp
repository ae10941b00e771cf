#include "postgres/logins/stored_passwords.hpp"

#include <fmt/format.h>

#include "postgres/formats/local_address.hpp"
#include "postgres/logins/users.hpp"

namespace matriarch::postgres {
namespace {

Conninfo for_passwords(const model::Settings& settings) {
  return local_conninfo(settings, {}, "passwords");
}

}  // namespace

asio::awaitable<model::Result<StoredPasswords>> stored_passwords(std::shared_ptr<const model::Settings> settings,
                                                                 Deadline deadline) {
  const auto connection = co_await Connection::open(for_passwords(*settings), deadline);
  if (!connection) co_return std::unexpected(connection.error().what);
  const auto& own = settings->postgresql;
  std::string sql =
      "SELECT 'user', rolname::text, rolpassword FROM pg_catalog.pg_authid WHERE rolname IN ($1, $2, $3) "
      "UNION ALL SELECT 'stream', usename, application_name FROM pg_catalog.pg_stat_replication "
      "WHERE state IN ('catchup', 'streaming') AND application_name NOT LIKE 'Matriarch %' "
      "UNION ALL SELECT 'hba', '', COALESCE(error, 'its log has the reason') FROM pg_catalog.pg_hba_file_rules "
      "WHERE type IS NULL "
      "UNION ALL SELECT 'ssl', '', pg_catalog.current_setting('ssl')";
  std::vector<std::string> names;
  names.push_back(own.superuser.username);
  names.push_back(own.replication.username);
  names.push_back(own.rewind.value_or(own.superuser).username);
  const auto rows = co_await (*connection)->query(std::move(sql), std::move(names), deadline);
  if (!rows) co_return std::unexpected(rows.error().what);
  StoredPasswords stored;
  for (const Row& row : *rows) {
    if (row[0] == "user") stored.verifiers.emplace(row[1].value_or(""), row[2].value_or(""));
    if (row[0] == "stream") stored.streams.emplace(row[1].value_or(""), row[2].value_or(""));
    if (row[0] == "hba") stored.refused_hba.push_back(row[2].value_or(""));
    if (row[0] == "ssl") stored.takes_tls = row[2] == "on";
  }
  co_return stored;
}

asio::awaitable<model::Result<void>> store_passwords(std::shared_ptr<const model::Settings> settings,
                                                     std::map<std::string, std::string> passwords,
                                                     StoredPasswords before, Deadline deadline) {
  const auto opened = co_await Connection::open(for_passwords(*settings), deadline);
  if (!opened) co_return std::unexpected(opened.error().what);
  Connection& connection = **opened;
  const auto silent = co_await silence_logging(connection, deadline);
  if (!silent) co_return std::unexpected(silent.error().what);
  std::string sql;  // one message is one transaction
  for (const auto& [user, password] : passwords) {
    const auto verifier = connection.encrypt_password(
        user, password, before.verifiers[user].starts_with("md5") ? "md5" : "scram-sha-256");
    if (!verifier) co_return std::unexpected(fmt::format("the password of {} could not be encrypted", user));
    sql += fmt::format("ALTER ROLE {} PASSWORD {};", connection.identifier(user), connection.literal(*verifier));
  }
  const auto done = co_await connection.query(std::move(sql), deadline);
  if (!done) co_return std::unexpected(done.error().what);
  co_return model::Result<void>();
}

}  // namespace matriarch::postgres
