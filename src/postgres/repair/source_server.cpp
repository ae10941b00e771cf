#include "postgres/repair/source_server.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "postgres/files/stand_ins.hpp"
#include "postgres/files/tablespaces.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {
constexpr model::Milliseconds kCheckpointLimit(600'000);

constexpr SourceLogin kReplicationAtPrimary{
    .user = SourceLogin::User::kReplication, .needs_primary = true, .connect_timeout = std::chrono::seconds(3)};

// The first column of the only row that `sql` returns, in a session of its own.
asio::awaitable<model::Result<std::string>> ask_for_value(LocalServer& local, const ports::Source& source,
                                                          SourceLogin login, std::string sql, Deadline deadline) {
  const auto connection = co_await connect_to_source(local, source, login, deadline);
  if (!connection) co_return std::unexpected(connection.error().what);
  const auto rows = co_await (*connection)->query(std::move(sql), deadline);
  if (!rows || rows->size() != 1)
    co_return std::unexpected(rows ? std::string("IDENTIFY_SYSTEM returned no result") : rows.error().what);
  co_return rows->front().front().value_or("");
}

asio::awaitable<std::optional<std::string>> history_file_at(Connection& leader, model::Timeline timeline,
                                                            Deadline deadline) {
  const auto history = co_await leader.query(fmt::format("TIMELINE_HISTORY {}", timeline.value), deadline);
  if (!history || history->empty() || history->front().size() < 2) co_return std::nullopt;
  co_return history->front()[1];
}

// Number, location, and whether its files are there, as far as the source and its agent know.
asio::awaitable<QueryResult<Rows>> ask_for_tablespaces(LocalServer& local, const ports::Source& source) {
  const auto connection = co_await connect_to_source(local, source, kRewindUser, local.tool_deadline());
  if (!connection) co_return std::unexpected(connection.error());
  std::string sql = R"(SELECT oid, pg_tablespace_location(oid),
  EXISTS (SELECT FROM pg_ls_dir('pg_tblspc/' || oid, true, false) name WHERE name LIKE 'PG\_%') AND coalesce(
    encode(pg_read_binary_file('pgsql_tmp.matriarch.tablespaces', 0, 1000000, true), 'escape') !~ ('\m' || oid || ' incomplete'), true)
FROM pg_tablespace WHERE oid >= 16384)";
  co_return co_await (*connection)->query(std::move(sql), local.tool_deadline());
}

}  // namespace

std::optional<Conninfo> source_conninfo(const model::Settings& settings, const ports::Source& source,
                                        const model::Credentials& credentials) {
  auto conninfo = parse_conninfo(source.conn_url);
  if (!conninfo || source.conn_url.empty()) return std::nullopt;
  conninfo->try_emplace("port", "5432");
  if ((*conninfo)["dbname"].empty()) (*conninfo)["dbname"] = settings.postgresql.database;
  add_credentials(*conninfo, credentials);
  if (!settings.postgresql.krbsrvname.empty()) (*conninfo)["krbsrvname"] = settings.postgresql.krbsrvname;
  give_up_after(*conninfo, std::chrono::seconds(60));
  return conninfo;
}

const model::Credentials& rewind_user(const LocalServer& local) {
  return local.postgresql().rewind ? *local.postgresql().rewind : local.postgresql().superuser;
}

asio::awaitable<QueryResult<std::unique_ptr<Connection>>> connect_to_source(LocalServer& local,
                                                                            const ports::Source& source,
                                                                            SourceLogin login, Deadline deadline) {
  const bool replicates = login.user == SourceLogin::User::kReplication;
  const model::Credentials& user = replicates                                    ? local.postgresql().replication
                                   : login.user == SourceLogin::User::kSuperuser ? local.postgresql().superuser
                                                                                 : rewind_user(local);
  auto conninfo = source_conninfo(*local.settings, source, user);
  if (!conninfo) {
    const std::string url = replicates ? "its connection URL" : fmt::format("the connection URL of {}", source.name);
    co_return std::unexpected(QueryError{.what = fmt::format("could not parse {}: {}", url, source.conn_url)});
  }
  if (replicates) {
    (*conninfo)["replication"] = "1";
    (*conninfo)["dbname"] = "replication";  // what a password file is searched for
  }
  if (login.needs_primary) (*conninfo)["target_session_attrs"] = "read-write";
  if (login.connect_timeout.count() > 0) (*conninfo)["connect_timeout"] = std::to_string(login.connect_timeout.count());
  (*conninfo)["options"] = session_options({.version = local.version(), .statement_timeout = login.statement_timeout});
  co_return co_await Connection::open(*conninfo, deadline);
}

asio::awaitable<model::Result<void>> check_not_in_recovery(LocalServer& local, const ports::Source& leader,
                                                           Deadline deadline) {
  const auto recovers =
      co_await ask_for_value(local, leader, kRewindUserAtPrimary, "SELECT pg_catalog.pg_is_in_recovery()", deadline);
  if (!recovers) co_return std::unexpected(recovers.error());
  if (*recovers != "f")
    co_return std::unexpected(std::string("Leader is still in_recovery and therefore can't be used for rewind"));
  co_return model::Result<void>();
}

asio::awaitable<model::Result<bool>> has_data_checksums(LocalServer& local, const ports::Source& leader,
                                                        Deadline deadline) {
  const auto checksums = co_await ask_for_value(local, leader, kReplicationAtPrimary, "SHOW data_checksums", deadline);
  if (!checksums) co_return std::unexpected(checksums.error());
  co_return *checksums != "off";
}

asio::awaitable<model::Result<Tablespaces>> compare_tablespaces(LocalServer& local, const ports::Source& source) {
  const auto rows = co_await ask_for_tablespaces(local, source);
  auto look = [path = local.data_directory()] {
    return is_half_rewound(path) ? std::map<std::string, SeenTablespace>() : look_at_tablespaces(path);
  };
  auto here = co_await on_file_thread(local.files, std::move(look));
  if (!rows && std::ranges::any_of(here, [](const auto& one) { return one.second.has_tables; })) {
    co_return std::unexpected(
        fmt::format("could not check that it has the tablespaces that would be deleted here: {}", rows.error().what));
  }
  Tablespaces tablespaces;
  for (const Row& row : rows.value_or(Rows())) {
    const std::string link = row.at(0).value_or(""), location = row.at(1).value_or("");
    if (row.at(2) != "t" && here[link].has_tables) {
      co_return std::unexpected(
          fmt::format("it lacks the tablespace pg_tblspc/{}, whose files would be deleted here", link));
    }
    if (location.starts_with('/')) tablespaces[link] = location;
  }
  co_return tablespaces;
}

// Our sessions switch default_transaction_read_only off, so only recovery makes them read-only.
asio::awaitable<model::Result<bool>> is_in_recovery(LocalServer& local, const ports::Source& source,
                                                    Deadline deadline) {
  const SourceLogin login{.user = SourceLogin::User::kReplication, .statement_timeout = std::chrono::seconds(0)};
  const auto read_only = co_await ask_for_value(local, source, login, "SHOW transaction_read_only", deadline);
  if (!read_only) co_return std::unexpected(read_only.error());
  co_return *read_only == "on";
}

asio::awaitable<model::Result<void>> checkpoint_at(LocalServer& local, const ports::Source& source, Deadline deadline) {
  const SourceLogin login{.user = SourceLogin::User::kSuperuser,
                          .needs_primary = true,
                          .connect_timeout = std::chrono::seconds(3),
                          .statement_timeout = std::chrono::seconds(0)};
  const auto connection = co_await connect_to_source(local, source, login, deadline);
  if (!connection) co_return std::unexpected(connection.error().what);
  const auto done = co_await (*connection)->query("CHECKPOINT", deadline_in(kCheckpointLimit));
  if (!done) co_return std::unexpected(done.error().what);
  co_return model::Result<void>();
}

asio::awaitable<model::Result<Remote>> ask_leader(LocalServer& local, const ports::Source& leader,
                                                  model::Timeline own_timeline, Deadline deadline) {
  const auto connection = co_await connect_to_source(local, leader, kReplicationAtPrimary, deadline);
  if (!connection) co_return std::unexpected(connection.error().what);
  const auto identity = co_await (*connection)->query("IDENTIFY_SYSTEM", deadline);
  if (!identity || identity->empty() || identity->front().size() < 2)
    co_return std::unexpected(identity ? std::string("IDENTIFY_SYSTEM returned no result") : identity.error().what);
  // Its timelines would appear diverged, and the local data would be discarded for a server that it cannot follow.
  const auto& own = local.board.now().system_id;
  if (own && identity->front()[0] != own->text)
    co_return std::unexpected(
        std::string("the server has a different database system identifier, as after a major upgrade"));
  Remote remote{.timeline = {to_number<std::uint32_t>(identity->front()[1].value_or("")).value_or(0)}};
  if (!remote.timeline.known()) co_return std::unexpected(std::string("the primary did not report its timeline"));
  if (remote.timeline < own_timeline || remote.timeline.value < 2) co_return remote;
  const auto history = co_await history_file_at(**connection, remote.timeline, deadline);
  if (!history) co_return std::unexpected(std::string("the primary did not return the history of its timeline"));
  remote.history = parse_history_file(*history);
  remote.has_history = true;
  co_return remote;
}

asio::awaitable<Outcome> take_over_history(LocalServer& local, const ports::Source& leader, model::Timeline ours,
                                           model::Timeline theirs, Deadline deadline) {
  const auto connection = co_await connect_to_source(local, leader, kReplicationAtPrimary, deadline);
  if (!connection) co_return failure(connection.error().what);
  std::vector<std::pair<model::Timeline, std::string>> files;
  for (model::Timeline timeline{ours.value + 1}; timeline <= theirs; ++timeline.value) {
    auto content = co_await history_file_at(**connection, timeline, deadline);
    if (content) files.emplace_back(timeline, std::move(*content));
  }
  if (files.empty() || files.back().first != theirs)
    co_return failure(fmt::format("the primary did not return the history of timeline {}", theirs));
  auto keep = [path = local.data_directory(), files = std::move(files), ours, theirs]() -> FileResult {
    for (const auto& [timeline, content] : files) {
      if (auto kept = keep_history_file(path, timeline, content); !kept) return kept;
    }
    return make_stand_ins(path, ours, theirs);
  };
  co_return outcome_of(co_await on_file_thread(local.files, std::move(keep)));
}

}  // namespace matriarch::postgres
