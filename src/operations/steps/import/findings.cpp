#include "operations/steps/import/findings.hpp"

#include "operations/steps/import/replication.hpp"

namespace matriarch::operations::importing {
namespace {

struct Finding {
  Topic topic;
  std::string_view says;
  // The query may use `imported`, {full} for whether --full-identity was given, and {applies_as_owner}.
  std::string_view names;
};

constexpr Finding kFindings[] = {
    {Topic::kObstacle,
     "the --from role is not a member of these owners of the database or its data: {}. GRANT them to the --from role",
     R"(
SELECT relowner::regrole FROM pg_class c
WHERE oid >= 16384 AND relkind IN ('r', 'p', 'S', 'm') AND relpersistence <> 't' AND NOT pg_has_role(relowner, 'usage')
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
UNION
SELECT datdba::regrole FROM pg_database WHERE datname = current_database() AND NOT pg_has_role(datdba, 'usage'))"},

    {Topic::kObstacle,
     "the owner has revoked its own privileges on {}. GRANT SELECT, UPDATE on each to the --from role",
     R"(
SELECT name FROM imported WHERE pg_has_role(relowner, 'usage')
  AND NOT (has_table_privilege(oid, 'select') AND has_table_privilege(oid, 'update, delete, truncate'))
UNION
SELECT seqrelid::regclass::text FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
WHERE relpersistence <> 't' AND pg_has_role(relowner, 'usage')
  AND NOT (has_table_privilege(seqrelid, 'select') AND has_table_privilege(seqrelid, 'update')))"},

    {Topic::kObstacle,
     "replication applies changes as the table's owner, which lacks a privilege. Grant it until the import ends: {}",
     R"(
SELECT format('GRANT %s ON %s TO %s', string_agg(needed, ', '), name, relowner::regrole)
FROM imported, unnest(ARRAY['INSERT', 'UPDATE', 'DELETE', 'TRUNCATE']) needed
WHERE {applies_as_owner} AND NOT has_table_privilege(relowner, oid, needed)
  AND (needed = 'INSERT' OR needed IN (SELECT privilege_type FROM aclexplode(relacl)))
GROUP BY name, relowner)"},

    {Topic::kObstacle,
     "constraint {} is NOT VALID, but would be checked for every copied row. VALIDATE the constraint, or drop it", R"(
SELECT conname FROM pg_constraint k
WHERE contype IN ('c', 'n') AND NOT convalidated AND to_jsonb(k) ->> 'conenforced' IS DISTINCT FROM 'false')"},

    {Topic::kObstacle, "with the setting {}, replication would turn NULL array elements into text. RESET the setting",
     R"(
SELECT DISTINCT entry FROM pg_db_role_setting, unnest(setconfig) entry WHERE entry ~* '^array_nulls=(of|f|n|0)')"},

    {Topic::kObstacle,
     "the database's setting {} would abort the copy of a table. RESET it, and set it on the applications' roles "
     "instead",
     R"(
SELECT DISTINCT entry FROM pg_db_role_setting, unnest(setconfig) entry
WHERE setrole = 0 AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
  AND entry ~ '^transaction_timeout=[^0]')"},

    {Topic::kObstacle,
     "event trigger {} would write on the inactive side whenever the import runs DDL. Disable it until the import ends",
     R"(
SELECT evtname FROM pg_event_trigger JOIN pg_proc p ON p.oid = evtfoid
WHERE evtenabled <> 'D' AND current_setting('session_replication_role') <> 'replica'
  AND prosrc ~* '\m(insert|update|delete)\M')"},

    {Topic::kObstacle,
     "row-level security hides rows of {}. Give the --from role BYPASSRLS, or use NO FORCE ROW LEVEL SECURITY", R"(
SELECT name FROM imported WHERE row_security_active(oid))"},

    // With REPLICA IDENTITY FULL, each UPDATE reads the whole table on the other side.
    {Topic::kObstacle,
     "UPDATE would fail on tables that have no primary key, or a deferrable one: {}. Add a primary key, or pass "
     "--full-identity",
     R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NULL AND pg_table_size(oid) <= 100e6 AND NOT {full})"},

    {Topic::kObstacle,
     "UPDATE would fail on tables that have no primary key, or a deferrable one: {}. Add a primary key. For an "
     "insert-only table, ALTER TABLE ... REPLICA IDENTITY FULL is enough",
     R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NULL AND pg_table_size(oid) > 100e6)"},

    {Topic::kObstacle,
     "the replica identity of {} would include a generated column. Add a primary key without generated columns", R"(
SELECT DISTINCT name FROM imported i JOIN pg_attribute ON attrelid = i.oid AND attgenerated <> ''
WHERE relreplident = 'f' OR NOT has_identity AND spare_key IS NULL
  OR has_identity AND EXISTS (SELECT FROM pg_index WHERE indrelid = i.oid AND attnum = ANY (indkey)
    AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END))"},

    {Topic::kObstacle, "large objects are not replicated, and the database has {}. Convert them to bytea columns", R"(
SELECT count(*) FROM pg_largeobject_metadata HAVING count(*) > 0)"},

    {Topic::kObstacle,
     "trigger {} would fire on both sides. Make it an ordinary trigger with ALTER TABLE ... ENABLE TRIGGER",
     R"(
SELECT format('%I on %s', tgname, name) FROM pg_trigger JOIN imported i ON i.oid = tgrelid WHERE tgenabled IN ('A', 'R'))"},

    {Topic::kObstacle,
     "extension {} would keep running on the inactive side, or has data that is not replicated. Drop the extension", R"(
SELECT extname FROM pg_extension WHERE extname IN ('timescaledb', 'citus', 'pg_cron', 'pglogical'))"},

    {Topic::kObstacleOfStart,
     "subscription {} would keep writing to the source. Drop it, and recreate it after the cutover", R"(
SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database())"},

    {Topic::kObstacleOfStart,
     "the consumer of replication slot {} would stay on the source. Drop the slot, and start the consumer from scratch "
     "after the cutover",
     R"(
SELECT slot_name FROM pg_replication_slots WHERE database = current_database())"},

    {Topic::kObstacleOfStart,
     "schema {} already exists, and belongs to another import. End that import first; see "
     "/usr/share/doc/matriarch/reference/import.md",
     R"(
SELECT nspname FROM pg_namespace WHERE nspname = 'matriarch_import')"},

    {Topic::kLoss, "the rows of unlogged tables: {}", R"(
SELECT format('%s (%s)', oid::regclass, pg_size_pretty(pg_table_size(oid)))
FROM pg_class WHERE relkind = 'r' AND relpersistence = 'u')"},

    {Topic::kLoss, "the current rows of materialized views, which are refreshed instead: {}", R"(
SELECT oid::regclass FROM pg_class WHERE relkind = 'm')"},

    {Topic::kLoss, "the assignment of objects to the tablespaces {}", R"(
SELECT DISTINCT spcname FROM pg_class JOIN pg_tablespace t ON t.oid = reltablespace WHERE spcname !~ '^pg_')"},

    {Topic::kLoss, "the column order of {}: inherited columns will come first", R"(
SELECT DISTINCT name FROM imported i
  JOIN pg_attribute own ON own.attrelid = i.oid AND own.attnum > 0 AND own.attinhcount = 0 AND NOT own.attisdropped
  JOIN pg_attribute later ON later.attrelid = i.oid AND later.attinhcount > 0 AND later.attnum > own.attnum)"},

    {Topic::kLoss, "the publications {}", R"(
SELECT pubname FROM pg_publication)"},

    {Topic::kLoss, "the credentials in the user mappings for {}, which the import cannot read", R"(
SELECT DISTINCT srvname FROM pg_user_mappings WHERE umoptions IS NULL)"},

    {Topic::kChange, "a unique index becomes the REPLICA IDENTITY of {}, until the import ends", R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NOT NULL)"},

    {Topic::kChange, "REPLICA IDENTITY FULL is set on {}, until the import ends", R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NULL AND {full})"},

    {Topic::kNote,
     "do not TRUNCATE {} until the import has ended. Replication would stall, because of a foreign key from a "
     "partitioned or unlogged table. DELETE is safe",
     R"(
SELECT DISTINCT confrelid::regclass::text FROM pg_constraint JOIN pg_class c ON c.oid = conrelid
WHERE contype = 'f' AND (relkind = 'p' OR relpersistence = 'u') AND confrelid IN (SELECT oid FROM imported))"},
};

}  // namespace

void add_findings(Database& database, Side side, Topic topic, Words& lines) {
  const bool applies_as_owner = std::stoi(major_version_in(database.sides.node.data())) >= 16;
  for (const Finding& finding : kFindings) {
    if (finding.topic != topic) continue;
    const std::string query =
        fmt::format(fmt::runtime(finding.names), fmt::arg("full", database.sides.order.allows_full_identity),
                    fmt::arg("applies_as_owner", applies_as_owner));
    if (const Words names = database.at(side).ask_column(kWithImportedTables + query + " ORDER BY 1"); !names.empty())
      lines.push_back(database.name + ": " + fmt::format(fmt::runtime(finding.says), joined(names, ", ")));
  }
}

}  // namespace matriarch::operations::importing
