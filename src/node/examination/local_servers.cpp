#include "node/examination/local_servers.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <set>

#include "node/examination/start_trial.hpp"
#include "postgres/connection/connection.hpp"
#include "postgres/connection/statement.hpp"
#include "postgres/formats/postmaster_file.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/logins/users.hpp"
#include "postgres/process/libpq_environment.hpp"
#include "settings/parameters.hpp"
#include "system/file.hpp"

namespace matriarch::node {
namespace {

namespace json = boost::json;
using postgres::Outcome;

constexpr std::chrono::seconds kPatience{30};
constexpr std::size_t kLongestPidFile = 4096;
constexpr const char* kUser = "postgres";

// Switches the effective user, which is what the kernel reports to pg_hba's "peer" method.
class InTheNameOfPostgres {
 public:
  InTheNameOfPostgres() {
    const passwd* user = ::getpwnam(kUser);
    if (::geteuid() != 0 || user == nullptr) return;
    is_acting_ = ::setegid(user->pw_gid) == 0 && ::seteuid(user->pw_uid) == 0;
  }
  InTheNameOfPostgres(const InTheNameOfPostgres&) = delete;
  InTheNameOfPostgres& operator=(const InTheNameOfPostgres&) = delete;
  ~InTheNameOfPostgres() {
    if (is_acting_ && (::seteuid(0) != 0 || ::setegid(0) != 0)) std::abort();
  }

 private:
  bool is_acting_ = false;
};

template <typename T>
T wait(boost::asio::awaitable<T> work, T answer) {
  boost::asio::io_context loop{1};
  boost::asio::co_spawn(loop, std::move(work), [&](std::exception_ptr failure, T given) {
    if (!failure) answer = std::move(given);
  });
  loop.run();
  return answer;
}

model::Result<postgres::Conninfo> socket_of(const std::string& data_dir) {
  const std::string path = data_dir + "/postmaster.pid";
  const auto content = system::read_file(path, kLongestPidFile);
  if (!content && content.error().code != ENOENT) return std::unexpected(content.error().message());
  const auto file = content ? postgres::parse_postmaster_file(*content) : std::nullopt;
  if (!file || file->port == 0)
    return std::unexpected(
        fmt::format("no server is running in {}: start it, so that its settings can be read", data_dir));
  if (file->socket_directory.empty())
    return std::unexpected(fmt::format("the server in {} has no Unix socket (unix_socket_directories)", data_dir));
  postgres::set_libpq_variables_aside();
  return postgres::Conninfo{{"host", file->socket_directory},
                            {"port", std::to_string(file->port)},
                            {"user", kUser},
                            {"dbname", "postgres"},
                            {"options", postgres::session_options({.is_superuser = true})},
                            {"connect_timeout", "5"}};
}

model::Result<json::object> slots_of(const postgres::Conninfo& conninfo) {
  const auto rows = postgres::run_statement(
      conninfo,
      "SELECT slot_name, slot_type, database, plugin FROM pg_catalog.pg_replication_slots WHERE NOT temporary "
      "AND wal_status IS DISTINCT FROM 'lost'",
      std::nullopt);
  if (!rows) return std::unexpected(rows.error().what);
  json::object slots;
  for (const auto& row : rows->rows) {
    json::object slot{{"type", row[1].value_or("")}};
    if (row[1] == "logical") slot.insert({{"database", row[2].value_or("")}, {"plugin", row[3].value_or("")}});
    slots[row[0].value_or("")] = std::move(slot);
  }
  return slots;
}

// The values in the files, regardless of what this connection's role and database override. Besides, pg_settings hides
// the settings of extensions that are not loaded. Files may write a name in any case (initdb: "datestyle"); it is
// returned as the server spells it.
model::Result<std::map<std::string, std::string>> file_settings(const postgres::Conninfo& conninfo) {
  const auto rows = postgres::run_statement(
      conninfo,
      "SELECT DISTINCT ON (lower(f.name::name)) coalesce(s.name, f.name), f.setting FROM pg_catalog.pg_file_settings f "
      "LEFT JOIN pg_catalog.pg_settings s ON lower(s.name::name) = lower(f.name::name) "
      "WHERE f.name IS NOT NULL AND (f.error IS NULL OR f.error = 'setting could not be applied') "
      "AND s.source IS DISTINCT FROM 'command line' ORDER BY lower(f.name::name), f.seqno DESC",
      std::nullopt);
  if (!rows) return std::unexpected(rows.error().what);
  std::map<std::string, std::string> settings;
  for (const auto& row : rows->rows) settings[row[0].value_or("")] = row[1].value_or("");
  return settings;
}

// Notes the locales and the unlogged tables of each database.
model::Result<node_files::FormerServer> with_databases(postgres::Conninfo conninfo, node_files::FormerServer server) {
  const auto databases = postgres::run_statement(
      conninfo, "SELECT datname, datcollate, datctype FROM pg_catalog.pg_database WHERE datallowconn", std::nullopt);
  if (!databases) return std::unexpected(databases.error().what);
  std::set<std::string> locales;
  for (const auto& database : databases->rows) {
    locales.insert({database[1].value_or(""), database[2].value_or("")});
    const std::string& name = conninfo["dbname"] = database[0].value_or("");
    const auto tables =
        postgres::run_statement(conninfo,
                                "SELECT oid::regclass FROM pg_catalog.pg_class WHERE relpersistence = 'u' AND relkind "
                                "IN ('r', 'S') AND pg_catalog.pg_relation_size(oid) > 0",
                                std::nullopt);
    if (!tables) server.unlogged.push_back(fmt::format("{}: unknown ({})", name, tables.error().what));
    if (!tables) continue;
    for (const auto& table : tables->rows)
      server.unlogged.push_back(fmt::format("{}: {}", name, table[0].value_or("")));
  }
  std::ranges::copy_if(locales, std::back_inserter(server.locales), [](const std::string& locale) {
    return locale != "C" && locale != "POSIX" && !locale.starts_with("C.");
  });
  return server;
}

model::Result<node_files::FormerServer> describe(const std::string& data_dir) {
  const InTheNameOfPostgres postgres;
  const auto conninfo = socket_of(data_dir);
  if (!conninfo) return std::unexpected(conninfo.error());
  postgres::Conninfo plain = *conninfo;
  plain.erase("options");  // the options would hide settings that we want to read
  auto server = ask_server(std::move(plain), postgres::AccessFiles::kAnywhere);
  if (!server) return std::unexpected(server.error());
  auto settings = file_settings(*conninfo);
  if (!settings) return std::unexpected(settings.error());
  for (auto& [name, value] : *settings) server->parameters[name] = std::move(value);
  const auto encryption = postgres::run_statement(*conninfo, "SHOW password_encryption", std::nullopt);
  if (!encryption) return std::unexpected(encryption.error().what);
  server->parameters["password_encryption"] = encryption->rows.at(0).at(0).value_or("");
  const auto places = postgres::run_statement(
      *conninfo, "SELECT l FROM pg_catalog.pg_tablespace, pg_catalog.pg_tablespace_location(oid) AS l WHERE l <> ''",
      std::nullopt);
  if (!places) return std::unexpected(places.error().what);
  std::vector<std::string> tablespaces;
  for (const auto& row : places->rows) tablespaces.push_back(row[0].value_or(""));
  auto slots = slots_of(*conninfo);
  if (!slots) return std::unexpected(slots.error());
  const auto recovers = postgres::run_statement(*conninfo, "SELECT pg_catalog.pg_is_in_recovery()", std::nullopt);
  if (!recovers) return std::unexpected(recovers.error().what);
  return with_databases(*conninfo, {.is_standby = recovers->rows.at(0).at(0) == "t",
                                    .port = static_cast<std::uint16_t>(std::stoi(conninfo->at("port"))),
                                    .parameters = std::move(server->parameters),
                                    .hba = std::move(server->hba),
                                    .ident = std::move(server->ident),
                                    .tablespaces = std::move(tablespaces),
                                    .slots = std::move(*slots)});
}

boost::asio::awaitable<Outcome> make_all(postgres::Conninfo conninfo, model::PostgresSettings agents) {
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  const auto connection = co_await postgres::Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return postgres::failure(connection.error().what);
  auto made = co_await postgres::make_superuser(**connection, agents, deadline);
  if (made) made = co_await postgres::make_other_users(**connection, agents, deadline);
  co_return made;
}

model::Result<void> make_users(const std::string& data_dir, const model::PostgresSettings& agents) {
  const InTheNameOfPostgres postgres;
  const auto conninfo = socket_of(data_dir);
  if (!conninfo) return std::unexpected(conninfo.error());
  const auto made = wait<Outcome>(make_all(*conninfo, agents), postgres::failure("no response"));
  if (!made) return std::unexpected(made.error().what);
  return {};
}

class LibpqSession final : public client::SqlSession {
 public:
  explicit LibpqSession(postgres::Conninfo conninfo) : conninfo_(std::move(conninfo)) {}

  // A connection that was closed while idle is not a failure: every statement sent here may be repeated.
  boost::asio::awaitable<Answer> ask(std::string sql, std::chrono::milliseconds limit) override {
    const postgres::Deadline deadline = postgres::deadline_in(limit);
    for (;;) {
      const bool is_new = !connection_;
      if (is_new) {
        auto opened = co_await postgres::Connection::open(conninfo_, deadline);
        if (!opened) co_return std::unexpected(opened.error().what);
        connection_ = std::move(*opened);
      }
      auto rows = co_await connection_->query_by_name(sql, deadline);
      if (!connection_->usable()) connection_.reset();
      if (rows) co_return std::move(*rows);
      if (is_new || connection_ || rows.error().timed_out) co_return std::unexpected(rows.error().what);
    }
  }

  std::string reported(const std::string& setting) const override {
    return connection_ ? connection_->reported(setting) : "";
  }

 private:
  postgres::Conninfo conninfo_;
  std::unique_ptr<postgres::Connection> connection_;
};

}  // namespace

model::Result<postgres::ServerDescription> ask_server(postgres::Conninfo conninfo, postgres::AccessFiles files) {
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  return wait<model::Result<postgres::ServerDescription>>(
      postgres::describe_server(std::move(conninfo), settings::is_controlled, files, deadline),
      std::unexpected(std::string("no response")));
}

setup::LocalServers local_servers() {
  return {.describe = describe, .make_users = make_users, .try_start = try_start};
}

std::unique_ptr<client::SqlSession> open_sql_session(std::map<std::string, std::string> conninfo) {
  return std::make_unique<LibpqSession>(std::move(conninfo));
}

}  // namespace matriarch::node
