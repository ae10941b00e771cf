#include "operations/steps/recovered.hpp"

#include "operations/steps/session.hpp"
#include "postgres/users.hpp"

namespace matriarch::operations {
namespace {

// Without those whose DROP was interrupted.
Words databases_of(const PrivateServer& server) {
  return column_of(ask(server.login(), "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2"));
}

// Without the triggers of the site and its extensions, which may need another search_path, or a library.
void change(const PrivateServer& server, const std::string& database, const std::string& statement) {
  ask(server.login(database), "SET session_replication_role = replica; " + statement);
}

}  // namespace

void require_locales(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    const std::string failure = failure_of([&] { ask(server.login(database), "SELECT"); });
    // Whatever else one database may have, it must not keep the others from being recovered.
    if (failure.find("locale") != std::string::npos)
      throw Failed(fmt::format("this host lacks the locale of the database {}: {}", database, failure));
  }
}

// Each in a transaction of its own: a dump would need a lock for all, and leaves out views and extensions' tables.
void read_every_row(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    tell_progress("reading every row of " + database);
    Session session(server.login(database));
    for (const std::string& table : column_of(session.ask("SELECT oid::regclass FROM pg_class WHERE relkind IN ('r', "
                                                          "'m') AND relispopulated AND relpersistence <> 't'"))) {
      const std::string failure = failure_of(
          [&] { session.ask(fmt::format("SELECT count(ROW(t.*)::text) FROM ONLY {} t", table), kLongestStep); });
      if (!failure.empty())
        throw Failed(fmt::format("{}{} of {} cannot be read: {}", kUnreadable, table, database, failure));
    }
  }
}

void make_own_roles(const Node& node, const PrivateServer& server, const Texts& expiries) {
  const model::PostgresSettings& own = node.settings.postgresql;
  // pg_rewind's rights are those of one database.
  Session session(
      server.login(std::ranges::count(databases_of(server), own.database) > 0 ? own.database : "template1"));
  const auto deadline = postgres::deadline_in(std::chrono::minutes(1));
  session.await(postgres::silence_logging(session.connection(), deadline));
  if (!own.superuser.username.empty())
    session.await(postgres::make_role(session.connection(), own.superuser, "SUPERUSER", deadline));
  if (!own.replication.username.empty()) session.await(postgres::make_other_users(session.connection(), own, deadline));
  for (const std::string& statement :
       column_of(session.ask(fmt::format("SELECT format('ALTER ROLE %I VALID UNTIL %L', key, value) FROM "
                                         "json_each_text({}) JOIN pg_roles ON rolname = key "
                                         "WHERE coalesce(rolvaliduntil, 'infinity') <> value::timestamptz",
                                         sql_literal(json::serialize(encode(expiries)))))))
    session.ask(statement);
}

Words disable_subscriptions(const PrivateServer& server) {
  Words names;
  for (const Words& row : ask(server.login(), R"(
SELECT datname, quote_ident(subname) FROM pg_subscription JOIN pg_database ON subdbid = pg_database.oid
WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1, 2)")) {
    change(server, row[0], fmt::format("ALTER SUBSCRIPTION {} DISABLE", row[1]));
    names.push_back(fmt::format("{} in {}", row[1], row[0]));
  }
  if (names.empty()) return {};
  return {fmt::format(
      "these subscriptions are disabled: {}. Their publishers do not send again what had arrived after the target: "
      "copy their tables anew, or ENABLE them if nothing had",
      fmt::join(names, ", "))};
}

Words review_former_logins(const PrivateServer& server) {
  Words warnings;
  // Those of `create --from`. Whoever has the lost hosts has their passwords.
  const Words former = column_of(ask(server.login(), R"(
SELECT rolname FROM pg_roles WHERE rolname IN ('matriarch', 'matriarch_replicator', 'matriarch_rewinder')
  AND EXISTS (SELECT FROM pg_roles WHERE rolname = 'matriarch_replicator') ORDER BY 1)"));
  for (const std::string& role : former) change(server, "template1", fmt::format("ALTER ROLE {} PASSWORD NULL", role));
  if (!former.empty())
    warnings.push_back(
        fmt::format("the former cluster's own roles have no password any more: {}", fmt::join(former, ", ")));
  const Words weak = column_of(ask(server.login(),
                                   "SELECT rolname FROM pg_authid WHERE rolcanlogin AND rolpassword LIKE 'md5%' AND "
                                   "rolname NOT IN ('postgres', 'replicator', 'rewinder') ORDER BY 1"));
  if (!weak.empty())
    warnings.push_back(
        fmt::format("these roles have md5 passwords, which the new pg_hba refuses: {}. Set their passwords again, or "
                    "let them in with `hba add --first 'hostssl all ROLE all md5'`",
                    fmt::join(weak, ", ")));
  return warnings;
}

void deactivate_cron_jobs(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    if (!ask(server.login(database), "SELECT FROM pg_extension WHERE extname = 'pg_cron'").empty())
      change(server, database, "UPDATE cron.job SET active = false");
  }
}

}  // namespace matriarch::operations
