// The cluster's part in `matriarch route pgbouncer`: a role with which the PgBouncer reads the users, a certificate,
// and its entry in each member's configuration file. Each step returns whether it has changed anything, or with
// `only_looks` whether it would.
#include "operations/steps/router_steps.hpp"

#include <algorithm>

#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/routers.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/own_files.hpp"
#include "node_files/passwords.hpp"
#include "node_files/tls_names.hpp"
#include "node_files/yaml_edit.hpp"
#include "operations/steps/steps.hpp"

namespace matriarch::operations {
namespace {

// ---- the PgBouncers' objects in the server ----
//
// Each has a role, and all share one database in which they read the users. So no dump of a user's database contains
// any object of ours.

// A pooler hides a client's address, and so bypasses pg_hba. Roles that could reach the server's files are therefore
// excluded, also if they could do so by SET ROLE, or before 16 by CREATEROLE. pg_shdepend has the grants of all
// databases, and built-in functions have the same OID in each.
constexpr std::string_view kPooledUsers = R"(
  WITH barred AS MATERIALIZED (
    SELECT oid FROM pg_authid
    WHERE rolsuper OR rolreplication OR rolcreaterole AND current_setting('server_version_num')::int < 160000
      OR rolname IN ('matriarch_pgbouncer', 'pg_read_server_files', 'pg_write_server_files', 'pg_execute_server_program')
    UNION SELECT refobjid FROM pg_shdepend
    WHERE dbid = ANY (ARRAY(SELECT oid FROM pg_database)) AND classid = 'pg_proc'::regclass AND deptype = 'a'
      AND objid = ANY (ARRAY(SELECT oid FROM pg_proc WHERE oid < 16384
        AND proname IN ('pg_read_file', 'pg_read_binary_file', 'lo_import', 'lo_export'))))
  SELECT oid, rolname, rolpassword FROM pg_authid asked
  WHERE rolcanlogin AND rolpassword IS NOT NULL AND COALESCE(rolvaliduntil > now(), true)
    AND NOT EXISTS (SELECT FROM barred WHERE pg_has_role(asked.oid, barred.oid, 'member')))";

// The lines of pg_hba.conf on disk; NULL if they are not in force, because a line is invalid (it has no type), or a
// file has changed since the last reload. `error` next to a type only warns that the line cannot match.
// pg_hba_file_rules() drops the quotes that turn a keyword into a name, so the file's own text is searched for them.
constexpr std::string_view kHbaOnDisk = R"sql(
  WITH line AS MATERIALIZED (
    SELECT r.*, COALESCE(to_jsonb(r)->>'file_name', current_setting('hba_file')) AS file
    FROM pg_hba_file_rules() WITH ORDINALITY r),
  file AS MATERIALIZED (
    SELECT file, string_to_array(encode(pg_read_binary_file(file, 0, 16777216, true), 'escape'), E'\n') AS texts,
      (pg_stat_file(file, true)).change BETWEEN pg_conf_load_time() AND clock_timestamp() AS has_changed
    FROM line GROUP BY file)
  SELECT CASE WHEN bool_and(type IS NOT NULL AND has_changed IS NOT TRUE) THEN COALESCE(jsonb_agg(jsonb_build_object(
      'type', type, 'database', database, 'user_name', user_name, 'address', address, 'netmask', netmask,
      'method', CASE WHEN auth_method IN ('scram-sha-256', 'md5', 'password', 'trust')
        AND NOT EXISTS (SELECT FROM unnest(options) one WHERE one LIKE 'clientcert%') THEN auth_method ELSE 'reject' END,
      'quotes_keyword', texts[line_number] ~ '^[^#]*"(all|sameuser|samerole|samegroup|replication|[+][^"]*)"')
    ORDER BY ordinality) FILTER (WHERE error IS NULL), '[]') END
  FROM line JOIN file USING (file))sql";

// pg_hba for a pooler: a line for each database, with groups and patterns expanded to names, which only the server
// knows. A method that needs more than a password becomes `reject`, since a pooler cannot pass it on. Where a keyword
// may be a name, a line that rejects applies to both meanings, and a line that admits is omitted.
constexpr std::string_view kPooledHba = R"(
  SELECT COALESCE(jsonb_agg(concat_ws(' ', line.type, place.word, who.words, line.address, line.netmask, line.method)
    ORDER BY line.ordinality, place.word, place.members_of), '[]')
  FROM ROWS FROM (jsonb_to_recordset(lines) AS (type text, database text[], user_name text[], address text,
      netmask text, method text, quotes_keyword bool)) WITH ORDINALITY line, unnest(line.database) given,
    LATERAL (
      SELECT given, NULL::oid WHERE given IN ('all', 'sameuser')
      UNION ALL SELECT '"' || replace(given, '"', '""') || '"', NULL
        WHERE given NOT IN ('all', 'sameuser', 'samerole', 'samegroup', 'replication') OR line.quotes_keyword
      UNION ALL SELECT '"' || replace(datname, '"', '""') || '"', CASE WHEN given NOT LIKE '/%' THEN r.oid END
        FROM pg_database LEFT JOIN pg_authid r ON rolname = datname
        WHERE datname !~ '[[:cntrl:]]' AND CASE WHEN given IN ('samerole', 'samegroup') THEN r.oid IS NOT NULL
          WHEN has_patterns AND given LIKE '/%' THEN datname::text ~ substr(given, 2) END
    ) place(word, members_of),
    LATERAL (
      SELECT CASE WHEN 'all' = ANY (line.user_name) AND place.members_of IS NULL THEN 'all' ELSE (
        SELECT string_agg('"' || replace(u.rolname, '"', '""') || '"', ',' ORDER BY u.rolname) FROM pooled u
        WHERE u.rolname !~ '[[:cntrl:]]' AND COALESCE(pg_has_role(u.oid, place.members_of, 'member'), true)
          AND EXISTS (SELECT FROM unnest(line.user_name) named WHERE named IN ('all', u.rolname::text) OR CASE
            WHEN named LIKE '+%'
              THEN pg_has_role(u.oid, (SELECT g.oid FROM pg_authid g WHERE g.rolname = substr(named, 2)), 'member')
            WHEN has_patterns AND named LIKE '/%' THEN u.rolname::text ~ substr(named, 2) END)) END
    ) who(words)
  WHERE line.type <> 'local' AND who.words IS NOT NULL AND (line.method = 'reject' OR line.quotes_keyword IS NOT TRUE))";

// The function is called several times a second, and returns no row while the stamp is the known one. A change that the
// roles' rows do not show, such as a password that expires, is picked up within 5 s. The function checks its caller
// itself, and so needs no grant. The row without a name identifies this run of the server, and has whatever else
// affects a connection attempt.
//
// PostgreSQL does not show the pg_hba that is in force. So the caller keeps it as `loaded`, from the first call after a
// reload, and the file on disk counts again only after the next reload without errors. A session that began after a
// reload sees an earlier reload time. `defaults` is a fingerprint of the reported settings that the caller's own
// session may not show.
constexpr std::string_view kUsersBody = R"(
DECLARE
  catalogs text := md5(concat(
    ARRAY(SELECT xmin FROM pg_database ORDER BY oid), ARRAY(SELECT xmin FROM pg_auth_members ORDER BY roleid, member),
    ARRAY(SELECT xmin FROM pg_db_role_setting ORDER BY setdatabase, setrole)));
  access text := md5(pg_postmaster_start_time()::text) || ' ' || md5(concat(pg_conf_load_time(), catalogs));
  console jsonb := COALESCE((SELECT to_jsonb(c) FROM matriarch.console c LIMIT 1), '{{}}');
  present text := md5(concat(access, console, ARRAY(SELECT xmin FROM pg_authid), floor(extract(epoch FROM now()) / 5)));
  has_patterns bool := current_setting('server_version_num')::int >= 160000;
  run text := split_part(access, ' ', 1);
  lines jsonb;
BEGIN
  IF NOT pg_has_role(session_user, 'matriarch_pgbouncer', 'member') THEN
    RAISE insufficient_privilege USING MESSAGE = 'only the PgBouncers of matriarch route may read the users';
  END IF;
  IF present = known THEN RETURN; END IF;
  IF (loaded->>'run' = run AND (loaded->>'at')::timestamptz >= pg_conf_load_time()) IS NOT TRUE THEN
    lines := COALESCE(({disk}), CASE WHEN loaded->>'run' = run THEN loaded->'lines' END);
    loaded := jsonb_strip_nulls(jsonb_build_object('run', run, 'at', pg_conf_load_time(), 'lines', lines,
      'defaults', (SELECT md5(string_agg(setting, ',' ORDER BY lower(name))) FROM pg_show_all_file_settings()
        WHERE applied AND lower(name) IN ('search_path', 'client_encoding', 'scram_iterations'))));
  END IF;
  lines := COALESCE(loaded->'lines', ({disk}));
  RETURN QUERY WITH pooled AS MATERIALIZED ({users})
    SELECT present, NULL::name, access, console || jsonb_build_object('catalogs', catalogs, 'loaded', loaded,
      'rules', md5(lines::text)) || CASE WHEN lines IS NULL THEN '{{}}' ELSE jsonb_build_object('hba', ({hba})) END
    UNION ALL SELECT present, rolname, rolpassword, NULL FROM pooled ORDER BY 2;
END)";
constexpr std::string_view kUsersFunction = R"(
CREATE SCHEMA IF NOT EXISTS matriarch;
GRANT USAGE ON SCHEMA matriarch TO PUBLIC;
CREATE TABLE IF NOT EXISTS matriarch.console (console_user text, console_verifier text);
DROP FUNCTION IF EXISTS matriarch.users(text), matriarch.users(text, jsonb);
CREATE FUNCTION matriarch.users(known text, loaded jsonb DEFAULT NULL)
  RETURNS TABLE (stamp text, usename name, passwd text, facts jsonb)
  LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS {body};
GRANT EXECUTE ON FUNCTION matriarch.users(text, jsonb) TO PUBLIC;
GRANT CONNECT ON DATABASE matriarch_pgbouncer TO matriarch_pgbouncer;
COMMENT ON DATABASE matriarch_pgbouncer IS 'The PgBouncers of matriarch route read the users here')";
// Whether a superuser owns the schema, and whether the poolers can use the function as intended.
constexpr std::string_view kStateOfFunction = R"(
SELECT owner.rolsuper, prosrc = {body} AND prosecdef AND (SELECT rolsuper FROM pg_roles WHERE oid = proowner)
  AND to_regclass('matriarch.console') IS NOT NULL AND has_database_privilege(poolers.oid, current_database(), 'connect')
  AND has_schema_privilege(poolers.oid, n.oid, 'usage') AND has_function_privilege(poolers.oid, f.oid, 'execute')
FROM pg_namespace n JOIN pg_roles owner ON owner.oid = nspowner
  LEFT JOIN pg_proc f ON f.oid = to_regprocedure('matriarch.users(text, jsonb)')
  LEFT JOIN pg_roles poolers ON poolers.rolname = 'matriarch_pgbouncer'
WHERE nspname = 'matriarch')";

// The role's search_path overrides one that a database's owner may set. Its frequent queries would fill a statement
// log.
constexpr std::string_view kPoolerRole = R"(
{verb} ROLE {role} LOGIN PASSWORD {verifier}; GRANT matriarch_pgbouncer TO {role};
ALTER ROLE {role} SET search_path = pg_catalog; ALTER ROLE {role} SET log_statement = none;
ALTER ROLE {role} SET log_min_duration_statement = -1; ALTER ROLE {role} SET log_duration = off)";

// Each returns whether it has changed anything, or with `only_looks` whether it would. Throws Failure.
struct PoolerLogins {
  const Node& node;
  bool only_looks;

  bool make_role(const std::string& name, const std::string& password) const;
  bool drop_role(const std::string& name) const;
  bool make_database() const;
  // Drops the database once no pooler has a role. It stays if somebody has put anything else there.
  bool drop_unused_database() const;

  // `rotate-secrets` stores the admin console's credentials in the database. They must match the members' files.
  bool mend_console() const;
};

bool make_function(const PoolerLogins& logins) {
  Session session(logins.node.login(model::kPoolers));
  session.ask("SET search_path = pg_catalog");
  const std::string body = sql_literal(fmt::format(kUsersBody, fmt::arg("users", kPooledUsers),
                                                   fmt::arg("hba", kPooledHba), fmt::arg("disk", kHbaOnDisk)));
  const auto found = session.ask(fmt::format(kStateOfFunction, fmt::arg("body", body)));
  if (!found.empty() && found[0][0] != "t")
    throw Failure(fmt::format("schema matriarch in database {} is not owned by a superuser: drop it", model::kPoolers));
  if (!found.empty() && found[0][1] == "t") return false;
  if (!logins.only_looks) session.ask(fmt::format(kUsersFunction, fmt::arg("body", body)));
  return true;
}

bool has_role(Session& session, const std::string& name) {
  return !session.ask("SELECT FROM pg_catalog.pg_roles WHERE rolname = " + sql_literal(name)).empty();
}

// Whether a superuser owns the poolers' database. Returns nothing if it does not exist.
std::optional<bool> is_database_a_superusers(Session& session) {
  const auto found = session.ask(
      "SELECT rolsuper FROM pg_catalog.pg_database JOIN pg_catalog.pg_roles r ON r.oid = datdba "
      "WHERE datname = 'matriarch_pgbouncer'");
  return found.empty() ? std::nullopt : std::optional(found[0][0] == "t");
}

bool PoolerLogins::make_role(const std::string& name, const std::string& password) const {
  Session session(node.login());
  const bool has_group = has_role(session, model::kPoolers), is_there = has_role(session, name);
  if (has_group && is_there) {
    const std::string stored = session.ask_one(
        "SELECT CASE WHEN rolcanlogin AND pg_catalog.pg_has_role(oid, 'matriarch_pgbouncer', 'usage') AND EXISTS ("
        "SELECT FROM pg_catalog.pg_db_role_setting WHERE setrole = oid AND 'log_statement=none' = ANY (setconfig)) "
        "THEN rolpassword END FROM pg_catalog.pg_authid WHERE rolname = " +
        sql_literal(name));
    if (node_files::verifies(stored, name, password)) return false;
  }
  if (only_looks) return true;
  if (!has_group) session.ask("CREATE ROLE matriarch_pgbouncer");
  const auto verifier = session.connection().encrypt_password(name, password, "scram-sha-256");
  if (!verifier) throw Failure("the password of " + name + " could not be encrypted");
  session.ask(fmt::format(kPoolerRole, fmt::arg("verb", is_there ? "ALTER" : "CREATE"),
                          fmt::arg("role", session.connection().identifier(name)),
                          fmt::arg("verifier", sql_literal(*verifier))));
  return true;
}

bool PoolerLogins::drop_role(const std::string& name) const {
  Session session(node.login());
  const bool is_there = has_role(session, name);
  if (is_there && !only_looks) session.ask("DROP ROLE " + session.connection().identifier(name));
  return is_there;
}

bool PoolerLogins::make_database() const {
  Session session(node.login());
  const auto is_ours = is_database_a_superusers(session);
  if (is_ours == false) throw Failure("database matriarch_pgbouncer is not owned by a superuser: rename it");
  if (!is_ours && only_looks) return true;
  if (!is_ours) session.ask("CREATE DATABASE matriarch_pgbouncer TEMPLATE template0");
  return make_function(*this);
}

bool PoolerLogins::drop_unused_database() const {
  Session session(node.login());
  if (is_database_a_superusers(session) != true ||
      !session.ask("SELECT FROM pg_catalog.pg_roles WHERE rolname LIKE 'matriarch\\_pgbouncer\\_%'").empty())
    return false;
  const std::string is_bare = ask_one(node.login(model::kPoolers), R"(SET search_path = pg_catalog;
SELECT ARRAY(SELECT oid FROM pg_proc WHERE oid >= 16384) = ARRAY[
    COALESCE(to_regprocedure('matriarch.users(text, jsonb)'), to_regprocedure('matriarch.users(text)'))::oid]
  AND NOT EXISTS (SELECT FROM pg_class WHERE oid >= 16384 AND relnamespace <> 'pg_toast'::regnamespace
    AND oid IS DISTINCT FROM to_regclass('matriarch.console'))
  AND NOT EXISTS (SELECT FROM pg_largeobject_metadata))");
  if (is_bare == "t" && !only_looks) session.ask("DROP DATABASE matriarch_pgbouncer (FORCE)");
  return is_bare == "t";
}

bool PoolerLogins::mend_console() const {
  const model::PgBouncerSettings& console = node.settings.pgbouncer;
  const auto told = ask(node.login(model::kPoolers), "SELECT console_user, console_verifier FROM matriarch.console");
  if (told.empty() ||
      (told[0][0] == console.username && node_files::verifies(told[0][1], told[0][0], console.password)))
    return false;
  if (!only_looks) tell_console_to_poolers(node);
  return true;
}

// ---- the steps ----

// The command of version 0.4.0 names only the host.
std::string role_in(const json::object& arguments) {
  if (arguments.contains("role")) return text_at(arguments, "role");
  return model::Router{text_at(arguments, "host") + "-pgbouncer", model::RouterKind::kPgbouncer}.role();
}

json::object describe_for_routers(const Node& node, const json::object& /*arguments*/) {
  const std::string guard = ask_one(node.login(), "SELECT pg_catalog.current_setting('matriarch.pools_guarded', true)");
  return {{"guards_pools", guard == "on"}};
}

// On the primary.
json::object admit_pooler(const Node& node, const json::object& arguments) {
  if (arguments.contains("in_each_database"))
    throw Failure("the command is from a release before 0.4.0: upgrade its package");
  const model::Settings& settings = node.settings;
  const PoolerLogins logins{node, model::flag_at(arguments, "only_looks")};
  const std::string role = role_in(arguments);
  bool has_changed = logins.make_role(role, text_at(arguments, "password"));
  const bool has_made_database = logins.make_database();
  has_changed = has_made_database || has_changed;
  if (!has_made_database || !logins.only_looks) has_changed = logins.mend_console() || has_changed;
  json::object answer{{"changed", has_changed}, {"role", role}, {"edition", model::kRouterEdition}};
  answer["max_connections"] = std::stoi(ask_one(node.login(), "SHOW max_connections"));
  if (!settings.pgbouncer.hosts.empty()) {
    answer["console_user"] = settings.pgbouncer.username;
    answer["console_password"] = settings.pgbouncer.password;
  }
  if (settings.authority_keyfile.empty()) return answer;
  const node_files::Authority authority = must(node_files::read_authority(settings));
  node_files::Subject subject{.name = text_at(arguments, "host"),
                              .hosts = must(node_files::parse_tls_names({text_at(arguments, "tls_names")})),
                              .is_only_server = true};
  answer["certificate"] =
      must(node_files::sign(text_at(arguments, "request"), subject, authority)) + authority.certificate;
  const auto used = settings.postgresql.parameters.find("ssl_cert_file");
  if (used != settings.postgresql.parameters.end() && used->second == settings.restapi.tls.certfile)
    answer["authority_of_servers"] = authority.certificate;
  return answer;
}

// On the primary.
json::object dismiss_pooler(const Node& node, const json::object& arguments) {
  const PoolerLogins logins{node, model::flag_at(arguments, "only_looks")};
  const bool had_role = logins.drop_role(role_in(arguments));
  return {{"changed", logins.drop_unused_database() || had_role}};
}

// `route pgbouncer` of 0.4.0 ends with this request, and fails without a reply.
json::object tidy_after_poolers(const Node& /*node*/, const json::object& /*arguments*/) {
  return {{"databases", json::array()}};
}

json::object list_pooler(const Node& node, const json::object& arguments) {
  const model::HostPort address{text_at(arguments, "address"), arguments.at("port").to_number<std::uint16_t>()};
  const settings::Loaded loaded = settings::load(node.source);
  const json::object before = model::object_at(model::object_at(loaded.raw, "matriarch"), "pgbouncer");
  const auto& hosts = node.settings.pgbouncer.hosts;
  const bool removes = model::flag_at(arguments, "remove");
  json::array listed;
  const auto list = [&](const model::HostPort& one) { listed.emplace_back(model::host_and_port(one)); };
  for (const auto& one : hosts) {
    if (!removes || one != address) list(one);
  }
  if (!removes && !std::ranges::contains(hosts, address)) list(address);
  json::object section = before;
  if (listed.size() != hosts.size()) section["hosts"] = listed;
  if (!removes && node.settings.pgbouncer.username != text_at(arguments, "username"))
    section["username"] = text_at(arguments, "username");
  if (!removes && node.settings.pgbouncer.password != text_at(arguments, "password"))
    section["password"] = text_at(arguments, "password");
  if (section == before) return {{"changed", false}};

  write_pooler_section(node, listed.empty() ? json::object() : section, model::flag_at(arguments, "only_looks"));
  return {{"changed", true}};
}

}  // namespace

void make_database_of_poolers(const Node& node) {
  PoolerLogins{node, false}.make_database();
}

void tell_console_to_poolers(const Node& node) {
  Session server(node.login());
  if (is_database_a_superusers(server) != true) return;
  make_database_of_poolers(node);
  const model::PgBouncerSettings& console = node.settings.pgbouncer;
  Session session(node.login(model::kPoolers));
  std::string change = "DELETE FROM matriarch.console";
  if (!console.hosts.empty()) {
    const auto verifier = session.connection().encrypt_password(console.username, console.password, "scram-sha-256");
    if (!verifier) throw Failure("the password of " + console.username + " could not be encrypted");
    change += fmt::format("; INSERT INTO matriarch.console VALUES ({}, {})", sql_literal(console.username),
                          sql_literal(*verifier));
  }
  session.ask(change);
}

void write_pooler_section(const Node& node, const json::object& section, bool only_looks) {
  const settings::Loaded loaded = settings::load(node.source);
  const bool has_section = !model::object_at(model::object_at(loaded.raw, "matriarch"), "pgbouncer").empty();
  const std::string path = node_files::home_of(node.source, loaded, has_section ? "matriarch.pgbouncer.hosts" : "name");
  const auto text =
      node_files::with_own_section(must(node_files::read_own_configuration(node.source, path)), "pgbouncer", section);
  if (!text)
    throw Failure(
        fmt::format("could not edit matriarch.pgbouncer in {}: its YAML cannot be edited line by line", path));
  if (!only_looks) must(node_files::rewrite({{path, *text}}));
}

std::vector<StepWork> router_steps() {
  using RouterStep = Step<Options, Options>;
  return {{RouterStep{"describe-for-routers", Guard::kOnFiles}, describe_for_routers},
          {RouterStep{"admit-pooler", Guard::kOnFiles}, admit_pooler},
          {RouterStep{"dismiss-pooler", Guard::kOnFiles}, dismiss_pooler},
          {RouterStep{"tidy-after-poolers", Guard::kOnFiles}, tidy_after_poolers},
          {RouterStep{"list-pooler", Guard::kOnFiles}, list_pooler}};
}

}  // namespace matriarch::operations
