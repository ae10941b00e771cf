#include "operations/steps/import/obstacles.hpp"

#include <set>

#include "checks/words.hpp"
#include "node_files/node_file.hpp"
#include "operations/steps/import/client_access.hpp"
#include "operations/steps/import/closing.hpp"
#include "operations/steps/import/definitions.hpp"
#include "operations/steps/import/findings.hpp"
#include "operations/steps/import/meaning.hpp"
#include "operations/steps/import/replication.hpp"
#include "operations/steps/import/source_cluster.hpp"
#include "operations/steps/import/standbys.hpp"
#include "operations/steps/import/users_code.hpp"
#include "operations/steps/sandbox.hpp"
#include "system/file.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr const char* kInsufficientPrivilege = "42501";

constexpr std::string_view kWithFullIdentity = R"(
SELECT name FROM imported WHERE relreplident = 'f' OR NOT has_identity AND spare_key IS NULL ORDER BY 1)";

// Expressions that are evaluated for each new row, and call a user-defined function without its own search_path.
constexpr std::string_view kComputedByFunctions = R"(
SELECT name, expression, string_agg(DISTINCT p.oid::regprocedure::text, ', '), relowner::regrole FROM (
  SELECT conrelid, 'pg_constraint'::regclass, oid, pg_get_expr(conbin, conrelid) FROM pg_constraint WHERE contype = 'c'
  UNION ALL SELECT indrelid, 'pg_class'::regclass, indexrelid,
    concat_ws(', ', pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid)) FROM pg_index
  UNION ALL SELECT adrelid, 'pg_attrdef'::regclass, d.oid, pg_get_expr(adbin, adrelid) FROM pg_attrdef d
    JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum AND attgenerated <> ''
) computed (of_table, catalog, object, expression) JOIN imported i ON i.oid = of_table
JOIN pg_depend ON classid = catalog AND objid = object AND refclassid = 'pg_proc'::regclass
JOIN pg_proc p ON p.oid = refobjid AND coalesce(proconfig::text, '') !~ 'search_path=' GROUP BY 1, 2, 4)";

// Tables of extensions that we cannot publish, each with the condition for the rows that users have added.
constexpr std::string_view kTablesOfProvider = R"(
SELECT c.oid::regclass, condition FROM pg_extension, unnest(extconfig, extcondition) AS config (listed, condition)
JOIN pg_class c ON c.oid = listed WHERE relkind = 'r' AND NOT pg_has_role(relowner, 'usage'))";

// If the import's role is not a superuser, these roles are created as names only.
constexpr std::string_view kRolesAboveUs = R"(
SELECT rolname FROM pg_roles WHERE NOT current_setting('is_superuser')::bool AND (rolsuper OR rolname ~ '{}') ORDER BY 1)";

// Objects that run with their owner's privileges, where the owner is not a superuser but has the same name as this
// cluster's superuser.
constexpr std::string_view kWouldGainRights = R"(
WITH owner AS (SELECT oid, rolbypassrls FROM pg_roles WHERE rolname = {} AND NOT rolsuper)
SELECT ev_class::regclass::text  -- a view or a rule on a table with row security
FROM pg_rewrite rule JOIN pg_class c ON c.oid = ev_class JOIN owner ON owner.oid = c.relowner
  JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = rule.oid AND refclassid = 'pg_class'::regclass
  JOIN pg_class guarded ON guarded.oid = refobjid AND guarded.relrowsecurity
WHERE NOT rolbypassrls AND (guarded.relforcerowsecurity OR NOT pg_has_role(owner.oid, guarded.relowner, 'usage'))
  AND NOT (ev_type = '1' AND coalesce(c.reloptions::text, '') ~ 'security_invoker=(t|on|y|1)')
UNION
SELECT ev_class::regclass::text  -- or on one that its owner may not read; pg_depend does not list the catalogs
FROM pg_rewrite JOIN pg_class c ON c.oid = ev_class JOIN owner ON owner.oid = c.relowner,
  regexp_matches(ev_action::text, ':relid ([1-9]\d*)', 'g') used
WHERE NOT has_any_column_privilege(owner.oid, used[1]::oid, 'select')
UNION
SELECT p.oid::regprocedure::text FROM pg_proc p JOIN owner ON owner.oid = proowner
WHERE prosecdef AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e')
ORDER BY 1)";

constexpr std::string_view kLimitsOfTime = R"(SET search_path = pg_catalog;
SELECT format('ALTER ROLE %I SET %s = 0', current_user, name) FROM pg_settings
WHERE name IN ('statement_timeout', 'transaction_timeout') AND setting <> '0'
  OR name = 'idle_in_transaction_session_timeout' AND CASE WHEN vartype = 'integer' THEN setting::bigint END BETWEEN 1 AND 3600000)";

// Without these libraries, no session of that role or database can start.
constexpr std::string_view kLibrariesOfSessions = R"(
SELECT DISTINCT CASE WHEN entry ~ '^local' AND word[1] !~ '/' THEN '$libdir/plugins/' ELSE '' END || word[1]
FROM pg_db_role_setting, unnest(setconfig) entry, regexp_matches(substr(entry, strpos(entry, '=') + 1), '[^", ]+', 'g') word
WHERE entry ~ '^(local|session)_preload_libraries=' AND setrole::regrole::text <> ALL ({})
  AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))";

constexpr std::string_view kMaySubscribe = R"(
SELECT current_setting('is_superuser')::bool OR coalesce(pg_has_role(to_regrole('pg_create_subscription'), 'usage'), false))";

// The server's error for the query, or empty if the query succeeds.
std::string refusal_of(Session& session, const std::string& query) {
  try {
    session.ask("SET TRANSACTION READ ONLY; " + query);
    return {};
  } catch (const QueryFailed& failure) {
    if (failure.sqlstate.empty()) throw;
    return failure.what();
  }
}

// The same for a query that calls functions of `owner`. A superuser runs them with only that role's privileges, so a
// privilege error says nothing about the copy, and is ignored.
std::string refusal_as_owner(Session& session, const std::string& owner, const std::string& query) {
  if (session.ask_one("SHOW is_superuser") != "on") return refusal_of(session, query);
  std::string refusal;
  session.ask("BEGIN");
  try {
    Sandbox(session, owner).run("SET LOCAL transaction_read_only = on; " + query);
  } catch (const QueryFailed& failure) {
    if (failure.sqlstate.empty()) throw;
    if (failure.sqlstate != kInsufficientPrivilege) refusal = failure.what();
  }
  session.ask("ROLLBACK");
  return refusal;
}

std::int64_t number_from(Session& session, const std::string& expression) {
  return std::stoll(session.ask_one("SELECT " + expression));
}

// Every server has a database postgres, so it counts only if it has tables.
Words databases_in_use(const Sides& sides, Side side, Session& server) {
  Words names = databases_of_users(server);
  const std::string tables = std::string(kWithImportedTables) + "SELECT FROM imported WHERE NOT is_extensions LIMIT 1";
  if (has(names, "postgres") && ask(sides.login(side, "postgres"), tables).empty()) std::erase(names, "postgres");
  return names;
}

// Reads the source using only its connection string, and completes the plan.
void make_plan(const Node& node, ImportOrder& order, ImportFindings& found) {
  Session source(Sides(node, order).remote_login(Side::kSource, {}));
  source.ask("SET search_path = pg_catalog");  // otherwise any role's operator could override a built-in one
  order.source_version = source.connection().server_version();
  Session target(node.login());
  const int version = target.connection().server_version();
  if (order.source_version < 130000 || order.source_version / 10000 > version / 10000)
    throw Failure(fmt::format(
        "the source runs PostgreSQL {}. It must run version 13 or later, and none newer than this cluster's version {}",
        order.source_version / 10000, version / 10000));
  const std::string system = "SELECT system_identifier FROM pg_control_system()";
  if (source.ask_one(system) == target.ask_one(system))
    throw Failure("--from points to this cluster, or to a copy of it");
  if (source.ask_one("SELECT pg_is_in_recovery()") == "t")
    throw Failure("--from points to a standby. Specify the primary");
  order.is_superuser = source.ask_one("SHOW is_superuser") == "on";
  order.has_way_back = source.ask_one(std::string(kMaySubscribe)) == "t";
  order.has_unlimited_slots = source.ask_one("SHOW max_slot_wal_keep_size") == "-1";

  const Words all = databases_of_users(source);
  if (const Words unknown = without(order.databases, all); !unknown.empty())
    throw Failure(fmt::format("database {} does not exist on the source. Its databases are: {}", joined(unknown, ", "),
                              joined(all, ", ")));
  order.takes_all = order.databases.empty();
  if (order.takes_all) order.databases = databases_in_use(Sides(node, order), Side::kSource, source);
  if (order.databases.empty()) throw Failure("the source has no database with tables");
  if (const Words rest = without(all, order.databases); !rest.empty())
    found.notes.push_back("These databases will not be imported, and stay available on the source: " +
                          joined(rest, ", "));

  if (const Words templates = source.ask_column(
          "SELECT datname FROM pg_database WHERE (datistemplate OR NOT datallowconn) AND datname !~ '^template[01]$'");
      !templates.empty())
    found.losses.push_back("databases that are templates or do not allow connections: " + joined(templates, ", "));
  if (const Words admins = source.ask_column("SELECT rolname FROM pg_roles WHERE rolcreaterole AND NOT rolsuper");
      !admins.empty() && order.source_version < 160000 && version >= 160000)
    found.losses.push_back(fmt::format(
        "the privilege of {} to alter other roles: PostgreSQL 16 and later require ADMIN OPTION on each role",
        joined(admins, ", ")));

  const Words roles = source.ask_column("SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_'");
  if (const Words unknown = without(order.left_out, roles); !unknown.empty())
    throw Failure("--leave-out: the source has no role " + joined(unknown, ", "));
  if (const Words unknown = without(order.trusted_roles, roles); !unknown.empty())
    throw Failure("--trust-functions-of: the source has no role " + joined(unknown, ", "));
  order.may_stay = order.left_out;
  std::ranges::copy(without(source.ask_column(fmt::format(kRolesAboveUs, kOfProvider)), order.left_out),
                    std::back_inserter(order.left_out));
  order.own_roles = target.ask_column("SELECT rolname FROM pg_roles WHERE rolname !~ '^pg_' ORDER BY 1");
  const Words of_both = without(order.own_roles, without(order.own_roles, roles));
  Words in_the_way = without(without(of_both, roles_of_members(node)), order.left_out);
  std::erase_if(in_the_way, [](const std::string& role) { return role.starts_with("matriarch_pgbouncer"); });
  if (!in_the_way.empty())
    found.obstacles.push_back(
        fmt::format("these roles of the source already exist in this cluster: {}. Drop them here, or keep them "
                    "unchanged with --leave-out",
                    joined(in_the_way, ", ")));
  if (!of_both.empty())
    found.losses.push_back(
        fmt::format("the source's passwords, privileges and memberships for {}: this cluster keeps its own",
                    joined(of_both, ", ")));
  if (const Words names = without(order.left_out, of_both); !names.empty())
    found.losses.push_back("the credentials and privileges of " + joined(names, ", "));
}

// Each database needs a slot and a WAL sender, and a worker on the other side. A snapshot, or the copy of a table that
// is added later, needs one more of each.
void check_server(const Sides& sides, Side side, Session& server, Words& obstacles) {
  const std::int64_t needed = std::ssize(sides.databases) + 2;
  const bool subscribes = side == Side::kTarget || sides.order.has_way_back;
  Words settings;
  if (server.ask_one("SHOW wal_level") != "logical") settings.emplace_back("wal_level=logical");
  const auto require_room = [&](const char* parameter, const std::string& used) {
    const std::int64_t least = number_from(server, used) + needed;
    if (number_from(server, fmt::format("current_setting('{}')", parameter)) < least)
      settings.push_back(fmt::format("{}={}", parameter, least));
  };
  require_room("max_replication_slots", "count(*) FROM pg_replication_slots");
  require_room("max_wal_senders", "count(*) FROM pg_stat_replication");
  if (subscribes) require_room("max_logical_replication_workers", "count(pid) - 1 FROM pg_stat_subscription");
  if (subscribes) require_room("max_worker_processes", "1");
  if (subscribes && server.connection().server_version() >= 180000) require_room("max_active_replication_origins", "0");
  if (mentions(server.ask_one("SHOW synchronous_standby_names"), "*"))
    obstacles.push_back(
        fmt::format("synchronous_standby_names on {} contains *, so commits could wait for the import's subscription. "
                    "List the standbys by name",
                    title_of(side)));
  if (settings.empty()) return;
  obstacles.push_back(side == Side::kSource ? fmt::format("the source needs {}, followed by a restart. A managed "
                                                          "service may call this enabling logical replication",
                                                          fmt::join(settings, ", "))
                                            : fmt::format("this cluster needs different settings. Run: {{matriarch}} "
                                                          "edit-config --force -p {} && {{matriarch}} rolling-restart",
                                                          fmt::join(settings, " -p ")));
}

void check_rights(Sides& sides, Words& obstacles) {
  Database& first = sides.databases.front();
  if (first.at(Side::kSource).ask_one("SELECT pg_has_role('pg_signal_backend', 'usage')") != "t")
    obstacles.emplace_back("the --from role cannot terminate sessions. GRANT pg_signal_backend to it");
  std::set<std::string> limits;
  for (const Database& database : sides.databases) {
    // Replication connections cannot be given options, so these timeouts apply to them.
    for (const std::string& limit :
         ask_column(sides.remote_login(Side::kSource, database.name), std::string(kLimitsOfTime)))
      limits.insert(limit);
  }
  for (const std::string& limit : limits)
    obstacles.push_back("a timeout would abort the copy of a table. Run on the source: " + limit);
  Login sender = sides.remote_login(Side::kSource, first.name);
  sender["replication"] = "database";
  if (const std::string why = failure_of([&] { ask(sender, "IDENTIFY_SYSTEM"); }); !why.empty())
    obstacles.push_back(
        fmt::format("the --from role cannot open a replication connection ({}). Give it REPLICATION, or your "
                    "provider's replication role",
                    why));
}

void check_that_target_is_empty(Sides& sides, Session& target, Words& obstacles) {
  const Words others = target.ask_column(
      "SELECT datname FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1', "
      "'matriarch_pgbouncer')");
  if (!others.empty())
    obstacles.push_back(fmt::format("this cluster is not empty: it has the database {}. Import into a new cluster",
                                    joined(others, ", ")));
  const auto home = std::ranges::find(sides.databases, "postgres", &Database::name);
  if (home == sides.databases.end()) return;
  if (has_contents(home->at(Side::kTarget)))
    obstacles.emplace_back("this cluster is not empty: its database postgres is in use. Import into a new cluster");
  const int version = target.connection().server_version();
  if (const std::string locale = locale_clause(home->at(Side::kSource), version);
      locale != locale_clause(home->at(Side::kTarget), version))
    obstacles.push_back(
        fmt::format("the source's database postgres has {}. Create this cluster with the same --encoding and --locale",
                    locale.substr(locale.find("ENCODING"))));
}

void check_database(Database& database, ImportFindings& found) {
  Words obstacles = obstacles_in(database, Side::kSource);
  add_findings(database, Side::kSource, Topic::kObstacleOfStart, obstacles);
  if (obstacles.empty()) {
    if (const std::string why = failure_of([&] { dump_schema(database.sides, Side::kSource, database.name); });
        !why.empty())
      obstacles.push_back(fmt::format("{}: could not dump the schema. {}", database.name, why));
  }
  std::ranges::move(obstacles, std::back_inserter(found.obstacles));
  add_findings(database, Side::kSource, Topic::kLoss, found.losses);
  add_findings(database, Side::kSource, Topic::kChange, found.changes);
  add_findings(database, Side::kSource, Topic::kNote, found.notes);
  if (const Words functions = users_functions(database, Side::kSource).as_owner; !functions.empty())
    found.notes.push_back(
        fmt::format("{}: these functions will run as the owner of their table: {}", database.name, some_of(functions)));
}

void check_databases(Sides& sides, ImportFindings& found) {
  std::map<std::string, ImportFindings> by_database;
  for (const Database& database : sides.databases) by_database[database.name];
  sides.in_parallel([&](Database& database) {
    tell_progress("checking database " + database.name);
    check_database(database, by_database.at(database.name));
  });
  for (const auto& [name, its] : by_database) {
    for (const auto list :
         {&ImportFindings::obstacles, &ImportFindings::losses, &ImportFindings::changes, &ImportFindings::notes})
      (found.*list).append_range(its.*list);
  }
}

void describe_changes(Sides& sides, ImportFindings& found) {
  const ImportOrder& order = sides.order;
  found.changes.insert(
      found.changes.begin(),
      {"each database gets a schema and a publication named matriarch_import, and a replication slot that retains WAL "
       "until this cluster has received it",
       fmt::format("the initial copy reads up to {} tables at a time, and holds back VACUUM while it runs", order.jobs),
       "before a cutover, writes to each table are blocked once, usually for milliseconds",
       "at the cutover, CONNECT is revoked and sessions are terminated"});
  if (order.has_way_back)
    found.changes.emplace_back(
        "after the cutover, the source subscribes to this cluster, and keeps receiving its changes");
  else
    found.notes.emplace_back(
        "Rollback will not be possible after the cutover. It requires a superuser on the source or, in PostgreSQL 16 "
        "and later, the role pg_create_subscription.");
  if (order.has_unlimited_slots)
    found.notes.emplace_back(
        "Warning: max_slot_wal_keep_size is not set on the source. If this cluster is down for a long time, the "
        "import's slots will fill the source's disk with WAL. Set the limit on the source, and reload it.");
  found.losses.emplace_back("server settings for memory, logging and the like: this cluster keeps its own");
  found.losses.emplace_back(
      order.is_superuser ? "passwords that are stored as MD5 hashes: set them in this cluster before the cutover"
                         : "passwords, which only a superuser can read: set them in this cluster before the cutover");
  found.notes.push_back(
      fmt::format("These roles cannot be locked out of the source: {}. The cutover is refused while they have sessions "
                  "in the imported databases, and `status` reports RISK if they write afterwards. If one belongs to "
                  "your provider, name it with --leave-out now.",
                  joined(never_locked_out(sides, sides.databases.front().at(Side::kSource)), ", ")));
}

}  // namespace

Words obstacles_in(Database& database, Side side) {
  Words lines;
  add_findings(database, side, Topic::kObstacle, lines);
  Session& session = database.at(side);
  const std::string& superuser = database.sides.node.settings.postgresql.superuser.username;
  if (const Words names = session.ask_column(fmt::format(kWouldGainRights, sql_literal(superuser))); !names.empty())
    lines.push_back(
        fmt::format("{}: {} is a superuser in this cluster, so these views and functions would gain superuser "
                    "privileges: {}. Change their owner",
                    database.name, superuser, joined(names, ", ")));
  if (const std::string why = why_code_is_untrusted(database, side); !why.empty()) lines.push_back(why);
  if (!lines.empty()) return lines;  // the checks below read the tables
  for (const std::string& table : session.ask_column(kWithImportedTables + std::string(kWithFullIdentity))) {
    if (const std::string why = refusal_of(session, "EXPLAIN SELECT DISTINCT * FROM ONLY " + table); !why.empty())
      lines.push_back(fmt::format("{}: {} needs a primary key, because its rows cannot be compared for equality: {}",
                                  database.name, table, why));
  }
  // Replication runs without a search_path, as this session does.
  for (const Words& row : session.ask(kWithImportedTables + std::string(kComputedByFunctions))) {
    if (const std::string why =
            refusal_as_owner(session, row[3], fmt::format("SELECT {} FROM ONLY {} LIMIT 100", row[1], row[0]));
        !why.empty())
      lines.push_back(fmt::format("{}: the copy of {} would fail ({}). Use ALTER FUNCTION {} SET search_path",
                                  database.name, row[0], why, row[2]));
  }
  for (const Words& row : session.ask(std::string(kTablesOfProvider))) {
    if (!session.ask(fmt::format("SELECT FROM {} {} LIMIT 1", row[0], row[1])).empty())
      lines.push_back(
          fmt::format("{}: extension table {} contains your rows, but the --from role is not a member of its owner. "
                      "Remove the rows, and add them again after the cutover",
                      database.name, row[0]));
  }
  return lines;
}

// A database that exists on both sides is assumed to have been copied manually.
std::string why_databases_stay_behind(Sides& sides) {
  const ImportOrder& order = sides.order;
  if (order.open == Side::kSource && !order.takes_all) return {};
  Database& first = sides.databases.front();
  const Words names = without(without(databases_in_use(sides, order.open, first.open()), order.databases),
                              databases_in_use(sides, other(order.open), first.closed()));
  if (names.empty()) return {};
  return fmt::format(
      "These databases exist only on {}, and are not part of the import: {}. Drop them, or stop writing to them and "
      "copy them with pg_dump --create",
      title_of(order.open), joined(names, ", "));
}

ImportFindings check_import(const Node& node, const ImportOrder& asked) {
  ImportFindings found;
  ImportOrder order = asked;
  try {
    make_plan(node, order, found);
  } catch (const QueryFailed& failure) {
    throw Failure(
        fmt::format("could not read from the source: {}. Check --from, the password (--password-file or PGPASSWORD), "
                    "and the source's pg_hba",
                    failure.what()));
  }
  Sides sides(node, order);
  Session target(sides.login(Side::kTarget));
  check_server(sides, Side::kSource, sides.databases.front().at(Side::kSource), found.obstacles);
  check_server(sides, Side::kTarget, target, found.obstacles);
  check_rights(sides, found.obstacles);
  check_that_target_is_empty(sides, target, found.obstacles);
  check_databases(sides, found);
  if (const std::string why = why_standbys_are_hidden(sides, sides.databases.front().at(Side::kSource)); !why.empty())
    found.notes.push_back(why);
  describe_changes(sides, found);
  check_source_cluster(sides, found);
  found.plan = static_cast<const ImportPlan&>(order);
  found.plan.key = must(node_files::make_password());
  plan_settings(sides, found);
  plan_hba(sides, found);
  return found;
}

Remarks check_member(const Node& node, const ImportOrder& order) {
  Sides sides(node, order);
  Session own(node.login());
  const Words available = own.ask_column("SELECT name FROM pg_available_extensions");
  Remarks lacks;
  std::uint64_t bytes = 0;
  for (Database& database : sides.databases) {
    Session& source = database.at(Side::kSource);
    if (const Words missing = without(source.ask_column("SELECT extname FROM pg_extension"), available);
        !missing.empty())
      lacks.lines.push_back(fmt::format("{} needs the extension {}. Install it", database.name, joined(missing, ", ")));
    for (const std::string& locale : source.ask_column(
             "SELECT unnest(ARRAY[datcollate, datctype]::text[]) FROM pg_database WHERE datname = current_database() "
             "UNION SELECT collcollate FROM pg_collation WHERE collprovider = 'c' AND collcollate <> '' AND (oid IN "
             "(SELECT attcollation FROM pg_attribute) OR collnamespace <> 'pg_catalog'::regnamespace)")) {
      if (!refusal_of(own, "SET LOCAL lc_time = " + sql_literal(locale)).empty())
        lacks.lines.push_back(
            fmt::format("{} needs the locale {}. Install it, and restart PostgreSQL", database.name, locale));
    }
    for (const std::string& library : source.ask_column(fmt::format(kLibrariesOfSessions, sql_array(order.left_out)))) {
      if (const std::string why = failure_of([&] { ask(node.login(), "LOAD " + sql_literal(library)); }); !why.empty())
        lacks.lines.push_back(fmt::format(
            "sessions in {} preload the library {}, which cannot be loaded ({}). Install it, or RESET the setting",
            database.name, library, why));
    }
    bytes += std::stoull(source.ask_one("SELECT pg_database_size(current_database())"));
  }
  for (const auto& [name, value] : order.settings) {
    if (const std::string why =
            refusal_of(own, fmt::format("SELECT set_config('{}', {}, true)", name, sql_literal(value)));
        !why.empty())
      lacks.lines.push_back(fmt::format(
          "the source's value of {} cannot be set on this member ({}). Install what is missing", name, why));
  }
  if (const std::uint64_t room = must(system::free_space(node.data())); room < bytes)
    lacks.lines.push_back(
        fmt::format("not enough disk space: the source's databases take {}, but only {} is free on this member. Add or "
                    "free up disk space",
                    checks::bytes_text(bytes), checks::bytes_text(room)));
  return lacks;
}

}  // namespace matriarch::operations::importing
