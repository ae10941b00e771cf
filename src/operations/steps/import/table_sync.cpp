#include "operations/steps/import/table_sync.hpp"

#include <set>

#include "checks/words.hpp"
#include "operations/steps/import/replication.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr std::int64_t kMostFailures = 3;
// Longer than the minute for which a WAL sender keeps its slot after the subscriber's host has failed.
constexpr std::chrono::minutes kLongestIdle{2};

// Before version 15 there is no such view, and the counter has another name from 19 on.
constexpr std::string_view kFailedCopies = R"(
SELECT coalesce(sum(value::bigint), 0) FROM pg_stat_subscription_stats s, jsonb_each_text(to_jsonb(s))
WHERE subname LIKE 'matriarch\_import\_%' AND key IN ('sync_error_count', 'sync_table_error_count'))";

// A worker that fails immediately is restarted over and over. Only a superuser can always see when a worker started.
constexpr const char* kLastingCopies = R"(
SELECT (subid, relid), pid FROM pg_stat_subscription JOIN pg_stat_activity USING (pid) WHERE relid > 0
  AND subname LIKE 'matriarch\_import\_%' AND (backend_start > now() - interval '3 s') IS NOT TRUE)";

// Tables whose rows are copied, but which still have to catch up, each with its synchronization slot (tablesync.c).
constexpr std::string_view kCatchingUp = R"(
SELECT srrelid::regclass, format('pg_%s_sync_%s_%s', srsubid, srrelid, system_identifier)
FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid, pg_control_system()
WHERE srsubstate = 'f' AND subname = {})";

// A table in state 's' has its rows, and gets its changes from the subscription's apply worker.
constexpr std::string_view kTablesInSync = R"(
SELECT srrelid::regclass, pg_table_size(srrelid) FROM pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid
WHERE srsubstate NOT IN ('r', 's') AND subname = {})";

// Tables that first_copy has copied, and that are referenced by a table that the subscription copies in a later
// snapshot.
constexpr const char* kAheadOfReferrers = R"(
SELECT name, file FROM matriarch_import.copied WHERE to_regclass(name) IN (
  SELECT confrelid FROM pg_constraint JOIN pg_subscription_rel ON srrelid = conrelid
  WHERE contype = 'f' AND conrelid::regclass::text NOT IN (SELECT name FROM matriarch_import.copied)))";

constexpr std::string_view kIsReferredTo = R"(
SELECT FROM pg_constraint WHERE contype = 'f' AND confrelid = {}::regclass AND conrelid <> confrelid)";

constexpr const char* kNoteTablesInSync = R"(
INSERT INTO matriarch_import.to_copy_anew
SELECT srrelid::regclass FROM pg_subscription_rel WHERE srsubstate NOT IN ('r', 's') ON CONFLICT DO NOTHING)";

// TRUNCATE is refused for a table that a foreign key refers to. DELETE would cascade, unless we are a superuser.
constexpr std::string_view kEmptyNotedTables = R"(
DO $$ DECLARE one regclass; BEGIN
  FOR one IN SELECT name FROM matriarch_import.to_copy_anew LOOP
    BEGIN EXECUTE format('TRUNCATE ONLY %s', one);
    EXCEPTION WHEN feature_not_supported THEN
      IF current_setting('session_replication_role') <> 'replica' THEN
        RAISE '% must be copied again. Drop the foreign keys that reference it, on both sides, until the cutover', one;
      END IF;
      EXECUTE format('DELETE FROM ONLY %s', one);
    END;
  END LOOP;
END $$)";

std::int64_t failed_copies(Session& subscriber) {
  return subscriber.connection().server_version() < 150000 ? 0
                                                           : std::stoll(subscriber.ask_one(std::string(kFailedCopies)));
}

struct CopyProgress {
  std::uint64_t tables = 0, tables_left = 0, bytes = 0, bytes_done = 0;
  Words names_left;
};

// `sizes` holds every table that has been seen in synchronization so far.
void add_progress(Database& database, std::map<std::string, std::uint64_t>& sizes, CopyProgress& progress) {
  std::map<std::string, std::uint64_t> copied;
  for (const Words& table : database.closed().ask(fmt::format(kTablesInSync, sql_literal(database.slot)))) {
    copied[table[0]] = std::stoull(table[1]);
    progress.names_left.push_back(database.name + "." + table[0]);
    if (sizes.contains(table[0])) continue;
    sizes[table[0]] = std::stoull(database.open().ask_one(
        fmt::format("SELECT coalesce(pg_table_size(to_regclass({})), 0)", sql_literal(table[0]))));
  }
  progress.tables_left += copied.size();
  for (const auto& [name, size] : sizes) {
    progress.tables += 1;
    progress.bytes += size;
    progress.bytes_done += copied.contains(name) ? std::min(size, copied[name]) : size;
  }
}

void note_to_copy_anew(Database& database, const std::string& table) {
  database.closed().ask(fmt::format("{}INSERT INTO matriarch_import.to_copy_anew VALUES ({}) ON CONFLICT DO NOTHING",
                                    database.claim(), sql_literal(table)));
}

// PostgreSQL drops a table's slot on the publisher before the subscriber has recorded that the table has caught up.
// After a crash or failover in between, the subscriber asks for that slot forever. The state is read twice, because a
// healthy copy also passes through it.
void note_stuck_tables(Database& database) {
  const std::string catching_up = fmt::format(kCatchingUp, sql_literal(database.slot));
  std::vector<Words> tables = database.closed().ask(catching_up);
  if (tables.empty()) return;
  const Words slots = database.open().ask_column("SELECT slot_name FROM pg_replication_slots");
  std::erase_if(tables, [&](const Words& table) { return has(slots, table[1]); });
  if (tables.empty()) return;
  for (auto wait = waiting(2s, 100ms); wait.again();) {
    const Words still = database.closed().ask_column(catching_up);
    std::erase_if(tables, [&](const Words& table) { return !has(still, table[0]); });
    if (tables.empty()) return;
  }
  for (const Words& table : tables) note_to_copy_anew(database, table[0]);
}

// A TRUNCATE between the two snapshots would be applied to the referenced table alone, which PostgreSQL would reject
// forever.
void note_truncated_tables(Database& database) {
  for (const Words& table : database.closed().ask(kAheadOfReferrers)) {
    const std::string name = sql_literal(table[0]);
    if (database.open().ask_one(fmt::format("SELECT pg_relation_filenode(to_regclass({})) <> {}", name, table[1])) !=
        "t")
      continue;
    note_to_copy_anew(database, table[0]);
    database.closed().ask(database.claim() + "DELETE FROM matriarch_import.copied WHERE name = " + name);
  }
}

// The tables are removed from the subscription, emptied, and added again. The list of them survives a failover in
// between.
void copy_noted_tables_anew(Database& database) {
  const Words names = unfinished_tables(database);
  if (names.empty()) return;
  tell_progress(fmt::format("{}: copying {} again", database.name, some_of(names)));
  set_subscribed(database, names, false);
  database.closed().ask(database.claim() + std::string(kEmptyNotedTables), kLongestStep);
  set_subscribed(database, names, true);
  database.closed().ask(database.claim() + "DELETE FROM matriarch_import.to_copy_anew");
}

}  // namespace

std::string note_tables_to_copy_anew(Sides& sides) {
  Words unknown = sides.order.copy_anew;
  std::vector<std::pair<Database*, std::string>> found;
  for (Database& database : sides.databases) {
    if (unknown.empty()) break;
    for (const std::string& table :
         database.closed().ask_column(std::string(kWithImportedTables) + "SELECT name FROM imported")) {
      if (std::erase(unknown, database.name + "." + table) > 0) found.emplace_back(&database, table);
    }
  }
  if (!unknown.empty())
    return "--copy-anew requires DATABASE.SCHEMA.TABLE, as the comparison prints it. No such table: " +
           joined(unknown, ", ");
  for (const auto& [database, table] : found) {
    if (!sides.is_superuser(other(sides.order.open)) &&
        !database->closed().ask(fmt::format(kIsReferredTo, sql_literal(table))).empty())
      return fmt::format(
          "Only a superuser can empty {}, because foreign keys reference it. Drop them on both sides, and add them "
          "again after the cutover",
          table);
  }
  for (const auto& [database, table] : found) note_to_copy_anew(*database, table);
  return {};
}

void note_unfinished_tables(Database& database) {
  database.closed().ask(database.claim() + kNoteTablesInSync);
}

Words unfinished_tables(Database& database) {
  return database.closed().ask_column("SELECT name FROM matriarch_import.to_copy_anew ORDER BY 1");
}

void await_table_sync(Sides& sides, Copy which) {
  sides.lend_password();
  Session& subscriber = sides.databases.front().closed();
  std::map<std::string, std::map<std::string, std::uint64_t>> sizes;
  const char* closed = title_of(other(sides.order.open));
  std::int64_t failures_before = 0;
  std::uint64_t left_before = 0;
  // by table: PostgreSQL does not count a terminated worker as an error
  std::map<std::string, std::set<std::string>> workers;
  system::Wait idle(kLongestIdle, 0ms);
  for (auto wait = waiting(system::kNoLimit, 500ms); wait.again();) {
    CopyProgress progress;
    for (Database& database : sides.databases) {
      database.require_slot();
      note_stuck_tables(database);
      if (which == Copy::kFirst) note_truncated_tables(database);
      copy_noted_tables_anew(database);
      add_progress(database, sizes[database.name], progress);
    }
    if (progress.tables_left == 0) return;
    const bool has_advanced = progress.tables_left != std::exchange(left_before, progress.tables_left);
    // PostgreSQL retries a table automatically, and often succeeds.
    if (has_advanced) failures_before = failed_copies(subscriber);
    const std::vector<Words> copies = subscriber.ask(kLastingCopies);
    bool fails = failed_copies(subscriber) >= failures_before + kMostFailures;
    for (const Words& copy : copies) {
      workers[copy[0]].insert(copy[1]);
      fails = fails || std::ssize(workers[copy[0]]) > kMostFailures;
    }
    if (fails)
      throw Failure(fmt::format(
          "the copy of a table keeps failing. See PostgreSQL's log on {} for the cause. Remaining tables: {}", closed,
          some_of(progress.names_left)));
    if (has_advanced || !copies.empty()) idle.renew();
    if (idle.is_over())
      throw Failure(fmt::format("no table has been copied for {} minutes. See PostgreSQL's log on {} for the cause",
                                kLongestIdle.count(), closed));
    wait.tell(fmt::format("{} % of {}; {} of {} tables remaining", 100 * progress.bytes_done / (progress.bytes + 1),
                          checks::bytes_text(progress.bytes), progress.tables_left, progress.tables));
  }
}

}  // namespace matriarch::operations::importing
