#include "operations/steps/upgrade_indexes.hpp"

#include "operations/steps/session.hpp"

namespace matriarch::operations {
namespace {

// The site's indexes that have files. `code` is their expressions and predicate, with the functions that these call.
constexpr std::string_view kIndexesWhere = R"(
SELECT indexrelid::regclass::text FROM pg_index JOIN pg_class ON oid = indexrelid,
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
       "folds letters for text search and pg_trgm by the database's locale provider; also recompute stored tsvector "
       "columns",
       R"(provider <> 'c' AND (classes && '{tsvector_ops, gin_trgm_ops, gist_trgm_ops}' OR code ~* 'to_ts(vector|query)\M'))"},
      {{18},
       "folds the letters of ltree differently, from 18.2 on",
       "(provider <> 'c' OR is_multibyte) AND classes::text ~ 'ltree'"},
      {{14, 15, 16, 17, 18, 19},
       "knows a newer Unicode, which matters for newly assigned characters",
       R"(code ~* '\m(normalized?|is_normalized|unicode_assigned)\M' OR code ~* '\m(lower|upper|initcap|casefold|regexp_\w+)\M|~'
          AND (provider = 'b' OR indcollation::oid[] && ARRAY(SELECT oid FROM pg_collation WHERE collprovider = 'b')))"},
      {{19},
       "has new stemmers for English, Dutch, French, German and others; also recompute stored tsvector columns",
       R"('tsvector_ops' = ANY (classes) OR code ~* 'to_ts(vector|query)\M')"},
      {{19},
       "treats letters beyond ASCII differently in fuzzystrmatch",
       R"(code ~* '\m(d?metaphone(_alt)?|(text_)?soundex|difference) *\(')"},
      {{19},
       "no longer deduplicates oidvector, and bpchar without a length",
       "'oidvector_ops' = ANY (classes) OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = indexrelid AND atttypid = "
       "'bpchar'::regtype AND atttypmod < 0)"}};
}

// The sentences go into the operation's record, which the store has to bear. Empty: there is none.
std::string indexes_where(const Login& login, const std::string& condition) {
  constexpr std::size_t kMostNames = 100;
  Words names = column_of(ask(login, fmt::format(kIndexesWhere, condition)));
  const std::size_t count = names.size();
  names.resize(std::min(count, kMostNames));
  return fmt::format(
      "{}{}", fmt::join(names, ", "),
      count > kMostNames ? fmt::format(" and {} more, which REINDEX DATABASE covers", count - kMostNames) : "");
}

// Of each its name, version and OID.
std::vector<Words> collations_of_indexes(const Login& login) {
  std::string sql =
      "SELECT format('the collation %I', collname), pg_collation_actual_version(oid), oid FROM pg_collation WHERE "
      "collprovider <> 'd' AND oid IN (SELECT unnest(indcollation::oid[]) FROM pg_index)";
  if (std::stoi(ask_one(login, "SHOW server_version_num")) >= 150000)
    sql +=
        " UNION SELECT 'the default collation', pg_database_collation_actual_version(oid), 100 FROM pg_database WHERE "
        "datname = current_database()";
  return ask(login, sql);
}

}  // namespace

Words indexes_read_differently(const Upgrade& upgrade) {
  const auto is_crossed = [&](int version) {
    return std::stoi(upgrade.from) < version && version <= std::stoi(upgrade.to);
  };
  Words sentences;
  for (const std::string& database : upgrade.node.databases()) {
    for (const IndexChange& change : index_changes()) {
      if (std::ranges::none_of(change.versions, is_crossed)) continue;
      const std::string names = indexes_where(upgrade.node.login(database), change.condition);
      if (!names.empty())
        sentences.push_back(
            fmt::format("PostgreSQL {} {}. These indexes of the database {} may give wrong answers until you REINDEX "
                        "them after the upgrade: {}",
                        upgrade.to, change.what, database, names));
    }
  }
  return sentences;
}

Words changed_collations(const Upgrade& upgrade, const PrivateServer& trial) {
  Words changes;
  for (const std::string& database : upgrade.node.databases()) {
    const Login own = upgrade.node.login(database);
    Texts later;
    for (const Words& row : collations_of_indexes(trial.login(database))) later[row[0]] = row[1];
    for (const Words& row : collations_of_indexes(own)) {
      if (row[1].empty() || later[row[0]].empty() || later[row[0]] == row[1]) continue;
      const std::string names = indexes_where(own, row[2] + "::oid = ANY (indcollation)");
      changes.push_back(
          fmt::format("{} of the database {} changes from version {} to {}. Its indexes may give wrong answers until "
                      "you REINDEX them after the upgrade; then refresh its version. They are: {}",
                      row[0], database, row[1], later[row[0]], names.empty() ? "none" : names));
    }
  }
  return changes;
}

}  // namespace matriarch::operations
