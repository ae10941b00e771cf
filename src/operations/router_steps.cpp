// The cluster's part in `matriarch route pgbouncer`: a login for its auth_query, a certificate, and its place in each
// member's file. Each step says whether it has changed anything, or with `only_looks` whether it would.
#include <algorithm>

#include "operations/session.hpp"
#include "operations/steps.hpp"
#include "settings/reader.hpp"
#include "setup/own_files.hpp"
#include "setup/tls_names.hpp"
#include "setup/yaml_edit.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// A pooler hides where a client comes from, and so gets past pg_hba: the logins that could read files stay outside.
constexpr const char* kLoginFunction = R"(
CREATE SCHEMA IF NOT EXISTS matriarch_pgbouncer;
CREATE OR REPLACE FUNCTION matriarch_pgbouncer.login(name) RETURNS TABLE (usename name, passwd text)
  LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
  SELECT rolname, rolpassword FROM pg_authid
  WHERE rolname = $1 AND rolcanlogin AND rolpassword IS NOT NULL AND COALESCE(rolvaliduntil > now(), true)
    AND NOT rolsuper AND NOT rolreplication AND NOT pg_has_role(oid, 'matriarch_pgbouncer', 'member')
    AND NOT has_function_privilege(oid, 'pg_read_binary_file(text)', 'execute') $$;
REVOKE ALL ON FUNCTION matriarch_pgbouncer.login FROM PUBLIC;
GRANT USAGE ON SCHEMA matriarch_pgbouncer TO matriarch_pgbouncer;
GRANT EXECUTE ON FUNCTION matriarch_pgbouncer.login TO matriarch_pgbouncer)";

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

bool make_pooler_role(const Node& node, const json::object& arguments) {
  Session session(node.login());
  const std::string name = role_of_pooler(arguments), role = session.connection().identifier(name);
  const bool is_there = has_role(session, name);
  const bool has_group = has_role(session, "matriarch_pgbouncer");
  if (is_there && has_group && !is_asked(arguments, "is_new_password")) return false;
  if (is_asked(arguments, "only_looks")) return true;
  if (!has_group) session.ask("CREATE ROLE matriarch_pgbouncer");
  const auto verifier = session.connection().encrypt_password(name, text_at(arguments, "password"), "scram-sha-256");
  if (!verifier) throw Failed("the password of " + name + " could not be encrypted");
  session.ask(fmt::format("{} ROLE {} LOGIN PASSWORD {}; GRANT matriarch_pgbouncer TO {}",
                          is_there ? "ALTER" : "CREATE", role, sql_literal(*verifier), role));
  return true;
}

bool make_login_function(const Node& node, const std::string& database, bool only_looks) {
  Session session(node.login(database));
  const auto found = session.ask(
      "SELECT rolsuper, pg_catalog.to_regprocedure('matriarch_pgbouncer.login(name)') IS NOT NULL FROM "
      "pg_catalog.pg_namespace JOIN pg_catalog.pg_roles r ON r.oid = nspowner WHERE nspname = 'matriarch_pgbouncer'");
  if (!found.empty() && found[0][0] != "t")
    throw Failed(fmt::format("the schema matriarch_pgbouncer in {} belongs to no superuser: drop it", database));
  if (!found.empty() && found[0][1] == "t") return false;
  if (!only_looks) session.ask(kLoginFunction);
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

std::vector<Step> router_steps() {
  return {{"admit-pooler", Step::Kind::kOnFiles, admit_pooler},
          {"dismiss-pooler", Step::Kind::kOnFiles, dismiss_pooler},
          {"list-pooler", Step::Kind::kOnFiles, list_pooler}};
}

}  // namespace matriarch::operations
