#include "operations/steps/restore/recovered.hpp"

#include "operations/steps/backup/recoverable.hpp"
#include "postgres/logins/users.hpp"

namespace matriarch::operations {
namespace {

// Excludes databases whose DROP was interrupted.
Words databases_of(const PrivateServer& server) {
  return ask_column(server.login(), "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2");
}

// Runs `work` in one transaction, without the user's event triggers, which may need another search_path or a library.
// Before 17 no setting keeps ENABLE ALWAYS triggers from firing, but ALTER EVENT TRIGGER itself fires none.
void without_triggers(const PrivateServer& server, const std::string& database,
                      const std::function<void(Session&)>& work) {
  Session session(server.login(database));
  session.ask("BEGIN; SET session_replication_role = replica");
  const auto triggers = session.ask(R"(
SELECT quote_ident(evtname), CASE evtenabled WHEN 'A' THEN 'ALWAYS' ELSE 'REPLICA' END FROM pg_event_trigger WHERE evtenabled IN ('A', 'R'))");
  for (const Words& one : triggers) session.ask(fmt::format("ALTER EVENT TRIGGER {} DISABLE", one[0]));
  work(session);
  for (const Words& one : triggers) session.ask(fmt::format("ALTER EVENT TRIGGER {} ENABLE {}", one[0], one[1]));
  session.ask("COMMIT");
}

// Gives the cluster's own roles their current passwords and expiry times. They may have been created or changed since
// the target.
void make_own_roles(const Node& node, Session& session, const Texts& expiries) {
  const model::PostgresSettings& own = node.settings.postgresql;
  const auto deadline = postgres::deadline_in(std::chrono::minutes(1));
  session.await(postgres::silence_logging(session.connection(), deadline));
  if (!own.superuser.username.empty())
    session.await(postgres::make_role(session.connection(), own.superuser, "SUPERUSER", deadline));
  if (!own.replication.username.empty()) session.await(postgres::make_other_users(session.connection(), own, deadline));
  for (const std::string& statement :
       session.ask_column(fmt::format("SELECT format('ALTER ROLE %I VALID UNTIL %L', key, value) FROM "
                                      "json_each_text({}) JOIN pg_roles ON rolname = key "
                                      "WHERE coalesce(rolvaliduntil, 'infinity') <> value::timestamptz",
                                      sql_literal(json::serialize(encode(expiries))))))
    session.ask(statement);
}

// Returns false if the database is there already.
bool make_database_of_agent(const PrivateServer& server, const std::string& name) {
  const Words statements =
      ask_column(server.login(), fmt::format("SELECT format('CREATE DATABASE %I TEMPLATE template0', {0}) WHERE NOT "
                                             "EXISTS (SELECT FROM pg_database WHERE datname = {0})",
                                             sql_literal(name)));
  for (const std::string& statement : statements) ask(server.login(), statement);
  return !statements.empty();
}

// A publisher does not resend what its subscriber has acknowledged since the target, and nothing would show the gap.
// The catalog is shared, so this needs no connection to the subscriptions' databases, and fires no trigger.
Words disable_subscriptions(const PrivateServer& server) {
  const Words names = ask_column(server.login(), R"(UPDATE pg_subscription SET subenabled = false;
SELECT format('%I in %s', subname, datname) FROM pg_subscription JOIN pg_database ON subdbid = pg_database.oid ORDER BY datname, subname)");
  if (names.empty()) return {};
  return {
      fmt::format("these subscriptions have been disabled: {}. Their publishers will not resend changes that arrived "
                  "after the target: copy their tables again, or ENABLE them if no changes had arrived",
                  fmt::join(names, ", "))};
}

// Keeps this copy from the original's slots. DROP SUBSCRIPTION would drop the slot of that name at the publisher, and
// those of tables that were still being copied.
void cut_subscriptions_off(const PrivateServer& server) {
  ask(server.login(), "UPDATE pg_subscription SET subslotname = NULL");
  for (const std::string& database :
       ask_column(server.login(),
                  "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND oid IN (SELECT "
                  "subdbid FROM pg_subscription)"))
    ask(server.login(database),
        "UPDATE pg_subscription SET subconninfo = 'host=/nowhere' WHERE oid IN (SELECT srsubid FROM "
        "pg_subscription_rel WHERE srsubstate <> 'r')");
}

// Removes the passwords of the roles that a former cluster had for itself, its routers or an import, since anyone with
// the lost hosts knows them. A restore can go back to a time when these roles were in use. Without a primary, the
// current routers are not known.
Words lock_former_logins(const Node& node, const PrivateServer& server, const UseOfData& use) {
  Words former =
      ask_column(server.login(),
                 fmt::format(R"(
SELECT rolname FROM pg_authid WHERE rolpassword IS NOT NULL AND (rolname IN (SELECT json_array_elements_text({}))
  OR rolname IN ('matriarch', 'matriarch_replicator', 'matriarch_rewinder') AND to_regrole('matriarch_replicator') IS NOT NULL
  OR rolname ~ '^matriarch_(pgbouncer_|import$)' AND {}) ORDER BY 1)",
                             sql_literal(json::serialize(json::value_from(use.former_roles))), !use.expiries.empty()));
  const model::PostgresSettings& own = node.settings.postgresql;
  for (const model::Credentials& login : {own.superuser, own.replication, own.rewind.value_or(own.superuser)})
    std::erase(former, login.username);
  std::erase_if(former, [&](const std::string& role) { return use.expiries.contains(role); });
  if (former.empty()) return {};
  Session session(server.login());
  for (const std::string& role : former)
    session.ask(fmt::format("ALTER ROLE {} PASSWORD NULL", session.connection().identifier(role)));
  return {fmt::format("the passwords of the former cluster's internal roles have been removed: {}",
                      fmt::join(former, ", "))};
}

// Only an older repository does not record whether the lost cluster connected as this superuser.
Words review_superuser(const PrivateServer& server, const UseOfData& use) {
  if (!use.former_roles.empty() || server.user == "postgres" || server.user == "matriarch") return {};
  return {fmt::format("superuser {} keeps its password, which may be stored on the lost hosts", server.user)};
}

// A wrapper without a handler reads and writes no foreign table, and file_fdw reaches a server only through a program.
// The functions that open connections get a body that raises an error: dropping them would also drop the views that
// call them.
constexpr const char* kCutConnectionsOff = R"(
SELECT format('ALTER FOREIGN DATA WRAPPER %I NO HANDLER', fdwname) FROM pg_foreign_data_wrapper
WHERE fdwhandler <> 0 AND (fdwname <> 'file_fdw' OR EXISTS (SELECT FROM pg_foreign_table, unnest(ftoptions) o WHERE o ~ '^program='))
UNION ALL SELECT format($$CREATE EXTENSION IF NOT EXISTS plpgsql; UPDATE pg_proc SET probin = NULL,
  prolang = (SELECT oid FROM pg_language WHERE lanname = 'plpgsql'), prosrc = %L WHERE oid = %s$$,
  $$BEGIN RAISE EXCEPTION 'connections to other servers are disabled in this restored copy'; END$$, oid) FROM pg_proc
WHERE probin IS NOT NULL AND prosrc IN ('dblink_connect', 'dblink_record', 'dblink_exec', 'http_request'))";

// Job by job, because older versions of pg_cron have no setting that stops them all.
void deactivate_cron_jobs(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    if (!ask(server.login(database), "SELECT FROM pg_extension WHERE extname = 'pg_cron'").empty())
      without_triggers(server, database, [](Session& session) { session.ask("UPDATE cron.job SET active = false"); });
  }
}

}  // namespace

void cut_foreign_servers_off(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    const Words statements = ask_column(server.login(database), kCutConnectionsOff);
    if (statements.empty()) continue;
    without_triggers(server, database, [&](Session& session) {
      for (const std::string& statement : statements) session.ask(statement);
    });
  }
}

void require_locales(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    const std::string failure = failure_of([&] { ask(server.login(database), "SELECT"); });
    // No other problem with one database may keep the others from being recovered.
    if (mentions(failure, "locale"))
      throw Failure(fmt::format("the locale of database {} is not installed on this host: {}", database, failure));
  }
}

// Each table is read in a transaction of its own. A dump would need locks for all at once, and leaves out materialized
// views and the tables of extensions.
void read_every_row(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    tell_progress("reading every row of " + database);
    Session session(server.login(database));
    // Nothing else would ever release the locks of prepared transactions.
    for (const std::string& name :
         session.ask_column("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"))
      session.ask("ROLLBACK PREPARED " + sql_literal(name));
    for (const std::string& table : session.ask_column("SELECT oid::regclass FROM pg_class WHERE relkind IN ('r', "
                                                       "'m') AND relispopulated AND relpersistence <> 't'")) {
      const std::string failure = failure_of(
          [&] { session.ask(fmt::format("SELECT count(ROW(t.*)::text) FROM ONLY {} t", table), kLongestStep); });
      if (failure.empty()) continue;
      const std::string says = fmt::format("could not read table {} in database {}: {}", table, database, failure);
      const auto has = [&](const char* words) { return mentions(failure, words); };
      if (has("invalid page") || has("could not read block") || has("could not open file")) throw DamagedBackup(says);
      throw Failure(says);
    }
  }
}

Words make_ours(const Node& node, const PrivateServer& server, const UseOfData& use) {
  Words warnings = disable_subscriptions(server);
  if (use.original_lives) {
    warnings.clear();
    cut_subscriptions_off(server);
  }
  // A temporary instance does not need this: it runs with settings under which no job starts.
  if (use.original_lives && use.serves_cluster) deactivate_cron_jobs(server);
  if (use.original_lives && use.serves_cluster) cut_foreign_servers_off(server);
  if (!use.serves_cluster) return warnings;
  // pg_rewind's privileges are granted per database.
  const std::string& own = node.settings.postgresql.database;
  const std::string roleless = failure_of([&] {
    if (make_database_of_agent(server, own))
      warnings.push_back(fmt::format(
          "database {} did not exist at the target, and was created empty because the agent connects to it", own));
    without_triggers(server, has(databases_of(server), own) ? own : "template1",
                     [&](Session& session) { make_own_roles(node, session, use.expiries); });
  });
  if (!roleless.empty() && use.is_new_cluster) throw Failure(roleless);
  if (!roleless.empty())
    warnings.push_back("could not update the cluster's internal roles, which remain as they were at the target: " +
                       roleless);
  std::ranges::copy(lock_former_logins(node, server, use), std::back_inserter(warnings));
  if (use.is_new_cluster) std::ranges::copy(review_superuser(server, use), std::back_inserter(warnings));
  return warnings;
}

}  // namespace matriarch::operations
