#include "operations/steps/upgrade/stale_repair.hpp"

#include <set>

#include "checks/words.hpp"
#include "operations/steps/sandbox.hpp"
#include "operations/steps/upgrade/pg_upgrade.hpp"
#include "operations/steps/upgrade/stale_objects.hpp"

namespace matriarch::operations {
namespace {

using StaleObjects = std::vector<StaleObject>;

constexpr const char *kCheckViolation = "23514", *kInsufficientPrivilege = "42501";

// Moves the rows that no longer fit their partition. {rows} limits the rows that are read.
constexpr std::string_view kMoveRows = R"(
SELECT format('WITH moved AS (DELETE FROM ONLY %s WHERE (%s) IS FALSE AND {rows} RETURNING %s) '
    'INSERT INTO %s (%3$s) OVERRIDING SYSTEM VALUE TABLE moved',
  relid, pg_get_partition_constraintdef(relid), (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
    WHERE attrelid = relid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''), pg_partition_root(relid))
FROM pg_partition_tree({table}) JOIN pg_class c ON c.oid = relid
WHERE relkind = 'r' AND pg_get_partition_constraintdef(relid) IS NOT NULL)";

// An UPDATE recomputes a generated column only if it sets one of the column's inputs, or if the table has such a
// trigger (ExecInitGenerated in nodeModifyTable.c). An input cannot always be set. The trigger does not fire in our
// session.
constexpr std::string_view kWithTrigger = R"(
CREATE TRIGGER matriarch_upgrade BEFORE UPDATE ON {0} FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
{1}; DROP TRIGGER matriarch_upgrade ON {0})";

// The tables that the repair of {0} writes to, as a condition for pg_class.
constexpr std::string_view kWrittenTables =
    "oid = {0}::regclass OR {1} AND oid IN (SELECT relid FROM pg_partition_tree(pg_partition_root({0})))";

// The repair runs with session_replication_role = replica, so no foreign key follows a changed value.
constexpr std::string_view kObstaclesToWriting = R"(
WITH written AS (SELECT oid FROM pg_class WHERE {tables})
SELECT format('the trigger %I would fire', tgname) FROM pg_trigger WHERE tgrelid IN (TABLE written) AND tgenabled IN ('A', 'R')
UNION SELECT format('the rule %I would apply', rulename) FROM pg_rewrite WHERE ev_class IN (TABLE written) AND ev_enabled IN ('A', 'R')
UNION SELECT format('the foreign key %I uses it', conname) FROM pg_constraint, pg_attrdef d
WHERE d.oid = {column} AND contype = 'f' AND (conrelid = adrelid AND adnum = ANY (conkey) OR confrelid = adrelid AND adnum = ANY (confkey)))";

// An interrupted concurrent rebuild leaves a duplicate of the index under such a name.
constexpr const char* kLeftovers = R"(
SELECT indexrelid::regclass FROM pg_index own JOIN pg_class c ON c.oid = indexrelid
WHERE NOT indisvalid AND relname ~ '_cc(new|old)[0-9]*$' AND EXISTS (
  SELECT FROM pg_index twin JOIN pg_class its ON its.oid = twin.indexrelid
  WHERE twin.indrelid = own.indrelid AND its.relname !~ '_cc(new|old)[0-9]*$' AND twin.indisunique = own.indisunique
    AND substring(pg_get_indexdef(twin.indexrelid) FROM ' USING .*') = substring(pg_get_indexdef(own.indexrelid) FROM ' USING .*')))";

// Otherwise PostgreSQL would keep warning about indexes that have been rebuilt.
constexpr std::string_view kRefreshVersions = R"(
SELECT CASE collprovider WHEN 'd' THEN format('ALTER DATABASE %I REFRESH COLLATION VERSION', current_database())
  ELSE format('ALTER COLLATION %s.%I REFRESH VERSION', collnamespace::regnamespace, collname) END
FROM pg_collation WHERE collname IN (SELECT json_array_elements_text({}))
  AND collencoding IN (-1, pg_char_to_encoding(getdatabaseencoding()))
  AND CASE collprovider WHEN 'd' THEN current_setting('server_version_num')::int >= 150000 ELSE collversion IS NOT NULL END)";

constexpr const char* kOwnDatabase = "FROM pg_database WHERE datname = current_database()";

std::string title_of(const StaleObject& object) {
  switch (object.kind) {
    case StaleKind::kIndex:
      return "index " + object.name;
    case StaleKind::kGeneratedColumn:
      return fmt::format("generated column {}.{}", object.table, object.name);
    case StaleKind::kPartitionKey:
      return "the partition key of " + object.table;
    case StaleKind::kCheck:
      return fmt::format("constraint {} of {}", object.name, object.table);
  }
  std::unreachable();
}

// A standby may still be taking its base backup, so no commit waits for one. The planner must not rely on the
// constraints that we test.
Login login_for_repairs(const Node& node, const std::string& database) {
  Login login = node.login(database);
  login["options"] +=
      " -c synchronous_commit=local -c session_replication_role=replica -c constraint_exclusion=off -c "
      "row_security=off";
  return login;
}

std::string written_tables(const StaleObject& object) {
  return fmt::format(kWrittenTables, sql_literal(object.table), object.kind == StaleKind::kPartitionKey);
}

// The statements that bring the rows matching `rows` up to date, or fail for a row that violates a constraint.
Words statements_for_rows(Session& session, const StaleObject& object, const std::string& rows) {
  if (object.kind == StaleKind::kPartitionKey)
    return session.ask_column(
        fmt::format(kMoveRows, fmt::arg("rows", rows), fmt::arg("table", sql_literal(object.table))));
  if (object.kind == StaleKind::kGeneratedColumn)
    return {fmt::format("UPDATE ONLY {0} SET {1} = DEFAULT WHERE record_image_ne(ROW({1}), ROW({2})) AND {3}",
                        object.table, object.name, object.expression, rows)};
  return {"DO " + sql_literal(fmt::format("BEGIN PERFORM FROM ONLY {} WHERE ({}) IS FALSE AND {} LIMIT 1; "
                                          "IF FOUND THEN RAISE check_violation USING MESSAGE = 'a row violates it'; "
                                          "END IF; END",
                                          object.table, object.expression, rows))};
}

// The expressions may call functions of the table's owner, so they run as that role. Ends the transaction with
// `ending`.
void run_as_owner(Session& session, const StaleObject& object, const Words& statements, const char* ending) {
  try {
    session.ask("BEGIN");
    // A superuser is not subject to row security, but the owner is if it is forced. No other session sees this change.
    const Words forced = session.ask_column(
        fmt::format("UPDATE pg_class SET relforcerowsecurity = false WHERE relforcerowsecurity AND ({}) RETURNING oid",
                    written_tables(object)));
    Sandbox sandbox(session, object.owner);
    for (const std::string& statement : statements) sandbox.run(statement);
    sandbox.close();
    for (const std::string& table : forced)
      session.ask("UPDATE pg_class SET relforcerowsecurity = true WHERE oid = " + table);
    session.ask(ending);
  } catch (const QueryFailed& failure) {
    if (!failure.sqlstate.empty()) session.ask("ROLLBACK");
    throw;
  }
}

// ---- the plan ----

// Only the first 100, because they go into the record.
std::string first_names(const Words& names) {
  constexpr std::ptrdiff_t kMostNames = 100;
  if (std::ssize(names) <= kMostNames) return joined(names, ", ");
  return fmt::format("{} and {} more", fmt::join(names.begin(), names.begin() + kMostNames, ", "),
                     std::ssize(names) - kMostNames);
}

// Evaluates the expressions on some rows, and plans the statements of the repair. Throws what the repair would.
void rehearse(Session& session, const StaleObject& object) {
  const bool writes = object.kind == StaleKind::kGeneratedColumn || object.kind == StaleKind::kPartitionKey;
  if (writes)
    refuse_for(session.ask_column(
        fmt::format(kObstaclesToWriting, fmt::arg("tables", written_tables(object)),
                    fmt::arg("column", object.kind == StaleKind::kGeneratedColumn ? object.oid : "0"))));
  Words statements = object.kind == StaleKind::kIndex ? Words() : statements_for_rows(session, object, "false");
  if (!object.expression.empty()) {
    // An index's expressions may fail for rows that its predicate excludes.
    const std::string predicate =
        object.kind != StaleKind::kIndex
            ? "true"
            : session.ask_one(
                  "SELECT coalesce(pg_get_expr(indpred, indrelid), 'true') FROM pg_index WHERE indexrelid = " +
                  object.oid);
    statements.push_back(fmt::format("SELECT {} FROM {}{} WHERE {} LIMIT 100", object.expression,
                                     object.kind == StaleKind::kPartitionKey ? "" : "ONLY ", object.table, predicate));
  }
  try {
    if (!statements.empty()) run_as_owner(session, object, statements, "ROLLBACK");
  } catch (const QueryFailed& failure) {
    // REINDEX needs no privilege to read the table.
    if (object.kind != StaleKind::kIndex || failure.sqlstate != kInsufficientPrivilege) throw;
  }
}

void describe_repairs(const std::string& database, const StaleObjects& objects, Words& lines) {
  constexpr std::array kTreatments{
      "These indexes in database {} will be rebuilt, and not used until then: {}",
      "These generated columns in database {} will be recomputed: {}",
      "In these tables in database {}, rows that no longer belong in their partition will be moved: {}",
      "These CHECK constraints in database {} will be revalidated: {}"};
  std::map<std::pair<std::string, StaleKind>, Words> names;
  for (const StaleObject& object : objects) {
    const bool is_relation = object.kind == StaleKind::kIndex || object.kind == StaleKind::kPartitionKey;
    names[{object.cause, object.kind}].push_back(is_relation ? object.name : object.table + "." + object.name);
  }
  for (const auto& [why, its] : names)
    lines.push_back(
        why.first + ". " +
        fmt::format(fmt::runtime(kTreatments.at(static_cast<std::size_t>(why.second))), database, first_names(its)));
}

// As in "rebuilds 40 MB of indexes and scans 1 GB of tables". Empty if there is nothing to do.
std::string cost_of(const StaleObjects& objects, bool blocks_clients) {
  std::uint64_t indexes = 0, index_bytes = 0, scans = 0, table_bytes = 0;
  for (const StaleObject& object : objects) {
    if (object.blocks_clients != blocks_clients) continue;
    const bool is_index = object.kind == StaleKind::kIndex;
    ++(is_index ? indexes : scans);
    (is_index ? index_bytes : table_bytes) += object.bytes;
  }
  Words parts;
  if (indexes > 0) parts.push_back(fmt::format("rebuilds {} of indexes", checks::bytes_text(index_bytes)));
  if (scans > 0) parts.push_back(fmt::format("scans {} of tables", checks::bytes_text(table_bytes)));
  return joined(parts, " and ");
}

void describe_cost(const std::string& database, const StaleObjects& objects, Words& lines) {
  if (const std::string cost = cost_of(objects, true); !cost.empty())
    lines.push_back(fmt::format(
        "database {} will have a longer downtime: it accepts only superusers while the upgrade {}.", database, cost));
  if (const std::string cost = cost_of(objects, false); !cost.empty())
    lines.push_back(fmt::format(
        "queries in database {} may be slow at first: after clients are admitted, the upgrade {}.", database, cost));
}

// ---- the repair ----

class DatabaseRepair {
 public:
  DatabaseRepair(const Upgrade& upgrade, const UpgradeOrder& order, const std::string& database, Aftercare& found)
      : upgrade_(upgrade),
        order_(order),
        database_(database),
        found_(found),
        session_(login_for_repairs(upgrade.node, database)),
        objects_(survey()) {}

  // Returns why the database stays blocked. Unique indexes come first: an UPDATE of a published table needs its key.
  Words open() {
    const auto limit = order_.connection_limits.find(database_);
    if (limit == order_.connection_limits.end() ||
        session_.ask_one(fmt::format("SELECT datconnlimit {}", kOwnDatabase)) != "0")
      return {};
    const std::size_t failures_before = found_.failures.size();
    rebuild_indexes(true);
    found_.failures.resize(failures_before);  // finish() tries those again, and reports them
    Words reasons;
    for (const StaleKind kind : {StaleKind::kGeneratedColumn, StaleKind::kPartitionKey, StaleKind::kCheck})
      reasons.append_range(repair_rows(kind, true));
    const std::string opening = session_.ask_one(
        fmt::format("SELECT format('ALTER DATABASE %I CONNECTION LIMIT {}', datname) {}", limit->second, kOwnDatabase));
    if (reasons.empty())
      session_.ask(opening);
    else
      reasons.push_back(
          fmt::format("Database {} still accepts only superusers. Fix these errors and repeat the command, or, if you "
                      "accept wrong query results, run: {}",
                      database_, opening));
    return reasons;
  }

  void finish() {
    const std::size_t failures_before = found_.failures.size();
    for (const bool blocks_clients : {true, false}) rebuild_indexes(blocks_clients);
    for (const std::string& index : session_.ask_column(kLeftovers)) {
      if (std::ranges::contains(survey(), index, &StaleObject::name)) run_for_index("DROP INDEX CONCURRENTLY", index);
    }
    if (found_.failures.size() == failures_before) {
      const std::string names = sql_literal(json::serialize(json::value_from(order_.stale_indexes.at(database_))));
      for (const std::string& statement : session_.ask_column(fmt::format(kRefreshVersions, names)))
        session_.ask(statement);
    }
    found_.failures.append_range(repair_rows(StaleKind::kCheck, false));
  }

 private:
  StaleObjects survey() {
    return stale_objects(session_, upgrade_, order_.stale_indexes.at(database_), order_.changed_extensions);
  }

  void run_for_index(const char* command, const std::string& index) {
    const std::string statement = fmt::format("{} {}", command, index);
    tell_progress(statement);
    if (const std::string failure = failure_of([&] { session_.ask(statement, kLongestStep); }); !failure.empty())
      found_.failures.push_back(fmt::format(
          "index {} in database {} is still invalid. Fix this error, then REINDEX it: {}", index, database_, failure));
  }

  // An index that is not ready for writes was left by a failed CREATE INDEX CONCURRENTLY, and is skipped.
  void rebuild_indexes(bool blocks_clients) {
    const std::set wanted(
        std::from_range,
        without(session_.ask_column("SELECT indexrelid::regclass FROM pg_index WHERE indisready AND NOT indisvalid"),
                session_.ask_column(kLeftovers)));
    for (const StaleObject& object : objects_) {
      if (object.kind == StaleKind::kIndex && object.blocks_clients == blocks_clients && wanted.contains(object.name))
        run_for_index(blocks_clients ? "REINDEX INDEX" : "REINDEX INDEX CONCURRENTLY", object.name);
    }
  }

  // Returns the failures.
  Words repair_rows(StaleKind kind, bool blocks_clients) {
    Words failures;
    for (const StaleObject& object : objects_) {
      if (object.kind != kind || object.blocks_clients != blocks_clients) continue;
      const std::string title = fmt::format("{} in database {}", title_of(object), database_);
      tell_progress("checking " + title);
      try {
        Words statements = statements_for_rows(session_, object, "true");
        if (kind == StaleKind::kGeneratedColumn)
          statements.front() = fmt::format(kWithTrigger, object.table, statements.front());
        run_as_owner(session_, object, statements, "COMMIT");
      } catch (const QueryFailed& failure) {
        if (failure.sqlstate.empty()) throw;
        if (kind == StaleKind::kCheck && failure.sqlstate == kCheckViolation)
          invalidate_check(object, title);
        else
          failures.push_back(fmt::format("could not re-evaluate {}: {}", title, failure.what()));
      }
    }
    return failures;
  }

  // The planner then no longer relies on the constraint, and a dump can be restored. The second UPDATE makes other
  // sessions notice the change.
  void invalidate_check(const StaleObject& object, const std::string& title) {
    session_.ask(
        fmt::format("UPDATE pg_constraint SET convalidated = false WHERE oid = {}; "
                    "UPDATE pg_class SET relchecks = relchecks WHERE oid = {}::regclass",
                    object.oid, sql_literal(object.table)));
    found_.failures.push_back(
        fmt::format("rows now violate {}, so it is marked NOT VALID. Fix them, and run VALIDATE CONSTRAINT", title));
  }

  const Upgrade& upgrade_;
  const UpgradeOrder& order_;
  const std::string& database_;
  Aftercare& found_;
  Session session_;
  StaleObjects objects_;
};

Aftercare repair(const Node& node, const UpgradeOrder& order, bool finishes) {
  const Upgrade upgrade(node, order);
  const Words databases = node.databases();
  Aftercare found;
  Words closed;
  for (const auto& [database, collations] : order.stale_indexes) {
    if (!has(databases, database) || (!finishes && !order.connection_limits.contains(database))) continue;
    DatabaseRepair its(upgrade, order, database, found);
    closed.append_range(its.open());
    if (finishes) its.finish();
  }
  if (finishes) refuse_for(closed);
  return found;
}

}  // namespace

void plan_repairs(const Upgrade& upgrade, const UpgradeOrder& order, const PrivateServer& trial,
                  UpgradeCheckResult& findings) {
  Session new_server(trial.login());
  for (const std::string& database : upgrade.node.databases()) {
    Session session(login_for_repairs(upgrade.node, database));
    const Words collations = changed_collations(session, new_server);
    findings.changed_extensions.append_range(
        without(changed_extensions(session, new_server), findings.changed_extensions));
    const StaleObjects objects = stale_objects(session, upgrade, collations, findings.changed_extensions);
    if (!objects.empty() || has(collations, "default")) findings.stale_indexes[database] = collations;
    describe_repairs(database, objects, findings.losses);
    describe_cost(database, objects, findings.losses);
    for (const StaleObject& object : objects) {
      if (const std::string why = failure_of([&] { rehearse(session, object); }); !why.empty())
        findings.obstacles.push_back(
            fmt::format("{} in database {} could not be rebuilt as the table's owner: {}. If a function needs a "
                        "search_path, set one with ALTER FUNCTION ... SET",
                        title_of(object), database, why));
    }
    const Words columns = stale_text_search_columns(session, upgrade);
    if (columns.empty()) continue;
    const std::string stale = fmt::format(
        "PostgreSQL {} computes text search values differently, so searches can miss rows until you recompute these "
        "columns in database {}: {}",
        upgrade.to, database, first_names(columns));
    if (order.accepts_stale_text_search)
      findings.afterwards.push_back(stale);
    else
      findings.obstacles.push_back(stale +
                                   ". Make them generated columns, or add --risk-stale-text-search and run UPDATE or "
                                   "REFRESH MATERIALIZED VIEW right after the upgrade");
  }
}

Texts mark_stale_objects(const Upgrade& upgrade, const UpgradeOrder& order, const Texts& settings) {
  Texts limits;
  if (order.stale_indexes.empty()) return limits;
  const PrivateServer server = new_server_on(upgrade, upgrade.new_data());
  while_it_runs(server, settings, "could not mark the indexes that must be rebuilt", [&] {
    const Words databases = ask_column(quiet_login(server, "template1"), "SELECT datname FROM pg_database");
    for (const auto& [database, collations] : order.stale_indexes) {
      if (!has(databases, database)) continue;
      Session session(quiet_login(server, database));
      const StaleObjects objects = stale_objects(session, upgrade, collations, order.changed_extensions);
      for (const StaleObject& object : objects) {
        if (object.kind == StaleKind::kIndex)
          session.ask("UPDATE pg_index SET indisvalid = false WHERE indexrelid = " + object.oid);
      }
      if (std::ranges::none_of(objects, &StaleObject::blocks_clients)) continue;
      limits[database] = session.ask_one(fmt::format("SELECT datconnlimit {}", kOwnDatabase));
      session.ask("UPDATE pg_database SET datconnlimit = 0 WHERE datname = current_database()");
    }
  });
  return limits;
}

Aftercare repair_closed_databases(const Node& node, const UpgradeOrder& order) {
  return repair(node, order, false);
}

Aftercare repair_the_rest(const Node& node, const UpgradeOrder& order) {
  return repair(node, order, true);
}

}  // namespace matriarch::operations
