#include "operations/steps/upgrade/stale_objects.hpp"

namespace matriarch::operations {
namespace {

// The last version whose release notes kChanges reflects.
constexpr int kNewestKnownVersion = 19;

constexpr const char* kContrib =
    "'{bloom, btree_gin, btree_gist, citext, cube, earthdistance, fuzzystrmatch, hstore, intarray, isn, ltree, "
    "pg_trgm, "
    "pgcrypto, seg, uuid-ossp}'::text[]";

constexpr std::string_view kWithDatabase = R"(
WITH of_database AS (SELECT coalesce(to_jsonb(d)->>'datlocprovider', 'c') AS provider,
    pg_encoding_max_length(encoding) > 1 AS is_multibyte FROM pg_database d WHERE datname = current_database()))";

// pg_depend omits built-in objects, so functions and collations are read from the expression's tree. Equality, and so a
// list or hash partition key, does not depend on a deterministic collation. The operator classes of composite types,
// ranges and jsonb compare text without naming its collation.
constexpr std::string_view kStaleObjects = R"sql(,
objects (kind, oid, name, of_table, tree, code, class_oids, key_collations, blocks_clients) AS (
  SELECT 'index', indexrelid, indexrelid::regclass::text, indrelid, concat(indexprs, indpred),
    concat_ws(', ', pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid)), indclass::oid[], indcollation::oid[],
    indisunique OR indisexclusion
  FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE relkind = 'i'
  UNION ALL SELECT 'generated-column', d.oid, quote_ident(attname), adrelid, adbin::text,
    format('(%s)::%s', pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod)), NULL, NULL, true
  FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum JOIN pg_class c ON c.oid = adrelid
  WHERE attgenerated = 's' AND relkind = 'r'
  UNION ALL SELECT 'partition-key', partrelid, partrelid::regclass::text, partrelid, concat(partexprs),
    concat(pg_get_expr(partexprs, partrelid)), partclass::oid[],
    ARRAY(SELECT oid FROM pg_collation WHERE oid = ANY (partcollation) AND (partstrat = 'r' OR NOT collisdeterministic)),
    true
  FROM pg_partitioned_table
  UNION ALL SELECT 'check', k.oid, quote_ident(conname), conrelid, conbin::text, pg_get_expr(conbin, conrelid), NULL, NULL,
    NOT relispartition AND conrelid IN (SELECT inhrelid FROM pg_inherits)
  FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid WHERE contype = 'c' AND convalidated AND relkind = 'r'),
described AS MATERIALIZED (
  SELECT objects.*, relowner, ARRAY(SELECT opcname::text FROM pg_opclass WHERE oid = ANY (class_oids)) AS classes,
    key_collations || ARRAY(
      SELECT used.oid FROM regexp_matches(tree, '(?:funcid (\d+) [^{{}}]*)?:inputcollids? (?:\(o )?(\d+(?: \d+)*)', 'g') call
        JOIN pg_collation used ON used.oid = ANY (string_to_array(call[2], ' ')::oid[])
      WHERE NOT collisdeterministic OR NOT EXISTS (SELECT FROM pg_proc WHERE oid = call[1]::oid AND oid < 16384
        AND proname ~ '^((text|bpchar)(eq|ne|cat|n?like)|(char_|character_|octet_)?length|[blr]trim|substr(ing)?|left|right|md5|split_part|text|varchar|bpchar|jsonb?_(object_field|extract_path)(_text)?|jsonb_exists)$')
    ) || ARRAY(
      SELECT oid FROM pg_collation WHERE collname = ANY ({collations}) AND EXISTS (
        SELECT FROM pg_opclass WHERE oid = ANY (class_oids) AND (opcname = 'record_ops'
          OR opcname = 'jsonb_ops' AND opcmethod = (SELECT oid FROM pg_am WHERE amname = 'btree')
          OR opcname ~ 'range_ops$' AND EXISTS (SELECT FROM pg_range WHERE rngcollation <> 0)))) AS collations,
    ARRAY(SELECT coalesce(extname::text, '') FROM (
        SELECT 'pg_proc'::regclass, call[1]::oid FROM regexp_matches(tree, 'funcid (\d+)', 'g') call
        UNION SELECT 'pg_opclass'::regclass, unnest(class_oids)
        UNION SELECT 'pg_type'::regclass, e.oid FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
          JOIN pg_type e ON e.oid = t.typelem AND e.typtype = 'b' WHERE kind = 'index' AND attrelid = objects.oid
      ) used (catalog, object) LEFT JOIN pg_depend ON classid = catalog AND objid = object AND deptype = 'e'
        LEFT JOIN pg_extension e ON e.oid = refobjid
      WHERE object >= 16384) AS extensions  -- an empty name for what is user-defined
  FROM objects JOIN pg_class c ON c.oid = of_table WHERE of_table >= 16384 AND relpersistence <> 't')
SELECT json_build_object('kind', kind, 'oid', oid::text, 'name', name, 'table', of_table::regclass, 'owner', relowner::regrole,
  'expression', code, 'cause', cause, 'blocks_clients', blocks_clients,
  'bytes', CASE kind WHEN 'index' THEN pg_relation_size(oid)
    WHEN 'partition-key' THEN (SELECT sum(pg_table_size(relid)) FROM pg_partition_tree(of_table)) ELSE pg_table_size(of_table) END)
FROM described, of_database, LATERAL (SELECT CASE {release_notes}
  WHEN '' = ANY (extensions) THEN 'the result of a user-defined function or operator class may change with the version'
  WHEN extensions && {extensions} THEN 'the version of an extension changes'
  WHEN NOT extensions <@ {contrib} AND (collations <> '{{}}' AND 0 <> ANY (collations) OR EXISTS (SELECT FROM pg_opclass
      WHERE oid = ANY (class_oids) AND opcintype = 'tsvector'::regtype))
    THEN 'an extension that is not part of PostgreSQL processes text'
  WHEN collations && ARRAY(SELECT oid FROM pg_collation WHERE collname = ANY ({collations}))
    THEN 'the new binaries use another version of ICU or the C library for the collation' END) why (cause)
WHERE cause IS NOT NULL ORDER BY kind, of_table::regclass::text, name)sql";

// Arrays and domains of these types count too.
constexpr std::string_view kTextSearchColumns = R"(
SELECT format('%s.%I', attrelid::regclass, attname)
FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid, of_database
WHERE ARRAY[atttypid, typelem, typbasetype] && '{{tsvector, tsquery}}'::regtype[]::oid[] AND attgenerated = '' AND NOT attisdropped
  AND relkind IN ('r', 'm') AND relpersistence <> 't' AND attrelid >= 16384 AND ({}) ORDER BY 1)";

struct VersionChange {
  int first, last;  // the range of versions that each bring this change
  const char *what, *condition;
  const char* of_text_search = "false";  // in which databases it changes the result of to_tsvector
};

// The notes of 15 to 17 advise no REINDEX. What pg_upgrade refuses, as btree_gist on inet in 19, is not repeated here.
constexpr VersionChange kChanges[] = {
    {14, 14, "parses text search queries differently", R"(code ~* '\m(websearch_)?to_tsquery\M')"},
    {18, 19, "case-folds text search and pg_trgm input with the database's locale provider",
     R"(provider <> 'c' AND ('tsvector_ops' = ANY (classes) OR 'pg_trgm' = ANY (extensions) OR code ~* 'to_ts(vector|query)\M|\mts_'))",
     "provider <> 'c'"},
    {18, 18, "case-folds ltree values differently, from 18.2 on",
     "(provider <> 'c' OR is_multibyte) AND 'ltree' = ANY (extensions)"},
    {14, kNewestKnownVersion, "uses a newer Unicode version, which affects newly assigned characters",
     R"(code ~* '\m(normalized?|is_normalized|unicode_assigned)\M'
        OR (code ~* '\m(lower|upper|initcap|casefold|substring|regexp_\w+)\M|~' OR extensions && '{citext, ltree, pg_trgm}')
          AND (provider = 'b' OR collations && ARRAY(SELECT oid FROM pg_collation WHERE collprovider = 'b')))"},
    {19, 19, "has new stemmers for English, Dutch, French, German and others",
     R"('tsvector_ops' = ANY (classes) OR code ~* 'to_ts(vector|query)\M|\mts_')", "true"},
    {19, 19, "treats non-ASCII letters differently in fuzzystrmatch", "'fuzzystrmatch' = ANY (extensions)"},
    {19, 19, "no longer deduplicates oidvector, and bpchar without a length",
     "kind = 'index' AND ('oidvector_ops' = ANY (classes) OR EXISTS (SELECT FROM pg_attribute "
     "WHERE attrelid = described.oid AND atttypid = 'bpchar'::regtype AND atttypmod < 0))"},
    {kNewestKnownVersion + 1, 99, "is newer than this release of Matriarch, which does not know its changes",
     "code <> '' OR extensions <> '{}' OR 0 <> ANY (collations) OR 'tsvector_ops' = ANY (classes)", "true"}};

bool crosses(const Upgrade& upgrade, const VersionChange& change) {
  return std::stoi(upgrade.from) < change.last && change.first <= std::stoi(upgrade.to);
}

std::string text_array(const Words& names) {
  return fmt::format("ARRAY(SELECT json_array_elements_text({}))",
                     sql_literal(json::serialize(json::value_from(names))));
}

// Rows of a predefined collation's provider and name, and its version. The C library has one version for all locales.
constexpr const char* kCollationVersions = R"(
SELECT collprovider::text || CASE collprovider WHEN 'i' THEN collname ELSE '' END, max(pg_collation_actual_version(oid))
FROM pg_collation WHERE oid < 16384 AND (collprovider = 'i' AND collname !~ '-.*-x-icu$'
  OR collprovider = 'c' AND collcollate !~* '^(C|C\..*|POSIX)$') GROUP BY 1)";

constexpr std::string_view kCollationsOfProviders = R"(
SELECT DISTINCT collname FROM pg_collation c, pg_database d,
  LATERAL (SELECT CASE collprovider WHEN 'd' THEN coalesce(to_jsonb(d)->>'datlocprovider', 'c') ELSE collprovider::text END,
    CASE collprovider WHEN 'd' THEN datcollate ELSE collcollate END) its (provider, locale)
WHERE datname = current_database() AND provider = ANY ({}) AND (provider <> 'c' OR locale !~* '^(C|C\..*|POSIX)$')
  AND (c.oid < 12000 OR c.oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass)))";

Texts first_column_to_second(Session& session, const std::string& query) {
  Texts values;
  for (const Words& row : session.ask(query)) values[row[0]] = row[1];
  return values;
}

}  // namespace

std::vector<StaleObject> stale_objects(Session& session, const Upgrade& upgrade, const Words& collations,
                                       const Words& extensions) {
  std::string release_notes;
  for (const VersionChange& change : kChanges) {
    if (crosses(upgrade, change))
      release_notes += fmt::format(" WHEN {} THEN {}", change.condition,
                                   sql_literal(fmt::format("PostgreSQL {} {}", upgrade.to, change.what)));
  }
  std::vector<StaleObject> objects;
  for (const std::string& row :
       session.ask_column(std::string(kWithDatabase) +
                          fmt::format(kStaleObjects, fmt::arg("release_notes", release_notes),
                                      fmt::arg("collations", text_array(collations)),
                                      fmt::arg("extensions", text_array(extensions)), fmt::arg("contrib", kContrib))))
    objects.push_back(decode<StaleObject>(model::read_json_object(row)));
  return objects;
}

Words stale_text_search_columns(Session& session, const Upgrade& upgrade) {
  std::string changes = "false";
  for (const VersionChange& change : kChanges) {
    if (crosses(upgrade, change)) changes += fmt::format(" OR {}", change.of_text_search);
  }
  return session.ask_column(std::string(kWithDatabase) + fmt::format(kTextSearchColumns, changes));
}

// A library is upgraded as a whole, so one changed version stands for all collations of its provider.
Words changed_collations(Session& old_database, Session& new_server) {
  Texts later = first_column_to_second(new_server, kCollationVersions);
  Words providers;
  if (!later.contains("iund-x-icu")) providers.emplace_back("i");  // its version cannot be shown to be the same
  for (const auto& [name, version] : first_column_to_second(old_database, kCollationVersions)) {
    if (!later[name].empty() && later[name] != version) providers.push_back(name.substr(0, 1));
  }
  return old_database.ask_column(fmt::format(kCollationsOfProviders, text_array(providers)));
}

Words changed_extensions(Session& old_database, Session& new_server) {
  Texts later = first_column_to_second(new_server, "SELECT name, default_version FROM pg_available_extensions");
  Words changed;
  for (const auto& [name, version] : first_column_to_second(
           old_database,
           fmt::format("SELECT extname, extversion FROM pg_extension WHERE oid >= 16384 AND extname <> ALL ({})",
                       kContrib))) {
    if (later[name] != version) changed.push_back(name);
  }
  return changed;
}

}  // namespace matriarch::operations
