#include "operations/steps/import/findings.hpp"

#include "operations/steps/import/replication.hpp"

namespace matriarch::operations::importing {
namespace {

struct Finding {
  Topic topic;
  std::string_view says;
  // It may use `imported`, {full} for whether --full-identity was given, and {applies_as_owner}.
  std::string_view names;
};

constexpr Finding kFindings[] = {
    {Topic::kObstacle, "the database or some of its data belongs to {}. GRANT that to the role of --from", R"(
SELECT relowner::regrole FROM pg_class c
WHERE oid >= 16384 AND relkind IN ('r', 'p', 'S', 'm') AND relpersistence <> 't' AND NOT pg_has_role(relowner, 'usage')
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
UNION
SELECT datdba::regrole FROM pg_database WHERE datname = current_database() AND NOT pg_has_role(datdba, 'usage'))"},

    {Topic::kObstacle, "the owner has given up privileges on {}. GRANT SELECT, UPDATE on that to the role of --from",
     R"(
SELECT name FROM imported WHERE pg_has_role(relowner, 'usage')
  AND NOT (has_table_privilege(oid, 'select') AND has_table_privilege(oid, 'update, delete, truncate'))
UNION
SELECT seqrelid::regclass::text FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
WHERE relpersistence <> 't' AND pg_has_role(relowner, 'usage')
  AND NOT (has_table_privilege(seqrelid, 'select') AND has_table_privilege(seqrelid, 'update')))"},

    {Topic::kObstacle,
     "changes are applied as a table's owner, who lacks a privilege for that. Until the import ends: {}", R"(
SELECT format('GRANT %s ON %s TO %s', string_agg(needed, ', '), name, relowner::regrole)
FROM imported, unnest(ARRAY['INSERT', 'UPDATE', 'DELETE', 'TRUNCATE']) needed
WHERE {applies_as_owner} AND NOT has_table_privilege(relowner, oid, needed)
  AND (needed = 'INSERT' OR needed IN (SELECT privilege_type FROM aclexplode(relacl)))
GROUP BY name, relowner)"},

    {Topic::kObstacle,
     "{} is NOT VALID, and would be checked for every row that is copied. VALIDATE that constraint, or drop it", R"(
SELECT conname FROM pg_constraint k
WHERE contype IN ('c', 'n') AND NOT convalidated AND to_jsonb(k) ->> 'conenforced' IS DISTINCT FROM 'false')"},

    {Topic::kObstacle, "with the setting {}, replication would turn NULL in arrays into text. RESET it", R"(
SELECT DISTINCT entry FROM pg_db_role_setting, unnest(setconfig) entry WHERE entry ~* '^array_nulls=(of|f|n|0)')"},

    {Topic::kObstacle,
     "the database's {} would end the copy of a table. RESET it, and set it for the applications' roles", R"(
SELECT DISTINCT entry FROM pg_db_role_setting, unnest(setconfig) entry
WHERE setrole = 0 AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
  AND entry ~ '^transaction_timeout=[^0]')"},

    {Topic::kObstacle,
     "the event trigger {} would write on the closed side at each statement of ours. Disable it until the end", R"(
SELECT evtname FROM pg_event_trigger JOIN pg_proc p ON p.oid = evtfoid
WHERE evtenabled <> 'D' AND current_setting('session_replication_role') <> 'replica'
  AND prosrc ~* '\m(insert|update|delete)\M')"},

    {Topic::kObstacle,
     "row security hides rows of {}. Give the role of --from BYPASSRLS, or use NO FORCE ROW LEVEL SECURITY", R"(
SELECT name FROM imported WHERE row_security_active(oid))"},

    // With REPLICA IDENTITY FULL, each UPDATE reads the whole table on the other side.
    {Topic::kObstacle,
     "without a primary key, or with a deferrable one, UPDATE would fail on {}. Add a key, or give --full-identity", R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NULL AND pg_table_size(oid) <= 100e6 AND NOT {full})"},

    {Topic::kObstacle,
     "without a primary key, or with a deferrable one, UPDATE would fail on {}. Add a key. If rows are only ever "
     "added, ALTER TABLE ... REPLICA IDENTITY FULL will do",
     R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NULL AND pg_table_size(oid) > 100e6)"},

    {Topic::kObstacle,
     "a generated column would have to identify the rows of {}. Give that a primary key of ordinary columns", R"(
SELECT DISTINCT name FROM imported i JOIN pg_attribute ON attrelid = i.oid AND attgenerated <> ''
WHERE relreplident = 'f' OR NOT has_identity AND spare_key IS NULL
  OR has_identity AND EXISTS (SELECT FROM pg_index WHERE indrelid = i.oid AND attnum = ANY (indkey)
    AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END))"},

    {Topic::kObstacle, "large objects are not replicated, and there are {}. Turn them into bytea columns", R"(
SELECT count(*) FROM pg_largeobject_metadata HAVING count(*) > 0)"},

    {Topic::kObstacle, "{} would fire on both sides. Make that an ordinary trigger, by ALTER TABLE ... ENABLE TRIGGER",
     R"(
SELECT format('%I on %s', tgname, name) FROM pg_trigger JOIN imported i ON i.oid = tgrelid WHERE tgenabled IN ('A', 'R'))"},

    {Topic::kObstacle,
     "{} would go on working on the closed side, or has data that is not replicated. Drop that extension", R"(
SELECT extname FROM pg_extension WHERE extname IN ('timescaledb', 'citus', 'pg_cron', 'pglogical'))"},

    {Topic::kObstacleOfStart,
     "the subscription {} would go on writing at the source. Drop it, and make it anew after the cut", R"(
SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database())"},

    {Topic::kObstacleOfStart,
     "the consumer of the slot {} would be left behind. Drop the slot, and let it begin anew after the cut", R"(
SELECT slot_name FROM pg_replication_slots WHERE database = current_database())"},

    {Topic::kObstacleOfStart,
     "another import has its schema {} here. End that import; see /usr/share/doc/matriarch/reference/import.md", R"(
SELECT nspname FROM pg_namespace WHERE nspname = 'matriarch_import')"},

    {Topic::kLoss, "the rows of unlogged tables: {}", R"(
SELECT format('%s (%s)', oid::regclass, pg_size_pretty(pg_table_size(oid)))
FROM pg_class WHERE relkind = 'r' AND relpersistence = 'u')"},

    {Topic::kLoss, "the present rows of materialized views, which are computed anew: {}", R"(
SELECT oid::regclass FROM pg_class WHERE relkind = 'm')"},

    {Topic::kLoss, "the placement in the tablespaces {}", R"(
SELECT DISTINCT spcname FROM pg_class JOIN pg_tablespace t ON t.oid = reltablespace WHERE spcname !~ '^pg_')"},

    {Topic::kLoss, "the order of the columns of {}: the inherited ones come first", R"(
SELECT DISTINCT name FROM imported i
  JOIN pg_attribute own ON own.attrelid = i.oid AND own.attnum > 0 AND own.attinhcount = 0 AND NOT own.attisdropped
  JOIN pg_attribute later ON later.attrelid = i.oid AND later.attinhcount > 0 AND later.attnum > own.attnum)"},

    {Topic::kLoss, "the publications {}", R"(
SELECT pubname FROM pg_publication)"},

    {Topic::kLoss, "the logins in user mappings, which we cannot read, for {}", R"(
SELECT DISTINCT srvname FROM pg_user_mappings WHERE umoptions IS NULL)"},

    {Topic::kChange, "a unique index as REPLICA IDENTITY for {}, until the end", R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NOT NULL)"},

    {Topic::kChange, "REPLICA IDENTITY FULL for {}, until the end", R"(
SELECT name FROM imported WHERE NOT has_identity AND spare_key IS NULL AND {full})"},

    {Topic::kNote,
     "do not TRUNCATE {} until the import has ended. A partitioned or unlogged table refers to that, so replication "
     "would stall. DELETE is safe",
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
