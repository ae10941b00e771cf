#include "operations/steps/import/closing.hpp"

#include <ranges>

#include "operations/steps/import/sequences.hpp"
#include "operations/steps/import/standbys.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr model::Milliseconds kLongestPause = 2s, kPauseForEachDatabase = 100ms;

// No role can be named "public".
constexpr std::string_view kWhoMayConnect = R"(
SELECT coalesce(rolname, 'public') AS name, bool_or(is_grantable) AS is_grantable
FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) LEFT JOIN pg_roles r ON r.oid = grantee
WHERE datname = current_database() AND privilege_type = 'CONNECT' GROUP BY 1)";

// A new session that has passed the CONNECT check holds a lock on its database until it appears in pg_stat_activity. So
// pg_locks is read first, and each view in a separate statement.
constexpr std::string_view kSessionsThatBegin = R"(
SELECT FROM pg_locks JOIN pg_database d ON d.oid = objid
WHERE locktype = 'object' AND classid = 'pg_database'::regclass AND mode = 'RowExclusiveLock' AND datname = ANY ({}))";
constexpr std::string_view kEndSessions = R"(
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE datname = ANY ({}) AND NOT has_database_privilege(usesysid, datid, 'connect'))";

constexpr std::string_view kNeverLockedOut = R"(
SELECT rolname FROM pg_roles r WHERE rolcanlogin AND rolname <> 'matriarch_import'
  AND EXISTS (SELECT FROM pg_roles k WHERE k.rolname = ANY ({}) AND pg_has_role(r.oid, k.oid, 'usage')) ORDER BY 1)";

// Without pg_read_all_stats, the type of another role's session is not shown.
constexpr std::string_view kSessionsOfRoles = R"(
SELECT DISTINCT usename FROM pg_stat_activity WHERE datname = ANY ({}) AND usename = ANY ({}) AND usename !~ '{}'
  AND coalesce(backend_type, 'client backend') = 'client backend' AND application_name !~ '^(Matriarch|Patroni)')";

// Returns each open transaction with its role. pg_locks and backend_xid do not need pg_read_all_stats. A cloud
// provider's transaction counts only if it has written.
constexpr std::string_view kOpenTransactions = R"(
SELECT virtualxid, usename FROM pg_stat_activity JOIN pg_locks USING (pid)
WHERE locktype = 'virtualxid' AND virtualxid = virtualtransaction AND datname = ANY ({})
  AND (usename = ANY ({}) OR usename ~ '{}' AND backend_xid IS NOT NULL)
  AND coalesce(backend_type, 'client backend') = 'client backend' AND application_name !~ '^(Matriarch|Patroni)')";

constexpr std::string_view kHasReceived = R"(
SELECT FROM pg_stat_subscription WHERE subname = '{}' AND relid IS NULL AND received_lsn >= '{}')";

constexpr std::string_view kTakeAlong = R"(
DELETE FROM matriarch_import.locked_out;
INSERT INTO matriarch_import.locked_out
SELECT * FROM json_populate_recordset(NULL::matriarch_import.locked_out, {locked_out});
UPDATE matriarch_import.state SET opens_at = pg_current_wal_insert_lsn())";

std::string as_json(Session& session, std::string_view rows) {
  return sql_literal(session.ask_one(fmt::format("SELECT coalesce(json_agg(r), '[]') FROM {} r", rows)));
}

Words keepers_at(const Sides& sides, Session& session) {
  return session.ask_column(fmt::format("SELECT rolname FROM pg_roles WHERE rolname = ANY ({})", sides.keepers()));
}

std::string grantee_in_sql(const std::string& name) {
  return name == "public" ? "PUBLIC" : sql_name(name);
}

void end_all_sessions(const Sides& sides, Session& server, const system::Wait& pause) {
  const std::string beginning = fmt::format(kSessionsThatBegin, sql_array(sides.order.databases));
  // Rejected clients briefly hold the lock too. Once it has been seen free, no admitted session is still starting.
  bool may_be_on_the_way = true;
  for (system::Wait wait(system::kNoLimit, 1ms); wait.again();) {
    may_be_on_the_way = may_be_on_the_way && !server.ask(beginning).empty();
    if (end_sessions(server, sides.order.databases) == 0 && !may_be_on_the_way) return;
    if (pause.is_over())
      throw Failure(fmt::format("timed out waiting for the sessions on {} to terminate", title_of(sides.order.open)));
  }
}

// Sessions of these roles may remain, but their transactions could commit after the cutover. The wait lets short
// queries, such as those of monitoring, finish.
Words roles_in_transactions(const Sides& sides, Session& server) {
  const std::string query =
      fmt::format(kOpenTransactions, sql_array(sides.order.databases), sql_array(sides.order.may_stay), kOfProvider);
  std::vector<Words> open = server.ask(query);
  for (system::Wait wait(300ms, 10ms); !open.empty() && wait.again();) {
    const std::vector<Words> now = server.ask(query);
    std::erase_if(open, [&](const Words& one) { return !std::ranges::contains(now, one); });
  }
  Words roles;
  for (const Words& one : open) {
    if (!has(roles, one[1])) roles.push_back(one[1]);
  }
  return roles;
}

struct LastWords {
  std::int64_t mark = 0;
  std::string quiet_from;  // a WAL position just after the mark
  std::string take_along;  // statements for the other side
};

LastWords send_last_mark(Database& database) {
  return {database.send_mark(),
          database.open().ask_one(
              database.claim() +
              "UPDATE matriarch_import.state SET quiet_from = pg_current_wal_insert_lsn() RETURNING quiet_from"),
          statement_that_copies_sequences(database) +
              fmt::format(kTakeAlong, fmt::arg("locked_out", as_json(database.open(), "matriarch_import.locked_out")))};
}

// The subscription decodes the writable side's WAL up to `upto`. The last change that it finds must be our mark.
void prove_silence(Database& database, const std::string& quiet_from, const std::string& upto,
                   const system::Wait& limit) {
  const Side open = database.sides.order.open;
  const std::string look = fmt::format(kHasReceived, database.slot, upto);
  for (system::Wait wait(system::kNoLimit, 1ms); wait.again() && database.closed().ask(look).empty();) {
    if (limit.is_over()) throw Failure(fmt::format("{}: {} has not caught up", database.name, title_of(other(open))));
  }
  if (database.closed().ask_one(
          fmt::format("SELECT '{}'::pg_lsn > '{}'", database.last_applied(other(open)), quiet_from)) == "t")
    throw Failure(fmt::format(
        "database {} on {} was written to after applications were locked out. These roles can still write to it: {}",
        database.name, title_of(open), joined(never_locked_out(database.sides, database.open()), ", ")));
}

}  // namespace

void lock_out(Database& database, Side side) {
  Session& session = database.at(side);
  session.ask("BEGIN; " + database.claim());
  const bool is_closed = session.ask_one("SELECT is_closed FROM matriarch_import.state") == "t";
  const Words keepers = keepers_at(database.sides, session);
  const std::string on = "CONNECT ON DATABASE " + sql_name(database.name);
  std::string statements;
  for (const Words& grant : session.ask(std::string(kWhoMayConnect))) {
    if (grant[0] == kOurName || (is_closed && has(keepers, grant[0]))) continue;
    statements += fmt::format(
        "INSERT INTO matriarch_import.locked_out VALUES ({}, '{}') ON CONFLICT DO NOTHING; REVOKE {} FROM {} CASCADE; ",
        sql_literal(grant[0]), grant[1], on, grantee_in_sql(grant[0]));
  }
  for (const std::string& keeper : is_closed ? Words() : keepers)
    statements += fmt::format("GRANT {} TO {}; ", on, sql_name(keeper));
  session.ask(statements + "UPDATE matriarch_import.state SET is_closed = true; COMMIT");
}

void let_in(Database& database, Side side) {
  Session& session = database.at(side);
  session.ask("BEGIN; " + database.claim());
  std::string statements;
  if (session.ask_one("SELECT is_closed FROM matriarch_import.state") == "t") {
    // Reverse replication needs its CONNECT privilege until the import ends, and the members keep connecting to their
    // own database.
    const bool is_members = side == Side::kTarget && database.name == database.sides.node.settings.postgresql.database;
    for (const std::string& keeper : is_members ? Words() : without(keepers_at(database.sides, session), {kOurName}))
      statements += fmt::format("REVOKE CONNECT ON DATABASE {} FROM {}; ", sql_name(database.name), sql_name(keeper));
    for (const std::string& grant : session.ask_column("SELECT statement FROM matriarch_import.to_open"))
      statements += grant + "; ";
  }
  session.ask(statements +
              "DELETE FROM matriarch_import.locked_out; UPDATE matriarch_import.state SET is_closed = false; COMMIT");
}

int end_sessions(Session& server, const Words& databases) {
  return static_cast<int>(server.ask(fmt::format(kEndSessions, sql_array(databases))).size());
}

Words never_locked_out(const Sides& sides, Session& server) {
  return server.ask_column(fmt::format(kNeverLockedOut, sides.keepers()));
}

std::string why_not_closable(const Sides& sides, Session& server) {
  const std::string databases = sql_array(sides.order.databases);
  const Words roles = without(never_locked_out(sides, server), sides.order.may_stay);
  if (const Words in = server.ask_column(fmt::format(kSessionsOfRoles, databases, sql_array(roles), kOfProvider));
      !in.empty()) {
    return fmt::format(
        "{} has sessions of roles that cannot be locked out: {}. Terminate these sessions, and have applications "
        "connect as other roles",
        title_of(sides.order.open), some_of(in));
  }
  if (const Words busy = roles_in_transactions(sides, server); !busy.empty())
    return fmt::format(
        "{} has open transactions that could commit after the cutover, of these roles: {}. Commit them or roll them "
        "back",
        title_of(sides.order.open), some_of(busy));
  const Words prepared =
      server.ask_column(fmt::format("SELECT gid FROM pg_prepared_xacts WHERE database = ANY ({})", databases));
  if (prepared.empty()) return {};
  return fmt::format("{} has prepared transactions: {}. Commit them or roll them back", title_of(sides.order.open),
                     some_of(prepared));
}

void hand_over(Sides& sides) {
  Standbys standbys(sides);
  for (Database& database : sides.databases) {
    for (const Side side : kBothSides) database.at(side);
  }
  Database& first = sides.databases.front();
  const model::Milliseconds limit = kLongestPause + kPauseForEachDatabase * std::ssize(sides.databases);
  const system::Wait pause(limit, 0ms);
  for (Database& database : sides.databases) lock_out(database, sides.order.open);
  const std::string closed_at = first.open().ask_one("SELECT pg_current_wal_flush_lsn()");
  end_all_sessions(sides, first.open(), pause);
  if (const std::string why = why_not_closable(sides, first.open()); !why.empty()) throw Failure(why);
  std::vector<LastWords> last;
  last.reserve(sides.databases.size());
  for (Database& database : sides.databases) last.push_back(send_last_mark(database));
  for (const auto& [database, words] : std::views::zip(sides.databases, last))
    database.await_mark(words.mark, pause.is_over() ? 0ms : limit);
  for (const auto& standby : standbys.await_replay(closed_at))
    end_all_sessions(sides, *standby, system::Wait(limit, 0ms));
  const std::string upto = first.position_before_commit();
  const system::Wait to_receive(limit, 0ms);
  for (const auto& [database, words] : std::views::zip(sides.databases, last)) {
    prove_silence(database, words.quiet_from, upto, to_receive);
    // This commit waits for the synchronous standbys, so they also have everything that was replicated before it.
    database.closed().ask(database.claim() + words.take_along);
  }
}

}  // namespace matriarch::operations::importing
