#include "postgres/activity/sessions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>

#include "postgres/formats/text.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {
namespace {

// Health checks queue behind these queries.
constexpr std::string_view kBriefly = "SET LOCAL lock_timeout = 50; SET LOCAL statement_timeout = 1000;";

enum class SessionColumn {
  kKey,
  kKind,
  kName,
  kBeganAt,
  kUser,
  kDatabase,
  kApplication,
  kClient,
  kState,
  kWaitEvent,
  kSomebodyWaits,  // also a parallel worker
  kStateSeconds,
  kTransactionSeconds,
  kHoldsBackVacuum,
  kQuery,
};

// A query is truncated by bytes, because it has the encoding of its own database. Vacuum is not held back by the
// snapshot of another VACUUM, nor by one on a standby without hot_standby_feedback.
constexpr std::string_view kSessionsQuery = R"({briefly}
SELECT pid::bigint, CASE backend_type WHEN 'client backend' THEN 'client' END, NULLIF(backend_type, 'client backend'),
    to_char(COALESCE(xact_start, backend_start), 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'), usename, datname, application_name,
    host(client_addr), state, wait_event, EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE wait_event_type = 'Lock'),
    floor(extract(epoch FROM now() - state_change)),
    floor(extract(epoch FROM now() - xact_start)),
    (backend_xid IS NOT NULL OR backend_xmin IS NOT NULL) AND pid NOT IN (SELECT pid FROM pg_stat_get_progress_info('VACUUM'))
      AND (NOT pg_is_in_recovery() OR current_setting('hot_standby_feedback')::bool),
    CASE WHEN {all} AND state <> 'idle' THEN encode(substring(textsend(query) FOR 1000), 'hex') END
  FROM pg_stat_activity
  WHERE pid <> pg_backend_pid() AND backend_type <> 'parallel worker' AND ({all} OR state IS DISTINCT FROM 'idle')
UNION ALL SELECT -transaction::text::bigint, 'prepared', gid, to_char(prepared, 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'),
    owner, database, NULL, NULL, 'prepared', NULL, false, floor(extract(epoch FROM now() - prepared)),
    floor(extract(epoch FROM now() - prepared)), true, NULL
  FROM pg_prepared_xacts)";

// A row for each wait: pid, type, mode, seconds, and the keys of its blockers. A parallel worker's wait counts as its
// leader's.
//
// pg_blocking_pids() stops the lock manager for a time that grows with the square of the queue. So it is called only
// for the first of the sessions that want the same lock in the same mode: whatever blocks that one blocks them all. It
// reports a prepared transaction only as a 0, so that transaction is found by its locks, and by "Conflicting Lock
// Modes" in PostgreSQL's manual. It also does not know the startup process, which alone requests the strongest lock on
// a standby.
constexpr std::string_view kWaitsQuery = R"({briefly}
WITH locks AS MATERIALIZED (
  SELECT pid, granted, locktype, mode, virtualtransaction, transactionid, {since} AS since,
      {tag} AS tag,
      array_position(ARRAY['AccessShareLock', 'RowShareLock', 'RowExclusiveLock', 'ShareUpdateExclusiveLock', 'ShareLock',
        'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock'], mode) AS strength
    FROM pg_lock_status() l WHERE NOT granted OR pid IS NULL),
queues AS MATERIALIZED (
  SELECT tag, strength, pg_blocking_pids((array_agg(pid ORDER BY since))[1]) || CASE WHEN pg_is_in_recovery() AND strength = 8 THEN
      ARRAY(SELECT DISTINCT l.pid FROM pg_lock_status() l JOIN pg_stat_get_activity(NULL) a USING (pid)
        WHERE l.granted AND a.backend_type = 'client backend' AND {tag} = locks.tag) END AS pids
    FROM locks WHERE NOT granted GROUP BY tag, strength),
blockers AS MATERIALIZED (
  SELECT tag, strength, concat_ws(' ', NULLIF(array_to_string(array_remove(pids, 0), ' '), ''), CASE WHEN 0 = ANY (pids) THEN
      (SELECT string_agg('-' || own.transactionid::text, ' ') FROM locks held JOIN locks own USING (virtualtransaction)
        WHERE held.granted AND held.tag = q.tag AND own.granted AND own.locktype = 'transactionid' AND strpos(
          (ARRAY['8', '78', '5678', '45678', '34678', '345678', '2345678', '12345678'])[q.strength], held.strength::text) > 0)
      END) AS keys
    FROM queues q)
SELECT COALESCE(workers.leader, pid), locktype, mode, floor(extract(epoch FROM now() - since)), keys
  FROM locks JOIN blockers USING (tag, strength) LEFT JOIN (SELECT pid, (to_jsonb(a) ->> 'leader_pid')::int AS leader
    FROM pg_stat_get_activity(NULL) a WHERE backend_type = 'parallel worker') workers USING (pid)
  WHERE NOT granted)";

constexpr std::string_view kLockTag =
    "(locktype, database, relation, page, tuple, virtualxid, transactionid, classid, objid, objsubid)::text";

// PostgreSQL 13 does not tell when a wait began.
constexpr std::string_view kWaitStart = "waitstart",
                           kQueryStart = "(SELECT query_start FROM pg_stat_get_activity(COALESCE(l.pid, 0)))";

// A transaction that started after this query would get a negative age: clamp it to zero.
std::int64_t seconds_in(const std::optional<std::string>& cell) {
  return std::max(to_number<std::int64_t>(cell.value_or("")).value_or(0), 0L);
}

model::SessionActivity activity_in(const Row& row, SessionKey key) {
  using enum SessionColumn;
  using Kind = model::SessionActivity::Kind;
  const auto cell = [&](SessionColumn column) { return row.at(static_cast<std::size_t>(column)); };
  const auto text = [&](SessionColumn column) { return cell(column).value_or(""); };
  const Kind of_process = cell(kKind) ? Kind::kClient : Kind::kServer;
  return {.kind = key < 0 ? Kind::kPrepared : of_process,
          .pid = static_cast<int>(std::max(key, 0L)),
          .began_at = text(kBeganAt),
          .name = text(kName),
          .user = text(kUser),
          .database = text(kDatabase),
          .application = text(kApplication),
          .state = text(kState),
          .wait_event = text(kWaitEvent),
          .state_seconds = seconds_in(cell(kStateSeconds)),
          .transaction_seconds = cell(kTransactionSeconds).transform(seconds_in),
          .holds_back_vacuum = text(kHoldsBackVacuum) == "t",
          .client = cell(kClient),
          .query = cell(kQuery).transform([](const std::string& hex) { return boost::algorithm::unhex(hex); })};
}

void note_wait(const Row& row, SeenSessions& seen) {
  const SessionKey waiter = to_number<SessionKey>(row.at(0).value_or("")).value_or(0);
  const std::string keys = row.at(4).value_or("");
  std::vector<SessionKey> blockers;
  for (const std::string_view word : split(keys, ' ')) {
    if (const auto key = to_number<SessionKey>(word); key && key != waiter) blockers.push_back(*key);
  }
  // The session began, or got its lock, between two of the queries.
  if (!seen.all.contains(waiter) || blockers.empty()) return;
  seen.all.at(waiter).lock = {row.at(1).value_or(""), row.at(2).value_or(""), seconds_in(row.at(3))};
  seen.blockers[waiter] = std::move(blockers);
}

}  // namespace

// The sessions are read first. If a blocker begins another transaction between the two queries, the advice then names
// the transaction that is over, and terminates nothing.
asio::awaitable<QueryResult<SeenSessions>> read_sessions(LocalServer& local, Sessions which) {
  std::string sql = fmt::format(fmt::runtime(kSessionsQuery), fmt::arg("briefly", kBriefly),
                                fmt::arg("all", which == Sessions::kAll));
  const auto sessions = co_await local.session.query(std::move(sql), local.tool_deadline());
  if (!sessions) co_return std::unexpected(sessions.error());
  SeenSessions seen;
  bool somebody_waits = false;
  for (const Row& row : *sessions) {
    const SessionKey key = to_number<SessionKey>(row.front().value_or("")).value_or(0);
    seen.all[key] = activity_in(row, key);
    somebody_waits |= row.at(static_cast<std::size_t>(SessionColumn::kSomebodyWaits)) == "t";
  }
  if (!somebody_waits) co_return seen;
  sql = fmt::format(fmt::runtime(kWaitsQuery), fmt::arg("briefly", kBriefly), fmt::arg("tag", kLockTag),
                    fmt::arg("since", local.version() >= 140000 ? kWaitStart : kQueryStart));
  const auto waits = co_await local.session.query(std::move(sql), local.tool_deadline());
  if (!waits) co_return std::unexpected(waits.error());
  for (const Row& row : *waits) note_wait(row, seen);
  co_return seen;
}

asio::awaitable<QueryResult<model::ConnectionUse>> read_connection_limits(LocalServer& local) {
  constexpr const char* kLimits =
      "SELECT current_setting('max_connections'), current_setting('superuser_reserved_connections')::int "
      "+ COALESCE(current_setting('reserved_connections', true)::int, 0)";
  const auto rows = co_await local.session.query(kLimits, local.tool_deadline());
  if (!rows) co_return std::unexpected(rows.error());
  const auto number = [&](std::size_t at) { return to_number<std::int64_t>(rows->at(0).at(at).value_or("")); };
  co_return model::ConnectionUse{.limit = number(0).value_or(0), .reserved = number(1).value_or(0)};
}

}  // namespace matriarch::postgres
