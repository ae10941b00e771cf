#include "operations/steps/import/definitions.hpp"

#include <boost/algorithm/string/finder.hpp>
#include <boost/algorithm/string/iter_find.hpp>
#include <boost/algorithm/string/split.hpp>
#include <regex>
#include <set>
#include <sstream>

#include "model/routers.hpp"
#include "node_files/passwords.hpp"
#include "operations/steps/import/client_access.hpp"
#include "operations/steps/import/closing.hpp"
#include "operations/steps/import/users_code.hpp"
#include "operations/steps/router_steps.hpp"
#include "postgres/formats/text.hpp"
#include "system/file.hpp"

namespace matriarch::operations::importing {
namespace {

// Roles, and the properties of these databases, as the statements that would create them. The text is the same in every
// version, so one list serves both to copy and to compare. pg_dumpall would also overwrite this cluster's own roles.
// CONNECT privileges are left out, because each cutover copies them. Lists in settings are quoted as in pg_dump.
constexpr std::string_view kRolesAndDatabases = R"sql(
WITH named AS (SELECT *, quote_ident(rolname) AS name, rolname !~ '^pg_' AS is_made FROM pg_roles
    WHERE rolname <> ALL ({own}) AND rolname <> 'matriarch_import'),
  copied AS (SELECT * FROM named WHERE is_made AND rolname <> ALL ({left_out})),
  databases AS (SELECT *, quote_ident(datname) AS name, coalesce(datacl, acldefault('d', datdba)) AS acl
    FROM pg_database WHERE datname = ANY ({databases})),
  memberships AS (SELECT roleid, member, bool_or(admin_option) AS admin,
      bool_or((to_jsonb(m) ->> 'inherit_option')::bool) AS inherits, bool_or((to_jsonb(m) ->> 'set_option')::bool) AS sets
    FROM pg_auth_members m GROUP BY 1, 2),
  settings AS (SELECT setrole, setdatabase, split_part(entry, '=', 1) AS key, substr(entry, strpos(entry, '=') + 1) AS value
    FROM pg_db_role_setting, unnest(setconfig) entry)
SELECT statement FROM (
  SELECT 1, 'CREATE ROLE ' || name FROM named WHERE is_made
  UNION SELECT 2, format('ALTER ROLE %s %sLOGIN %sSUPERUSER %sINHERIT %sCREATEDB %sCREATEROLE %sREPLICATION %sBYPASSRLS '
      'CONNECTION LIMIT %s VALID UNTIL %L', VARIADIC name || ARRAY(SELECT CASE WHEN has THEN '' ELSE 'NO' END FROM unnest(ARRAY[
        rolcanlogin, rolsuper, rolinherit, rolcreatedb, rolcreaterole, rolreplication, rolbypassrls]) has)
      || rolconnlimit::text || coalesce(rolvaliduntil, 'infinity')::text) FROM copied
  UNION SELECT 3, format('GRANT %s TO %s', r.name, m.name) || coalesce(' WITH ' || nullif(concat_ws(', ',
      CASE WHEN admin THEN 'ADMIN OPTION' END, CASE WHEN inherits <> m.rolinherit THEN 'INHERIT ' || inherits END,
      CASE WHEN NOT sets THEN 'SET false' END), ''), '')
    FROM memberships JOIN named r ON r.oid = roleid JOIN named m ON m.oid = member AND m.is_made
    WHERE r.is_made OR m.rolname <> ALL ({left_out})
  UNION SELECT 4, format('COMMENT ON ROLE %s IS %L', name, description) FROM copied
    JOIN pg_shdescription ON objoid = oid AND classoid = 'pg_authid'::regclass
  UNION SELECT 4, format('COMMENT ON DATABASE %s IS %L', name, description) FROM databases
    JOIN pg_shdescription ON objoid = oid AND classoid = 'pg_database'::regclass
  UNION SELECT 5, format('ALTER DATABASE %s OWNER TO %s', name, datdba::regrole) FROM databases
  UNION SELECT 5, format('ALTER DATABASE %s CONNECTION LIMIT %s', name, datconnlimit) FROM databases
  UNION SELECT 6, format('GRANT %s ON DATABASE %s TO %s', privilege_type, d.name, coalesce(r.name, 'PUBLIC'))
      || CASE WHEN is_grantable THEN ' WITH GRANT OPTION' ELSE '' END
    FROM databases d, aclexplode(acl) LEFT JOIN named r ON r.oid = grantee
    WHERE privilege_type <> 'CONNECT' AND grantee <> datdba AND (grantee = 0 OR r.oid > 0)
  UNION SELECT 6, format('REVOKE TEMPORARY ON DATABASE %s FROM PUBLIC', name) FROM databases
    WHERE NOT has_database_privilege('public', oid, 'temporary')
  UNION SELECT 6, format('GRANT %s ON PARAMETER %s TO %s', privilege_type, parname, coalesce(r.name, 'PUBLIC'))
      || CASE WHEN is_grantable THEN ' WITH GRANT OPTION' ELSE '' END
    FROM {parameters} p, aclexplode(paracl) LEFT JOIN copied r ON r.oid = grantee WHERE grantee = 0 OR r.oid > 0
  UNION SELECT 7, format('ALTER ROLE %s%s SET %I TO %s', coalesce(r.name, 'ALL'), ' IN DATABASE ' || d.name, key,
      CASE WHEN key !~ '^(search_path|temp_tablespaces|\w+_preload_libraries)$' THEN quote_literal(value) ELSE coalesce((
        SELECT string_agg(quote_literal(coalesce(replace(word[1], '""', '"'), lower(word[2]))), ', ')
        FROM regexp_matches(value, '"((?:[^"]|"")*)"|([^,\s]+)', 'g') word), '''''') END)
    FROM settings LEFT JOIN copied r ON r.oid = setrole LEFT JOIN databases d ON d.oid = setdatabase
    WHERE (setrole = 0 OR r.oid > 0) AND (setdatabase = 0 OR d.oid > 0)
) facts (turn, statement) ORDER BY turn, statement COLLATE "C")sql";

constexpr const char* kDatabasesOfUsers = R"(
SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate
  AND datname !~ '^(rdsadmin|cloudsqladmin|alloydb(admin|metadata)|azure_(maintenance|sys))$'
  AND datname NOT IN ('matriarch_pgbouncer', 'matriarch_import', 'matriarch_import_schema') ORDER BY 1)";

// The names of these columns differ between versions.
constexpr std::string_view kLocaleClause = R"(
SELECT format('TEMPLATE template0 ENCODING %L LC_COLLATE %L LC_CTYPE %L', pg_encoding_to_char(encoding), datcollate, datctype)
  || CASE more ->> 'datlocprovider'
    WHEN 'i' THEN format(' LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(more ->> 'datlocale', more ->> 'daticulocale'))
      || coalesce(' ICU_RULES ' || quote_literal(more ->> 'daticurules'), '')
    WHEN 'b' THEN format(' LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', more ->> 'datlocale')
    ELSE CASE WHEN {} >= 150000 THEN ' LOCALE_PROVIDER libc' ELSE '' END END
FROM pg_database d, to_jsonb(d) more WHERE datname = current_database())";

// The agents are connected to the database postgres, so it cannot be dropped. It is reset to its state after initdb.
constexpr std::string_view kEmptyInPlace = R"(DO $$ DECLARE statement text; BEGIN
  FOR statement IN SELECT format('DROP EVENT TRIGGER %I', evtname) FROM pg_event_trigger e WHERE NOT EXISTS (
      SELECT FROM pg_depend WHERE classid = 'pg_event_trigger'::regclass AND objid = e.oid AND deptype = 'e')
    UNION ALL SELECT format('DROP EXTENSION IF EXISTS %I CASCADE', extname) FROM pg_extension WHERE oid >= 16384
    UNION ALL SELECT format('DROP SCHEMA IF EXISTS %I CASCADE', nspname) FROM pg_namespace
      WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
    UNION ALL SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication
  LOOP EXECUTE statement; END LOOP;
  CREATE SCHEMA public;
  COMMENT ON SCHEMA public IS 'standard public schema';
  GRANT USAGE ON SCHEMA public TO PUBLIC;
  IF current_setting('server_version_num')::int < 150000 THEN GRANT CREATE ON SCHEMA public TO PUBLIC;
  ELSE ALTER SCHEMA public OWNER TO pg_database_owner; END IF;
  ALTER DATABASE postgres OWNER TO CURRENT_USER;
  ALTER DATABASE postgres RESET ALL;
  GRANT CONNECT, TEMPORARY ON DATABASE postgres TO PUBLIC;
END $$)";

// Temporary tables are ignored. TRUNCATE and ANALYZE rewrite rows of pg_class, so their content is hashed, and not
// their xmin.
constexpr std::string_view kStamp = R"(
WITH tables AS (SELECT oid, ROW(oid, relname, relnamespace, relowner, relacl, relpersistence, relreplident,
    relrowsecurity, relforcerowsecurity, relispartition, reloptions)::text AS says
  FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't' AND relnamespace <> 'pg_toast'::regnamespace),
parts (of_table, made_by) AS (SELECT attrelid, xmin FROM pg_attribute WHERE attrelid >= 16384 AND attnum > 0
  UNION ALL SELECT conrelid, xmin FROM pg_constraint UNION ALL SELECT tgrelid, xmin FROM pg_trigger
  UNION ALL SELECT polrelid, xmin FROM pg_policy UNION ALL SELECT ev_class, xmin FROM pg_rewrite
  UNION ALL SELECT adrelid, xmin FROM pg_attrdef UNION ALL SELECT seqrelid, xmin FROM pg_sequence
  UNION ALL SELECT 0, xmin FROM pg_proc WHERE oid >= 16384 OR proacl IS NOT NULL UNION ALL SELECT 0, xmin FROM pg_enum
  UNION ALL SELECT 0, xmin FROM pg_namespace WHERE nspname !~ '^pg_' UNION ALL SELECT 0, xmin FROM pg_extension
  UNION ALL SELECT 0, xmin FROM pg_largeobject_metadata UNION ALL SELECT 0, xmin FROM pg_default_acl)
SELECT concat_ws(' ', pg_postmaster_start_time(), (SELECT sum(hashtextextended(says, 0)) FROM tables),
  (SELECT sum(hashtextextended(relacl::text, oid::bigint)) FROM pg_class WHERE oid < 16384), count(*), sum(made_by::text::bigint))
FROM parts WHERE of_table = 0 OR of_table IN (SELECT oid FROM tables))";

Words roles_and_databases(const Sides& sides, Session& session, const Words& databases) {
  const char* parameters = session.connection().server_version() >= 150000
                               ? "pg_parameter_acl"
                               : "(SELECT '' AS parname, NULL::aclitem[] AS paracl)";
  return session.ask_column(fmt::format(
      kRolesAndDatabases, fmt::arg("parameters", parameters), fmt::arg("own", sql_array(sides.order.own_roles)),
      fmt::arg("left_out", sql_array(sides.order.left_out)), fmt::arg("databases", sql_array(databases))));
}

// In the order of `all`.
Words not_among(Words all, const Words& others) {
  const std::set<std::string> known(others.begin(), others.end());
  std::erase_if(all, [&](const std::string& one) { return known.contains(one); });
  return all;
}

void copy_roles_and_properties(Sides& sides, Session& target, const Words& databases) {
  const Words wanted = roles_and_databases(sides, sides.databases.front().at(Side::kSource), databases);
  target.ask(joined(not_among(wanted, roles_and_databases(sides, target, databases)), ";\n"));
}

void restore_schema(Database& database, const std::string& into) {
  const Scratch scratch;
  const fs::path file = scratch.path() / "schema.sql";
  must(system::write_atomically(file, dump_schema(database.sides, Side::kSource, database.name)));
  // A function may have been created on the source since the check.
  if (const std::string why = why_code_is_untrusted(database, Side::kSource); !why.empty()) throw Failure(why);
  const std::string failure = failure_of([&] {
    run({database.sides.node.bin_dir() / "psql", "--no-password", "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1",
         "--dbname=" + database.sides.for_program(Side::kTarget, into, scratch), "--file=" + file.string()});
  });
  if (!failure.empty())
    throw Failure(fmt::format("could not restore the schema of {} in this cluster. {}", database.name, failure));
}

void create_like(Database& database, Session& target, const std::string& name) {
  target.ask(fmt::format("CREATE DATABASE {} {}", sql_name(name),
                         locale_clause(database.at(Side::kSource), target.connection().server_version())));
}

void discard_database(const Sides& sides, Session& target, const std::string& name) {
  if (name == "postgres")
    ask(sides.login(Side::kTarget, name), std::string(kEmptyInPlace));
  else
    target.ask(fmt::format("DROP DATABASE IF EXISTS {} (FORCE)", sql_name(name)));
}

// A database whose copy was interrupted is recreated.
void copy_schema(Database& database) {
  const Sides& sides = database.sides;
  Session target(sides.login(Side::kTarget, kOurName));
  const bool exists = !target.ask("SELECT FROM pg_database WHERE datname = " + sql_literal(database.name)).empty();
  if (exists) {
    Session inside(sides.login(Side::kTarget, database.name));
    if (inside.ask_one("SELECT to_regnamespace('matriarch_import') IS NOT NULL") == "t") return;
    if (!has(sides.made("database"), database.name) && (database.name != "postgres" || has_contents(inside)))
      throw Failure(
          fmt::format("database {} was created or used in this cluster after the import started", database.name));
  }
  tell_progress("the schema of " + database.name);
  if (has(sides.made("database"), database.name)) discard_database(sides, target, database.name);
  sides.note_made("database", {database.name});
  if (database.name != "postgres") create_like(database, target, database.name);
  database.at(Side::kTarget);  // if this session is still alive afterwards, no crash has undone part of the schema
  restore_schema(database, database.name);
  database.install(Side::kTarget);
}

// Removes the grants to the members' own roles, which have privileges on catalog functions. Returns an empty string if
// the dump's entry has no other grants.
std::string without_own_roles(const Sides& sides, const std::string& entry) {
  std::istringstream lines(entry);
  std::string others;
  for (std::string line; std::getline(lines, line);) {
    const auto is_grantee = [&](const std::string& role) { return line.ends_with(" TO " + role + ";"); };
    if ((line.starts_with("GRANT ") || line.starts_with("REVOKE ")) &&
        std::ranges::none_of(sides.order.own_roles, is_grantee))
      others += "\n" + line;
  }
  return others.empty() ? "" : first_line(entry) + others;
}

// The entries of a dump, each beginning with its name and type.
Words entries_in_dump(const Sides& sides, const std::string& database) {
  const std::string text = dump_schema(sides, Side::kTarget, database);
  Words entries;
  boost::iter_split(entries, text.substr(0, text.rfind("--\n-- PostgreSQL database dump complete")),
                    boost::first_finder("--\n-- Name: "));
  entries.erase(entries.begin());
  for (std::string& entry : entries) {
    if (mentions(first_line(entry), "; Type: ACL; Schema: pg_catalog;")) entry = without_own_roles(sides, entry);
  }
  std::erase(entries, "");
  // pg_dump puts the settings for an entry at the end of the previous entry.
  for (std::string& entry : entries) entry = postgres::trim(entry.substr(0, entry.find("\nSET default_table")));
  return entries;
}

// Dumps of two versions differ, and a restore changes the text of some expressions. So the source's schema is restored
// once more into a scratch database, and the imported schema must equal the result.
Words differing_objects(Database& database, Session& target) {
  const Sides& sides = database.sides;
  tell_progress("the schema of " + database.name);
  discard_database(sides, target, kForComparison);
  create_like(database, target, kForComparison);
  target.ask(fmt::format("REVOKE CONNECT ON DATABASE {} FROM PUBLIC", kForComparison));
  restore_schema(database, kForComparison);
  const Words expected = entries_in_dump(sides, kForComparison), found = entries_in_dump(sides, database.name);
  discard_database(sides, target, kForComparison);
  std::set<std::string> names;
  for (const Words& entries : {not_among(expected, found), not_among(found, expected)}) {
    for (const std::string& entry : entries) {
      const std::size_t type = entry.find("; Type: "), schema = entry.find("; Schema: ");
      names.insert(fmt::format("{} {}", entry.substr(type + 8, schema - type - 8), entry.substr(0, type)));
    }
  }
  return {names.begin(), names.end()};
}

}  // namespace

std::string locale_clause(Session& session, int for_version) {
  return session.ask_one(fmt::format(kLocaleClause, for_version));
}

Words databases_of_users(Session& server) {
  return server.ask_column(kDatabasesOfUsers);
}

bool has_contents(Session& session) {
  return !session
              .ask(
                  "SELECT FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't' UNION ALL SELECT FROM pg_proc "
                  "WHERE oid >= 16384 UNION ALL SELECT FROM pg_largeobject_metadata LIMIT 1")
              .empty();
}

// The pg_dump of this cluster's version can read both servers.
std::string dump_schema(const Sides& sides, Side side, const std::string& database) {
  const Scratch scratch;
  const fs::path file = scratch.path() / "schema.sql";
  run_into(file,
           {sides.node.bin_dir() / "pg_dump", "--no-password", "--schema-only", "--no-publications",
            "--no-subscriptions", "--no-tablespaces", "--exclude-schema=matriarch_import", "--lock-wait-timeout=60000",
            "--dbname=" + sides.for_program(side, database, scratch)},
           {});
  // Recent minor versions set the internal option pg_attver on each column, and their pg_dump omits it. An earlier
  // pg_dump includes the option, which a server of that earlier version rejects.
  static const std::regex alone(R"(^ALTER .* SET \(pg_attver=\d+\);$)"), beside(R"(^(ALTER .* SET \()pg_attver=\d+, )");
  std::istringstream lines(must(system::read_file(file, 1U << 30U)));
  std::string text;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("ALTER ") && mentions(line, " SET (pg_attver="))
      line = std::regex_replace(std::regex_replace(line, alone, ""), beside, "$1");
    text.append(line) += '\n';
  }
  return text;
}

// No role has a password yet, so none can connect to a database before it is closed.
void copy_definitions(Sides& sides) {
  Session target(sides.login(Side::kTarget, kOurName));
  const std::string roles = "SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'";
  sides.note_made("role",
                  not_among(sides.databases.front().at(Side::kSource).ask_column(roles), target.ask_column(roles)));
  copy_roles_and_properties(sides, target, {});
  sides.in_parallel([](Database& database) {
    copy_schema(database);
    lock_out(database, Side::kTarget);
  });
  copy_roles_and_properties(sides, target, sides.order.databases);
  if (!sides.order.is_cluster || !has(sides.made("role"), model::kPoolers)) return;
  sides.note_made("database", {model::kPoolers});
  make_database_of_poolers(sides.node);
}

void discard_copy(const Sides& sides) {
  Session target(sides.login(Side::kTarget, kOurName));
  for (const std::string& name : sides.made("database")) discard_database(sides, target, name);
  discard_database(sides, target, kForComparison);
  Session home(sides.login(Side::kTarget, "postgres"));
  for (const std::string& role : home.ask_column(fmt::format(
           "SELECT quote_ident(rolname) FROM pg_roles WHERE rolname = ANY ({})", sql_array(sides.made("role")))))
    home.ask(fmt::format("DROP OWNED BY {0}; DROP ROLE {0}", role));
}

Words compare_definitions(Sides& sides) {
  Words differences;
  Database& first = sides.databases.front();
  const char* closed = title_of(other(sides.order.open));
  const Words wanted = roles_and_databases(sides, first.open(), sides.order.databases);
  const Words found = roles_and_databases(sides, first.closed(), sides.order.databases);
  for (const std::string& statement : not_among(wanted, found))
    differences.push_back(fmt::format("Roles or databases differ. Run this on {}: {}", closed, statement));
  // A changed property appears in both lists, but is reported only once.
  for (const std::string& statement : differences.empty() ? not_among(found, wanted) : Words())
    differences.push_back(fmt::format("Roles or databases differ. Undo this on {}: {}", closed, statement));
  if (!differences.empty()) return differences;  // a schema may name a role that is missing
  Session target(sides.login(Side::kTarget, kOurName));
  for (Database& database : sides.databases) {
    if (const Words objects = differing_objects(database, target); !objects.empty())
      differences.push_back(fmt::format("{}: the schemas differ in {}. Make the same change on {}", database.name,
                                        some_of(objects), closed));
  }
  return differences;
}

// MD5 hashes are not copied, because the pg_hba of `create` requires SCRAM. A password that an earlier cutover copied
// is removed if the writable side no longer has it. A password that the user has set on the inactive side is kept.
Words copy_passwords(Sides& sides) {
  Database& first = sides.databases.front();
  const std::string of_copied_roles =
      fmt::format("FROM pg_authid WHERE rolname <> ALL ({} || {}) AND rolname <> 'matriarch_import' AND ",
                  sql_array(sides.order.own_roles), sql_array(sides.order.left_out));
  Words without_any;
  if (sides.order.is_superuser) {
    const std::string scram = of_copied_roles + "rolpassword LIKE 'SCRAM-%'";
    const std::string statements = "SELECT format('ALTER ROLE %I PASSWORD %L', rolname, rolpassword) " + scram;
    const std::string mark = "sha256(convert_to(rolpassword, 'UTF8'))::text";
    const Words present = first.open().ask_column(fmt::format("SELECT {} {}", mark, scram));
    sides.note_made("password", present);
    Words changes = first.closed().ask_column(
        fmt::format("SELECT format('ALTER ROLE %I PASSWORD NULL', rolname) {} AND {} = ANY ({})", scram, mark,
                    sql_array(not_among(sides.made("password"), present))));
    std::ranges::move(not_among(first.open().ask_column(statements), first.closed().ask_column(statements)),
                      std::back_inserter(changes));
    without_any = first.open().ask_column("SELECT rolname " + of_copied_roles + "rolpassword IS NULL");
    if (sides.order.open == Side::kTarget) {
      for (const std::string& role :
           first.open().ask_column("SELECT rolname " + of_copied_roles + "rolcanlogin AND rolpassword IS NULL"))
        changes.push_back(fmt::format("ALTER ROLE {} PASSWORD NULL", sql_name(role)));
    }
    hush(first.closed());
    first.closed().ask(first.claim() + joined(changes, ";\n"));
  }
  if (sides.order.open == Side::kTarget) return {};
  return not_among(
      first.closed().ask_column("SELECT rolname " + of_copied_roles + "rolcanlogin AND rolpassword IS NULL ORDER BY 1"),
      without_any);
}

std::string stamp_of_definitions(Sides& sides) {
  std::string stamps;
  for (Database& database : sides.databases) {
    for (const Side side : kBothSides) stamps += database.at(side).ask_one(std::string(kStamp)) + "\n";
  }
  Database& first = sides.databases.front();
  for (const Side side : kBothSides)
    stamps += joined(roles_and_databases(sides, first.at(side), sides.order.databases), "\n");
  if (sides.order.takes_all || sides.order.open == Side::kTarget)
    stamps += joined(databases_of_users(first.open()), "\n");
  // The inactive side's passwords are left out, because they change when we copy them.
  if (sides.is_superuser(sides.order.open))
    stamps += first.open().ask_one("SELECT sum(hashtextextended(rolpassword, oid::bigint)) FROM pg_authid");
  return node_files::mark_of(stamps + stamp_of_hba(sides));
}

}  // namespace matriarch::operations::importing
