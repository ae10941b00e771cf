// The cluster's part in `matriarch route pgbouncer`: a login for its auth_query, a certificate, and its place in each
// member's file. Each step says whether it has changed anything, or with `only_looks` whether it would.
#include <algorithm>

#include "operations/steps/session.hpp"
#include "operations/steps/steps.hpp"
#include "settings/reader.hpp"
#include "setup/own_files.hpp"
#include "setup/passwords.hpp"
#include "setup/tls_names.hpp"
#include "setup/yaml_edit.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// A pooler hides where a client comes from, and so gets past pg_hba: who could reach the server's files, also by SET
// ROLE or before 16 by CREATEROLE, stays outside. It checks its caller too, for default privileges and restores grant
// it to others.
constexpr std::string_view kLoginQuery = R"(
  SELECT rolname, rolpassword FROM pg_authid asked
  WHERE rolname = $1 AND rolcanlogin AND rolpassword IS NOT NULL AND COALESCE(rolvaliduntil > now(), true)
    AND pg_has_role(session_user, 'matriarch_pgbouncer', 'member')
    AND NOT EXISTS (
      SELECT FROM pg_authid other WHERE pg_has_role(asked.oid, other.oid, 'member') AND (
        other.rolsuper OR other.rolreplication OR other.rolcreaterole AND current_setting('server_version_num')::int < 160000
        OR has_function_privilege(other.oid, 'pg_read_binary_file(text)', 'execute')
        OR other.rolname IN ('matriarch_pgbouncer', 'pg_read_server_files', 'pg_write_server_files', 'pg_execute_server_program')))
)";
constexpr std::string_view kLoginFunction = R"(
CREATE SCHEMA IF NOT EXISTS matriarch_pgbouncer;
DROP FUNCTION IF EXISTS matriarch_pgbouncer.login(name);
CREATE FUNCTION matriarch_pgbouncer.login(name) RETURNS TABLE (usename name, passwd text)
  LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS {query};
REVOKE ALL ON FUNCTION matriarch_pgbouncer.login(name) FROM PUBLIC;
GRANT CONNECT ON DATABASE {database} TO matriarch_pgbouncer;
GRANT USAGE ON SCHEMA matriarch_pgbouncer TO matriarch_pgbouncer;
GRANT EXECUTE ON FUNCTION matriarch_pgbouncer.login(name) TO matriarch_pgbouncer)";
// Whether the schema is a superuser's, and whether the poolers can use the function as it is meant.
constexpr std::string_view kStateOfFunction = R"(
SELECT owner.rolsuper, prosrc = {query} AND prosecdef AND (SELECT rolsuper FROM pg_roles WHERE oid = proowner)
  AND has_database_privilege(poolers.oid, current_database(), 'connect')
  AND has_schema_privilege(poolers.oid, n.oid, 'usage') AND has_function_privilege(poolers.oid, f.oid, 'execute')
FROM pg_namespace n JOIN pg_roles owner ON owner.oid = nspowner
  LEFT JOIN pg_proc f ON f.oid = to_regprocedure('matriarch_pgbouncer.login(name)')
  LEFT JOIN pg_roles poolers ON poolers.rolname = 'matriarch_pgbouncer'
WHERE nspname = 'matriarch_pgbouncer')";

bool is_asked(const json::object& arguments, std::string_view flag) {
  const auto* value = arguments.if_contains(flag);
  return value != nullptr && *value == true;
}

// Names are cut at 63 bytes.
std::string role_of_pooler(const json::object& arguments) {
  return ("matriarch_pgbouncer_" + text_at(arguments, "host")).substr(0, 63);
}

bool has_role(Session& session, const std::string& name) {
  return !session.ask("SELECT FROM pg_catalog.pg_roles WHERE rolname = " + sql_literal(name)).empty();
}

// Its search_path wins over that which the owner of a database may set.
bool make_pooler_role(const Node& node, const json::object& arguments) {
  Session session(node.login());
  const std::string name = role_of_pooler(arguments), role = session.connection().identifier(name);
  const std::string password = text_at(arguments, "password");
  const bool has_group = has_role(session, "matriarch_pgbouncer"), is_there = has_role(session, name);
  if (has_group && is_there) {
    const std::string stored = session.ask_one(
        "SELECT CASE WHEN rolcanlogin AND pg_catalog.pg_has_role(oid, 'matriarch_pgbouncer', 'usage') THEN rolpassword "
        "END "
        "FROM pg_catalog.pg_authid WHERE rolname = " +
        sql_literal(name));
    if (setup::verifies(stored, name, password)) return false;
  }
  if (is_asked(arguments, "only_looks")) return true;
  if (!has_group) session.ask("CREATE ROLE matriarch_pgbouncer");
  const auto verifier = session.connection().encrypt_password(name, password, "scram-sha-256");
  if (!verifier) throw Failed("the password of " + name + " could not be encrypted");
  session.ask(fmt::format(
      "{0} ROLE {1} LOGIN PASSWORD {2}; GRANT matriarch_pgbouncer TO {1}; ALTER ROLE {1} SET search_path = pg_catalog",
      is_there ? "ALTER" : "CREATE", role, sql_literal(*verifier)));
  return true;
}

bool make_login_function(const Node& node, const std::string& database, bool only_looks) {
  Session session(node.login(database));
  session.ask("SET search_path = pg_catalog");
  const std::string query = sql_literal(std::string(kLoginQuery));
  const auto found = session.ask(fmt::format(kStateOfFunction, fmt::arg("query", query)));
  if (!found.empty() && found[0][0] != "t")
    throw Failed(fmt::format("the schema matriarch_pgbouncer in {} belongs to no superuser: drop it", database));
  if (!found.empty() && found[0][1] == "t") return false;
  if (only_looks) return true;
  session.ask(fmt::format(kLoginFunction, fmt::arg("query", query),
                          fmt::arg("database", session.connection().identifier(database))));
  return true;
}

setup::Authority authority_of(const model::Settings& settings) {
  constexpr std::size_t kLongestPem = 64 << 10;
  return {must(system::read_file(settings.restapi.tls.cafile, kLongestPem)),
          must(system::read_file(settings.authority_keyfile, kLongestPem))};
}

// On the primary.
json::object admit_pooler(const Node& node, const json::object& arguments) {
  const model::Settings& settings = node.settings;
  bool has_changed = make_pooler_role(node, arguments);
  const std::string home = settings.postgresql.database;
  for (const std::string& database : is_asked(arguments, "in_each_database") ? node.databases() : Words{home})
    has_changed = make_login_function(node, database, is_asked(arguments, "only_looks")) || has_changed;
  json::object answer{{"changed", has_changed}, {"role", role_of_pooler(arguments)}, {"database", home}};
  answer["max_connections"] = std::stoi(Session(node.login()).ask_one("SHOW max_connections"));
  if (!settings.pgbouncer.hosts.empty()) {
    answer["console_user"] = settings.pgbouncer.username;
    answer["console_password"] = settings.pgbouncer.password;
  }
  if (settings.authority_keyfile.empty()) return answer;
  const setup::Authority authority = authority_of(settings);
  setup::Subject subject{.name = text_at(arguments, "host"),
                         .hosts = must(setup::parse_tls_names({text_at(arguments, "tls_names")})),
                         .is_only_server = true};
  answer["certificate"] = must(setup::sign(text_at(arguments, "request"), subject, authority)) + authority.certificate;
  const auto used = settings.postgresql.parameters.find("ssl_cert_file");
  if (used != settings.postgresql.parameters.end() && used->second == settings.restapi.tls.certfile)
    answer["authority_of_servers"] = authority.certificate;
  return answer;
}

// On the primary. The function stays, for other poolers.
json::object dismiss_pooler(const Node& node, const json::object& arguments) {
  Session session(node.login());
  const std::string name = role_of_pooler(arguments);
  const bool is_there = has_role(session, name);
  if (is_there && !is_asked(arguments, "only_looks")) session.ask("DROP ROLE " + session.connection().identifier(name));
  return {{"changed", is_there}};
}

json::object list_pooler(const Node& node, const json::object& arguments) {
  const model::HostPort address{text_at(arguments, "address"), arguments.at("port").to_number<std::uint16_t>()};
  const settings::Loaded loaded = settings::load(node.source);
  const json::object before = settings::mapping_at(settings::mapping_at(loaded.raw, "matriarch"), "pgbouncer");
  const auto& hosts = node.settings.pgbouncer.hosts;
  const bool removes = is_asked(arguments, "remove");
  json::array listed;
  const auto list = [&](const model::HostPort& one) {
    listed.emplace_back(
        fmt::format("{}:{}", one.host.find(':') == std::string::npos ? one.host : "[" + one.host + "]", one.port));
  };
  for (const auto& one : hosts) {
    if (!removes || one != address) list(one);
  }
  if (!removes && std::ranges::count(hosts, address) == 0) list(address);
  json::object section = before;
  if (listed.size() != hosts.size()) section["hosts"] = listed;
  if (!removes && node.settings.pgbouncer.username != text_at(arguments, "username"))
    section["username"] = text_at(arguments, "username");
  if (!removes && node.settings.pgbouncer.password != text_at(arguments, "password"))
    section["password"] = text_at(arguments, "password");
  if (section == before) return {{"changed", false}};

  const std::string path = setup::home_of(node.source, loaded, before.empty() ? "name" : "matriarch.pgbouncer.hosts");
  const auto text = setup::with_own_section(must(setup::read_own_configuration(node.source, path)), "pgbouncer",
                                            listed.empty() ? json::object() : section);
  if (!text) throw Failed(fmt::format("matriarch.pgbouncer cannot be changed line by line in {}", path));
  if (!is_asked(arguments, "only_looks")) must(setup::rewrite({{path, *text}}));
  return {{"changed", true}};
}

}  // namespace

std::vector<StepWork> router_steps() {
  using RouterStep = Step<Options, Options>;
  return {{RouterStep{"admit-pooler", Guard::kOnFiles}, admit_pooler},
          {RouterStep{"dismiss-pooler", Guard::kOnFiles}, dismiss_pooler},
          {RouterStep{"list-pooler", Guard::kOnFiles}, list_pooler}};
}

}  // namespace matriarch::operations
