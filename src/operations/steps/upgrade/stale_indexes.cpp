#include "operations/steps/upgrade/stale_indexes.hpp"

#include "operations/steps/upgrade/pg_upgrade.hpp"

namespace matriarch::operations {
namespace {

// The site's indexes that have files. `code` is their expressions and predicate, with the functions that these call.
constexpr std::string_view kIndexesWhere = R"(
SELECT indexrelid::regclass::text, indexrelid FROM pg_index JOIN pg_class ON oid = indexrelid,
  LATERAL (SELECT ARRAY(SELECT opcname::text FROM pg_opclass WHERE oid = ANY (indclass)),
    concat_ws(' ', pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid),
      (SELECT string_agg(pg_get_functiondef(refobjid), ' ') FROM pg_depend
       WHERE classid = 'pg_class'::regclass AND objid = indexrelid AND refclassid = 'pg_proc'::regclass))) of_index (classes, code),
  (SELECT coalesce(to_jsonb(d)->>'datlocprovider', 'c'), pg_encoding_max_length(encoding) > 1
   FROM pg_database d WHERE datname = current_database()) of_database (provider, is_multibyte)
WHERE relkind = 'i' AND indrelid >= 16384 AND ({}) ORDER BY 1)";

struct IndexChange {
  std::vector<int> versions;  // that bring it
  const char *what, *condition;
};

// The notes of 15 to 17 advise no REINDEX. What pg_upgrade refuses, as btree_gist on inet in 19, is not repeated here.
std::vector<IndexChange> index_changes() {
  return {
      {{14}, "parses text search queries differently", R"(code ~* '\m(websearch_)?to_tsquery\M')"},
      {{18, 19},
       "folds letters for text search and pg_trgm by the database's locale provider",
       R"(provider <> 'c' AND (classes && '{tsvector_ops, gin_trgm_ops, gist_trgm_ops}' OR code ~* 'to_ts(vector|query)\M'))"},
      {{18},
       "folds the letters of ltree differently, from 18.2 on",
       "(provider <> 'c' OR is_multibyte) AND classes::text ~ 'ltree'"},
      {{14, 15, 16, 17, 18, 19},
       "knows a newer Unicode, which matters for newly assigned characters",
       R"(code ~* '\m(normalized?|is_normalized|unicode_assigned)\M' OR code ~* '\m(lower|upper|initcap|casefold|regexp_\w+)\M|~'
          AND (provider = 'b' OR indcollation::oid[] && ARRAY(SELECT oid FROM pg_collation WHERE collprovider = 'b')))"},
      {{19},
       "has new stemmers for English, Dutch, French, German and others",
       R"('tsvector_ops' = ANY (classes) OR code ~* 'to_ts(vector|query)\M')"},
      {{19},
       "treats letters beyond ASCII differently in fuzzystrmatch",
       R"(code ~* '\m(d?metaphone(_alt)?|(text_)?soundex|difference) *\(')"},
      {{19},
       "no longer deduplicates oidvector, and bpchar without a length",
       "'oidvector_ops' = ANY (classes) OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = indexrelid AND atttypid = "
       "'bpchar'::regtype AND atttypmod < 0)"}};
}

std::vector<IndexChange> changes_crossed(const Upgrade& upgrade) {
  std::vector<IndexChange> changes = index_changes();
  std::erase_if(changes, [&](const IndexChange& change) {
    return std::ranges::none_of(change.versions, [&](int version) {
      return std::stoi(upgrade.from) < version && version <= std::stoi(upgrade.to);
    });
  });
  return changes;
}

std::string is_among_collations(const Words& names) {
  return fmt::format("collname IN (SELECT json_array_elements_text({}))",
                     sql_literal(json::serialize(json::value_from(names))));
}

std::string uses_one_of(const Words& collations) {
  return fmt::format("indcollation::oid[] && ARRAY(SELECT oid FROM pg_collation WHERE {})",
                     is_among_collations(collations));
}

// The name and OID of each stale index that meets the further condition.
std::vector<Words> stale_indexes_where(Session& session, const Upgrade& upgrade, const Words& collations,
                                       const std::string& further) {
  std::string is_stale = uses_one_of(collations);
  for (const IndexChange& change : changes_crossed(upgrade)) is_stale += fmt::format(" OR ({})", change.condition);
  return session.ask(fmt::format(kIndexesWhere, fmt::format("{} AND ({})", further, is_stale)));
}

// The names of the indexes that meet the condition; only the first 100, for they go into the record. Empty: none.
std::string names_of_indexes(const Login& login, const std::string& condition) {
  constexpr std::size_t kMostNames = 100;
  Words names = ask_column(login, fmt::format(kIndexesWhere, condition));
  const std::size_t count = names.size();
  names.resize(std::min(count, kMostNames));
  return fmt::format("{}{}", fmt::join(names, ", "),
                     count > kMostNames ? fmt::format(" and {} more", count - kMostNames) : "");
}

// The name and version of each collation that an index uses. The database's own is called "default".
Texts collations_of_indexes(const Login& login) {
  std::string sql =
      "SELECT collname, pg_collation_actual_version(oid) FROM pg_collation WHERE collprovider <> 'd' AND oid IN "
      "(SELECT unnest(indcollation::oid[]) FROM pg_index)";
  if (std::stoi(ask_one(login, "SHOW server_version_num")) >= 150000)
    sql +=
        " UNION SELECT 'default', pg_database_collation_actual_version(oid) FROM pg_database WHERE datname = "
        "current_database()";
  Texts versions;
  for (const Words& row : ask(login, sql)) versions[row[0]] = row[1];
  return versions;
}

constexpr const char* kUntilRebuilt = "are not read until the upgrade has rebuilt them";

// PostgreSQL would go on warning of indexes that are sound by now.
void refresh_versions(Session& session, const Words& collations) {
  for (const std::string& statement : session.ask_column(fmt::format(R"(
SELECT CASE collprovider WHEN 'd' THEN format('ALTER DATABASE %I REFRESH COLLATION VERSION', current_database())
  ELSE format('ALTER COLLATION %s.%I REFRESH VERSION', collnamespace::regnamespace, collname) END
FROM pg_collation WHERE {} AND collencoding IN (-1, pg_char_to_encoding(getdatabaseencoding())))",
                                                                     is_among_collations(collations))))
    session.ask(statement);
}

// A concurrent rebuild that was cut short leaves a twin of the index under such a name.
constexpr const char* kIsLeftover = R"((relname ~ '_cc(new|old)[0-9]*$' AND EXISTS (
SELECT FROM pg_index twin JOIN pg_class its ON its.oid = twin.indexrelid
WHERE twin.indrelid = pg_index.indrelid AND its.relname !~ '_cc(new|old)[0-9]*$' AND twin.indisunique = pg_index.indisunique
  AND substring(pg_get_indexdef(twin.indexrelid) FROM ' USING .*') = substring(pg_get_indexdef(pg_index.indexrelid) FROM ' USING .*'))))";

// What is invalid tells what is left to do, also to another leader.
Aftercare rebuild(const Node& node, const UpgradeOrder& order, bool only_constraints) {
  const Upgrade upgrade(node, order);
  const std::string is_constraint = "(indisunique OR indisexclusion)", is_leftover = kIsLeftover;
  Aftercare found;
  for (const auto& [database, collations] : order.stale_indexes) {
    if (!has(node.databases(), database)) continue;
    Session session(node.login(database));
    session.ask("SET synchronous_commit = local");  // a standby may still be copied
    const std::size_t failures_before = found.failures.size();
    const auto for_each = [&, &database = database, &collations = collations](const std::string& which,
                                                                              const char* statement) {
      for (const Words& index : stale_indexes_where(session, upgrade, collations, "NOT indisvalid AND " + which)) {
        tell_progress(fmt::format("{} {}", statement, index[0]));
        const std::string failure =
            failure_of([&] { session.ask(fmt::format("{} {}", statement, index[0]), kLongestStep); });
        if (!failure.empty()) found.failures.push_back(fmt::format("{} in {}: {}", index[0], database, failure));
      }
    };
    for_each(fmt::format("indisready AND {} AND NOT {}", is_constraint, is_leftover), "REINDEX INDEX");
    if (only_constraints) continue;
    for_each(fmt::format("indisready AND NOT {} AND NOT {}", is_constraint, is_leftover), "REINDEX INDEX CONCURRENTLY");
    for_each(is_leftover, "DROP INDEX CONCURRENTLY");
    if (found.failures.size() == failures_before) refresh_versions(session, collations);
  }
  return found;
}

}  // namespace

void find_indexes_read_differently(const Upgrade& upgrade, UpgradeCheckResult& findings) {
  for (const std::string& database : upgrade.node.databases()) {
    for (const IndexChange& change : changes_crossed(upgrade)) {
      const std::string names = names_of_indexes(upgrade.node.login(database), change.condition);
      if (names.empty()) continue;
      findings.stale_indexes.try_emplace(database);
      findings.losses.push_back(fmt::format("PostgreSQL {} {}. These indexes of the database {} {}: {}", upgrade.to,
                                            change.what, database, kUntilRebuilt, names));
      if (mentions(change.condition, "tsvector_ops"))
        findings.afterwards.push_back(
            fmt::format("PostgreSQL {} {}: recompute the tsvector columns that the database {} stores", upgrade.to,
                        change.what, database));
    }
  }
}

void find_changed_collations(const Upgrade& upgrade, const PrivateServer& trial, UpgradeCheckResult& findings) {
  for (const std::string& database : upgrade.node.databases()) {
    const Login own = upgrade.node.login(database);
    Texts later = collations_of_indexes(trial.login(database));
    for (const auto& [name, version] : collations_of_indexes(own)) {
      if (version.empty() || later[name].empty() || later[name] == version) continue;
      findings.stale_indexes[database].push_back(name);
      const std::string names = names_of_indexes(own, uses_one_of({name}));
      if (!names.empty())
        findings.losses.push_back(
            fmt::format("the collation {} of the database {} changes from version {} to {}. These indexes {}: {}", name,
                        database, version, later[name], kUntilRebuilt, names));
    }
  }
}

// ANALYZE runs an index's functions as REINDEX will: as their table's owner, and without the application's search_path.
void try_stale_indexes(const Upgrade& upgrade, const StaleIndexes& stale) {
  Words reasons;
  for (const auto& [database, collations] : stale) {
    Session session(upgrade.node.login(database));
    for (const Words& index : stale_indexes_where(session, upgrade, collations, "indexprs IS NOT NULL")) {
      const std::string table =
          session.ask_one("SELECT indrelid::regclass FROM pg_index WHERE indexrelid = " + index[1]);
      session.ask("BEGIN; SET LOCAL default_statistics_target = 1");
      const std::string failure = failure_of([&] { session.ask("ANALYZE (SKIP_LOCKED) " + table); });
      session.ask("ROLLBACK");
      if (!failure.empty())
        reasons.push_back(
            fmt::format("the index {} of the database {} could not be rebuilt. If a function of its table's indexes "
                        "needs a search_path, give it one with ALTER FUNCTION ... SET: {}",
                        index[0], database, failure));
    }
  }
  refuse_for(reasons);
}

void mark_stale_indexes(const Upgrade& upgrade, const StaleIndexes& stale, const Texts& settings) {
  if (stale.empty()) return;
  const PrivateServer server = new_server_on(upgrade, upgrade.new_data());
  while_it_runs(server, settings, "the indexes that are to be rebuilt cannot be marked", [&] {
    const Words databases = ask_column(quiet_login(server, "template1"), "SELECT datname FROM pg_database");
    for (const auto& [database, collations] : stale) {
      if (!has(databases, database)) continue;
      Session session(quiet_login(server, database));
      for (const Words& index : stale_indexes_where(session, upgrade, collations, "indisvalid"))
        session.ask("UPDATE pg_index SET indisvalid = false WHERE indexrelid = " + index[1]);
    }
  });
}

Aftercare rebuild_constraints(const Node& node, const UpgradeOrder& order) {
  return rebuild(node, order, true);
}

Aftercare rebuild_indexes(const Node& node, const UpgradeOrder& order) {
  return rebuild(node, order, false);
}

}  // namespace matriarch::operations
