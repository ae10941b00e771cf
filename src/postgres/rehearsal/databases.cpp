#include "postgres/rehearsal/databases.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/host_needs.hpp"
#include "postgres/connection/past_conflicts.hpp"
#include "postgres/formats/local_address.hpp"
#include "postgres/formats/login_error.hpp"
#include "postgres/formats/session_options.hpp"
#include "postgres/health/troubles.hpp"
#include "postgres/local_server.hpp"
#include "postgres/rehearsal/spot_check.hpp"

namespace matriarch::postgres {
namespace {

// ---- copies of tables ----------------------------------------------------------------------------------------------
//
// Tables that a subscription has not copied yet. Its apply worker runs regardless, even while a copy keeps failing.

// Sets `unchanged_since`. No worker runs between two tables either, so only a copy that makes no progress has failed.
ProbeFindings judge_table_copies(const std::string& database, const CopiesBySubscription& before,
                                 CopiesBySubscription& now, std::chrono::steady_clock::time_point at) {
  constexpr std::chrono::seconds kLongestGap{3};
  ProbeFindings findings;
  for (auto& [subscription, copies] : now) {
    const auto earlier = before.find(subscription);
    const bool is_unchanged = earlier != before.end() && earlier->second.tables_left == copies.tables_left;
    copies.unchanged_since = is_unchanged ? earlier->second.unchanged_since : at;
    const bool has_failed = !copies.has_worker && at >= copies.unchanged_since + kLongestGap;
    findings.push_back({.says = fmt::format("{} table {} for subscription {} (database {})",
                                            has_failed ? "fails to copy" : "has not yet copied", copies.first_table,
                                            subscription, database),
                        .kind = has_failed ? ProbeFinding::Kind::kFailed : ProbeFinding::Kind::kExcused});
  }
  return findings;
}

// ---- visits ---------------------------------------------------------------------------------------------------------

// Rows of kind, name, recorded version, version here. What initdb made has OIDs below 16384; pg_depend leaves out those
// below 12000. Only collations in use are opened: there are hundreds.
constexpr const char* kNeedsOfDatabase = R"(
WITH used AS MATERIALIZED (SELECT c.oid, collversion FROM pg_collation c WHERE collversion IS NOT NULL
  AND (c.oid < 12000 OR c.oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass)))
SELECT DISTINCT 'library', probin, NULL, NULL FROM pg_proc
  WHERE oid >= 16384 AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c')
UNION ALL SELECT 'extension', extname::text, NULL, NULL FROM pg_extension
UNION ALL SELECT 'locale', collcollate::text, NULL, NULL FROM used JOIN pg_collation c USING (oid)
  WHERE collprovider = 'c' AND oid >= 12000
UNION ALL SELECT 'icu', COALESCE(to_jsonb(c) ->> 'colllocale', to_jsonb(c) ->> 'colliculocale', collcollate::text), NULL,
  pg_collation_actual_version(oid) FROM used JOIN pg_collation c USING (oid)
  WHERE collprovider = 'i' AND (oid >= 12000 OR oid IN (SELECT attcollation FROM pg_attribute WHERE attrelid >= 16384))
UNION ALL SELECT 'collation', (pg_identify_object('pg_collation'::regclass, oid, 0)).identity, collversion, actual
  FROM used, pg_collation_actual_version(oid) actual WHERE CASE WHEN collversion = actual THEN false
    ELSE oid >= 12000 OR EXISTS (SELECT FROM pg_index WHERE used.oid = ANY (indcollation)) END)";
constexpr const char* kRecordedDefaultCollation = R"(
UNION ALL SELECT 'database', quote_ident(datname), datcollversion, pg_database_collation_actual_version(oid)
  FROM pg_database WHERE datname = current_database() AND datcollversion IS NOT NULL
UNION ALL SELECT 'icu', COALESCE(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale'), NULL,
  pg_database_collation_actual_version(oid) FROM pg_database d WHERE datname = current_database() AND datlocprovider = 'i')";
// Rows of kind, subscription, first table, and the number of tables; the kind tells whether a worker copies one.
constexpr const char* kTablesToCopy = R"(
UNION ALL SELECT CASE WHEN EXISTS (SELECT FROM pg_stat_get_subscription(s.oid) w WHERE w.relid IS NOT NULL)
    THEN 'copying' ELSE 'to-copy' END, quote_ident(subname), min(srrelid::regclass::text), count(*)::text
  FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid
  WHERE subenabled AND srsubstate NOT IN ('r', 's') AND NOT pg_is_in_recovery() GROUP BY s.oid, subname)";
// The C library has one version for all its locales.
constexpr const char* kUnrecordedDefaultCollation = R"(
UNION ALL SELECT 'unrecorded', datcollate::text, NULL, pg_collation_actual_version(
    (SELECT min(oid) FROM pg_collation WHERE collprovider = 'c' AND collversion IS NOT NULL))
  FROM pg_database WHERE datname = current_database() AND datcollate !~* '^(C|C\..*|POSIX)$')";

DatabaseNeeds read_needs(const std::string& database, const Rows& rows, const DatabaseNeeds& before) {
  DatabaseNeeds needs;
  for (const Row& row : rows) {
    const std::string kind = row[0].value_or(""), name = row[1].value_or("");
    if (kind == "library") needs.libraries.insert(name);
    if (kind == "locale") needs.locales.insert(name);
    if (kind == "extension") needs.extensions.insert(name);
    if (kind == "unrecorded" && row[3]) needs.compared_collations[name] = row[3].value_or("");
    if (kind == "icu" && row[3]) needs.compared_collations[name + model::kIcuSuffix] = row[3].value_or("");
    const bool is_copy = kind == "copying" || kind == "to-copy";
    if (is_copy) needs.copies[name] = {row[2].value_or(""), row[3].value_or(""), kind == "copying"};
    if (is_copy || !row[2] || row[2] == row[3]) continue;
    const bool is_default = kind == "database";
    needs.collations.push_back(
        {.says =
             fmt::format("has version {} of the {}, but database {} was sorted with version {}: indexes may miss rows",
                         row[3].value_or("none"), is_default ? "default collation" : "collation " + name, database,
                         row[2].value_or("")),
         .next = {fmt::format("install the same C library and ICU on all members; if the difference remains, REINDEX "
                              "in {}, then ALTER {} {} REFRESH {}VERSION",
                              database, is_default ? "DATABASE" : "COLLATION", name, is_default ? "COLLATION " : "")}});
  }
  needs.missing_tables = judge_table_copies(database, before.copies, needs.copies, std::chrono::steady_clock::now());
  return needs;
}

// Notes why a database could not be opened. What an earlier visit found is kept.
void note_vain_visit(const LocalServer& local, const std::string& database, const QueryError& error,
                     DatabaseNeeds& needs) {
  // A missing locale of the C library has no SQLSTATE of its own. Every translation of the message names setlocale.
  const bool lacks_locale = error.sqlstate == "22023" || error.what.contains("setlocale");
  const bool is_kept_out = error.sqlstate.starts_with("28"), was_dropped = error.sqlstate == "3D000";
  const std::string says = fmt::format("cannot inspect database {}: {}", database, causes_in(error.what));
  if (lacks_locale) needs.closed_by = causes_in(error.what);
  if (lacks_locale) needs.times_closed = std::min(needs.times_closed + 1, 2);
  if (is_kept_out) needs.refused_under = local.board.now().access_stamp;
  const bool is_excused = lacks_locale || is_kept_out || was_dropped || error.sqlstate == kTooManyConnections;
  needs.not_seen = {.says = says, .kind = is_excused ? ProbeFinding::Kind::kExcused : ProbeFinding::Kind::kUnknown};
}

asio::awaitable<QueryResult<Rows>> ask_for_needs(LocalServer& local, Connection& open, std::string database) {
  const Deadline deadline = deadline_in(model::Milliseconds(3'000));
  std::string sql = std::string(kNeedsOfDatabase) + kTablesToCopy;
  sql += open.server_version() >= 150000 ? kRecordedDefaultCollation : kUnrecordedDefaultCollation;
  if (database == local.postgresql().database) co_return co_await query_past_conflicts(open, std::move(sql), deadline);
  Conninfo conninfo = rehearsal_conninfo(local);
  conninfo["dbname"] = std::move(database);
  const auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return std::unexpected(connection.error());
  co_return co_await query_past_conflicts(**connection, std::move(sql), deadline);
}

// The new databases, and those visited longest ago. Healthy and faulty ones each have a quota, so that a repair shows
// soon.
std::vector<std::string> databases_in_turn(const Databases& databases, const std::string& access_stamp) {
  constexpr int kInOneRound = 8;
  std::multimap<Deadline, std::string> oldest_first;
  for (const auto& [name, needs] : databases) {
    if (needs.refused_under != access_stamp) oldest_first.emplace(needs.visited_at, name);
  }
  std::vector<std::string> names;
  int sound = 0, troubled = 0;
  for (const auto& [visited_at, name] : oldest_first) {
    const DatabaseNeeds& needs = databases.at(name);
    int& taken = needs.not_seen || !needs.collations.empty() || !needs.copies.empty() ? troubled : sound;
    if (visited_at == Deadline{} || taken++ < kInOneRound) names.push_back(name);
  }
  return names;
}

Databases with_what_is_known(const Rows& names, const Databases& known) {
  const DatabaseNeeds unseen{
      .not_seen = ProbeFinding{.says = "has not inspected all databases yet", .kind = ProbeFinding::Kind::kExcused}};
  Databases databases;
  for (const Row& row : names) {
    const std::string name = row[0].value_or("");
    databases[name] = known.contains(name) ? known.at(name) : unseen;
  }
  return databases;
}

// A primary reports this only after a second visit. By then the standbys have made their first, so the primary does not
// hand over to a standby with the same fault.
model::Troubles closed_databases(const Databases& databases, bool is_primary) {
  const auto closed =
      std::ranges::find_if(databases, [&](const auto& one) { return one.second.times_closed > (is_primary ? 1 : 0); });
  if (closed == databases.end()) return {};
  return {{model::TroubleKind::kDatabaseClosed,
           fmt::format("database {} cannot be opened: {}", closed->first, closed->second.closed_by)}};
}

}  // namespace

bool awaits_second_look(const Databases& databases) {
  return std::ranges::any_of(databases, [](const auto& one) { return one.second.times_closed == 1; });
}

Conninfo rehearsal_conninfo(const LocalServer& local) {
  Conninfo conninfo = local_conninfo(*local.settings, local.postmaster.file, "");
  conninfo["application_name"] = kRehearsalApplication;
  conninfo["options"] = session_options(
      {.version = local.version(), .statement_timeout = kShortStatement, .is_superuser = true, .only_reads = true});
  return conninfo;
}

asio::awaitable<QueryResult<void>> visit_databases(LocalServer& local, Connection& connection, Databases& databases) {
  const Deadline enough = deadline_in(model::Milliseconds(4'000));
  std::string sql = "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2";  // -2: half dropped
  const auto names = co_await query_past_conflicts(connection, std::move(sql), enough);
  if (!names) co_return std::unexpected(names.error());
  databases = with_what_is_known(*names, databases);
  const std::vector<std::string> due = databases_in_turn(databases, local.board.now().access_stamp);
  for (const std::string& name : due) {
    if (has_passed(enough)) break;
    const auto rows = co_await ask_for_needs(local, connection, name);
    if (!rows && !connection.usable()) co_return std::unexpected(rows.error());
    DatabaseNeeds& needs = databases[name];
    if (rows)
      needs = read_needs(name, *rows, needs);
    else
      note_vain_visit(local, name, rows.error(), needs);
    needs.visited_at = std::chrono::steady_clock::now();
  }
  note_troubles(local, model::Topic::kDatabases, closed_databases(databases, local.board.now().is_primary));
  co_return QueryResult<void>();
}

}  // namespace matriarch::postgres
