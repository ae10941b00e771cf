#include "operations/steps/import/users_code.hpp"

#include "model/shell_word.hpp"

namespace matriarch::operations::importing {
namespace {

// `reaches` has each object that depends on one of the functions {0}, however indirectly, with the `role` of the first
// that is no function or operator: 'row' is computed for each row, 'index' by REINDEX and ANALYZE, 'view' by REFRESH,
// 'inert' by no session of an import, and 'other' is not known. `tree` is that object's expression.
constexpr std::string_view kWithReaches = R"sql(
WITH RECURSIVE calls (function, catalog, object) AS (
  SELECT p.oid, p.tableoid, p.oid FROM pg_proc p WHERE p.oid >= 16384 AND ({0})
  UNION SELECT function, caller.* FROM calls, LATERAL (
    SELECT classid, objid FROM pg_depend WHERE refclassid = catalog AND refobjid = object
      AND classid = ANY ('{{pg_proc, pg_operator}}'::regclass[])
    UNION SELECT tableoid, oid FROM pg_operator WHERE catalog = tableoid AND object IN (oprnegate, oprcom)) caller),
uses (catalog, object, used_catalog, used) AS MATERIALIZED (
  SELECT classid, objid, refclassid, refobjid FROM pg_depend
  WHERE refclassid = 'pg_type'::regclass AND refobjid >= 16384 AND (
    classid = ANY ('{{pg_type, pg_class, pg_constraint}}'::regclass[])
    OR classid = 'pg_attrdef'::regclass AND objid IN (SELECT d.oid FROM pg_attrdef d JOIN pg_attribute
      ON attrelid = adrelid AND attnum = adnum AND attgenerated <> ''))
  UNION ALL SELECT 'pg_type'::regclass, reltype, 'pg_type'::regclass, atttypid FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
    WHERE atttypid >= 16384 AND reltype > 0
  UNION ALL SELECT 'pg_class'::regclass, conrelid, tableoid, oid FROM pg_constraint WHERE contype = 'c' AND conrelid > 0
  UNION ALL SELECT 'pg_type'::regclass, contypid, tableoid, oid FROM pg_constraint WHERE contype = 'c' AND contypid > 0
  UNION ALL SELECT 'pg_class'::regclass, adrelid, tableoid, oid FROM pg_attrdef
  UNION ALL SELECT 'pg_class'::regclass, indrelid, 'pg_class'::regclass, indexrelid FROM pg_index
  UNION ALL SELECT 'pg_class'::regclass, stxrelid, tableoid, oid FROM pg_statistic_ext
  UNION ALL SELECT 'pg_class'::regclass, ev_class, tableoid, oid FROM pg_rewrite WHERE ev_type = '1'
  UNION ALL SELECT classid, objid, refclassid, refobjid FROM pg_depend JOIN pg_class c ON c.oid = refobjid
    WHERE classid = 'pg_rewrite'::regclass AND refclassid = c.tableoid AND relkind = 'v' AND c.oid >= 16384
  UNION ALL SELECT 'pg_class'::regclass, inhrelid, 'pg_class'::regclass, inhparent FROM pg_inherits),
roles (catalog, object, role, tree) AS MATERIALIZED (
  SELECT tableoid, oid, 'row', conbin::text FROM pg_constraint WHERE contype = 'c'
  UNION ALL SELECT d.tableoid, d.oid, CASE attgenerated WHEN '' THEN 'inert' ELSE 'row' END, adbin::text
    FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
  UNION ALL SELECT 'pg_class'::regclass, partrelid, 'row', partexprs::text FROM pg_partitioned_table
  UNION ALL SELECT 'pg_class'::regclass, indexrelid, 'index', concat(indexprs, indpred) FROM pg_index
  UNION ALL SELECT tableoid, oid, 'index', {1} FROM pg_statistic_ext
  UNION ALL SELECT tableoid, oid, CASE WHEN ev_type = '1' THEN 'view' ELSE 'inert' END, NULL FROM pg_rewrite
    WHERE ev_enabled IN ('O', 'D')
  UNION ALL SELECT tableoid, oid, 'inert', NULL FROM pg_trigger WHERE tgenabled IN ('O', 'D')
  UNION ALL SELECT tableoid, oid, 'inert', NULL FROM pg_event_trigger WHERE evtenabled IN ('O', 'D')
  UNION ALL SELECT tableoid, oid, 'inert', NULL FROM pg_policy
  UNION ALL SELECT tableoid, oid, 'inert', NULL FROM pg_cast),
direct AS (  -- before version 15 a generated column itself depends on its function
  SELECT function, coalesce(d.tableoid, classid) AS catalog, coalesce(d.oid, objid) AS object
  FROM calls JOIN pg_depend ON refclassid = catalog AND refobjid = object
    LEFT JOIN pg_attrdef d ON classid = 'pg_class'::regclass AND adrelid = objid AND adnum = objsubid
  WHERE classid <> ALL ('{{pg_proc, pg_operator}}'::regclass[])),
users AS (SELECT function, catalog, object, coalesce(role, 'other') AS role, tree FROM direct LEFT JOIN roles USING (catalog, object)),
reaches (function, role, catalog, object) AS (
  SELECT function, role, catalog, object FROM users WHERE role <> 'inert'
  UNION SELECT function, role, uses.catalog, uses.object FROM reaches r JOIN uses ON used_catalog = r.catalog AND used = r.object)
)sql";

constexpr const char* kOfOrdinaryRole = "proowner NOT IN (SELECT oid FROM pg_roles WHERE rolsuper)";

// In this cluster, the functions of the source's role `postgres` belong to a superuser.
constexpr const char* kWrittenByAnybody = R"(prolang IN (SELECT oid FROM pg_language WHERE lanpltrusted)
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = p.tableoid AND objid = p.oid AND deptype = 'e'))";

constexpr const char* kTablesThatRunIt = R"(
SELECT DISTINCT object::regclass FROM reaches
WHERE catalog = 'pg_class'::regclass AND role IN ('row', 'other') AND current_setting('server_version_num')::int >= 160000)";

// The superuser restores the schema and plans the comparison's queries. The planner then evaluates an immutable
// function whose arguments are constant, also inside a function that it inlines or in a default argument. The parser
// runs a domain's constraint for a literal or a partition bound. Rows are applied as their table's owner only from
// version 16 on, and without forced row security (subscription_statement).
constexpr std::string_view kHowTheyRun = R"sql(
SELECT p.oid::regprocedure, pg_get_userbyid(proowner), p.oid IN (
    SELECT function FROM users WHERE role = 'other'
    UNION SELECT function FROM users JOIN calls USING (function) JOIN pg_proc f ON f.tableoid = calls.catalog AND f.oid = calls.object
    WHERE role IN ('row', 'index') AND (pronargdefaults > 0
      OR prolang = (SELECT oid FROM pg_language WHERE lanname = 'sql') AND proconfig IS NULL AND NOT prosecdef
      OR provolatile = 'i' AND tree ~ format('funcid %s [^{{}}]*(}}|{{(?!(RELABELTYPE :arg {{)?(VAR|COERCETODOMAINVALUE) ))', f.oid))
    UNION SELECT function FROM reaches JOIN pg_class c ON c.tableoid = catalog AND c.oid = object JOIN pg_roles o ON o.oid = relowner
    WHERE relkind IN ('r', 'm') AND (rolsuper OR rolname = {superuser})
      OR relkind = 'r' AND ({applies_as_superuser} OR EXISTS (SELECT FROM pg_class WHERE relrowsecurity AND relforcerowsecurity))
    UNION SELECT function FROM reaches WHERE catalog = 'pg_type'::regclass AND object IN (
      SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_type'::regclass AND deptype = 'n' AND CASE classid
        WHEN 'pg_class'::regclass THEN objsubid = 0 OR objid IN (SELECT partrelid FROM pg_partitioned_table
          WHERE objsubid = ANY (partattrs) OR partexprs IS NOT NULL) OR (objid, objsubid) IN (SELECT adrelid, adnum FROM pg_attrdef)
        WHEN 'pg_type'::regclass THEN objid IN (SELECT oid FROM pg_type WHERE typdefaultbin IS NOT NULL)
        ELSE true END))
FROM pg_proc p WHERE p.oid IN (SELECT function FROM reaches WHERE role <> 'view'
  OR catalog = 'pg_class'::regclass AND object IN (SELECT oid FROM pg_class WHERE relkind = 'm'))
ORDER BY p.oid::regprocedure::text)sql";

std::string with_reaches(Session& session, std::string_view functions) {
  return fmt::format(kWithReaches, functions,
                     session.connection().server_version() >= 140000 ? "stxexprs::text" : "NULL");
}

}  // namespace

Words tables_that_run_users_code(Database& database) {
  Session& here = database.at(Side::kTarget);
  return here.ask_column(with_reaches(here, fmt::format("{} OR {}", kOfOrdinaryRole, kWrittenByAnybody)) +
                         kTablesThatRunIt);
}

UsersFunctions users_functions(Database& database, Side side) {
  const Sides& sides = database.sides;
  const ImportOrder& order = sides.order;
  const bool applies_as_superuser =
      std::stoi(major_version_in(sides.node.data())) < 16 || (order.has_way_back && order.source_version < 160000);
  Session& session = database.at(side);
  UsersFunctions found;
  for (const Words& row : session.ask(
           with_reaches(session, kOfOrdinaryRole) +
           fmt::format(kHowTheyRun, fmt::arg("applies_as_superuser", applies_as_superuser),
                       fmt::arg("superuser", sql_literal(sides.node.settings.postgresql.superuser.username))))) {
    const std::string &function = row[0], &owner = row[1];
    if (row[2] != "t") {
      found.as_owner.push_back(function);
    } else if (!has(order.trusted_roles, owner)) {
      found.as_superuser.push_back(function);
      if (!has(found.their_owners, owner)) found.their_owners.push_back(owner);
    }
  }
  return found;
}

std::string why_code_is_untrusted(Database& database, Side side) {
  const UsersFunctions functions = users_functions(database, side);
  if (functions.as_superuser.empty()) return {};
  std::string options;
  for (const std::string& owner : functions.their_owners)
    options += " --trust-functions-of " + model::shell_word(owner);
  return fmt::format(
      "{}: PostgreSQL would run these functions as a superuser, so their owners could become superusers: {}. Review "
      "them, and then add{}",
      database.name, joined(functions.as_superuser, ", "), options);
}

}  // namespace matriarch::operations::importing
