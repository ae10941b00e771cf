#include "ctl/routing/pooler_setup.hpp"

#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <sstream>

#include "ctl/nodes/new_node.hpp"
#include "net/renewed_tls.hpp"
#include "setup/machine.hpp"
#include "setup/node_file.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using model::text_at;

// md5 means SCRAM for a user who has such a password. JDBC sends extra_float_digits. Each pair of user and
// database has a pool, and without a bound their idle connections would take all that the server has.
constexpr std::string_view kPoolerFile =
    R"(; By `matriarch route pgbouncer`, which writes it anew. Settings of your own: {site}
[pgbouncer]
%include {followed}
pool_mode = transaction
max_client_conn = 2000
max_db_connections = {share}
server_idle_timeout = 30
ignore_startup_parameters = extra_float_digits
logfile =
pidfile =
log_connections = 0
log_disconnections = 0
unix_socket_dir = {run}
auth_type = md5
auth_file = {users}
auth_user = {role}
auth_query = {query}
admin_users = {admin}
{more}%include {site}
)";

constexpr std::string_view kAuthQuery = "SELECT * FROM matriarch_pgbouncer.login($1)";
// Without auth_dbname it runs in the client's database, whose owner may have made a function of that name. Planning
// can run a function, so the call is only text until the schema is known to be a superuser's.
constexpr std::string_view kAuthQueryOfAnyDatabase =
    "SELECT * FROM xmltable('/table/row' PASSING query_to_xml((SELECT format('SELECT * FROM "
    "matriarch_pgbouncer.login(%L)', $1::name) FROM pg_namespace JOIN pg_roles r ON r.oid = nspowner WHERE nspname = "
    "'matriarch_pgbouncer' AND rolsuper), false, false, '') COLUMNS usename text, passwd text)";

// "PgBouncer 1.18.0" is 118.
int pooler_version(const std::string& program) {
  std::istringstream said(value_of(setup::output_of({program, "--version"})));
  std::string name;
  int major = 0, minor = 0;
  char dot = 0;
  if (!(said >> name >> major >> dot >> minor)) throw Failure{program + " does not tell its version"};
  return 100 * major + minor;
}

std::string line_of_users(const std::string& name, const std::string& password) {
  return fmt::format("\"{}\" \"{}\"\n", boost::replace_all_copy(name, "\"", "\"\""),
                     boost::replace_all_copy(password, "\"", "\"\""));
}

// As line_of_users wrote it; empty if there is none.
std::string password_in(const std::string& users, std::string_view name_begins) {
  std::istringstream lines(users);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t from = line.find("\" \"");
    if (line.starts_with(fmt::format("\"{}", name_begins)) && from != std::string::npos && line.size() > from + 3)
      return line.substr(from + 3, line.size() - from - 4);
  }
  return {};
}

// One that this host has already stays, for other poolers and members may have it too.
std::string kept_or_new_password(const RouterService& service, std::string_view name_begins) {
  const std::string kept = password_in(service.read("users"), name_begins);
  return kept.empty() ? value_of(setup::make_password()) : kept;
}

bool has_fitting_certificate(const RouterService& service, const setup::TlsNames& names, model::WallTime now) {
  auto hosts = setup::hosts_in(service.read("server.crt"));
  std::ranges::sort(hosts);
  const auto validity = net::validity_of(service.file("server.crt"));
  return validity && validity->ends > now + std::chrono::days(365) && std::ranges::includes(hosts, names) &&
         !service.read("server.key").empty();
}

// Of those whose file has changed. A member has read it before it answers its next step. False: one is down.
bool change_lists(const PoolerSetup& setup, json::object arguments, const char* what) {
  const MemberSteps& members = setup.members;
  arguments["only_looks"] = setup.changes.is_dry_run();
  for (const auto& [name, api_url] : members.api_urls) {
    const json::object result = members.run_on(name, "list-pooler", arguments);
    if (result.at("changed") == true) setup.changes.note(fmt::format("{} matriarch.pgbouncer of {}", what, name));
    if (setup.changes.is_dry_run()) continue;
    // Always: an earlier command may have ended between the two.
    const auto answer = members.context.call({.api_url = api_url, .method = "POST", .endpoint = "reload"});
    if (!answer || answer->status >= 300)
      throw Failure{fmt::format("{} has not read its file again: {}", name, describe(answer))};
  }
  const auto view = members.context.read(members.cluster);
  bool are_all_told = true;
  for (const auto& [name, entry] : view->roster.entries) {
    if (entry.is_removed() || entry.conn_url.empty() || members.api_urls.contains(name.text)) continue;
    fmt::print(members.context.streams().err, "Warning: {} does not run: repeat this command when it is back\n",
               name.text);
    are_all_told = false;
  }
  return are_all_told;
}

}  // namespace

void PoolerSetup::set_up(RouterService& service, const std::string& program, const model::Router& router,
                         const setup::TlsNames& names) const {
  const int version = program.empty() ? 0 : pooler_version(program);
  const bool has_auth_dbname = version >= 120;
  const std::string password = kept_or_new_password(service, "matriarch_pgbouncer_"), key = value_of(setup::make_key());
  auto all_names = setup::hosts_in(service.read("server.crt"));  // those of earlier commands stay
  all_names.insert(all_names.end(), names.begin(), names.end());
  const json::object given = members.run_on(members.primary, "admit-pooler",
                                            {{"host", host},
                                             {"password", password},
                                             {"only_looks", changes.is_dry_run()},
                                             {"in_each_database", !has_auth_dbname},
                                             {"request", value_of(setup::make_request(key))},
                                             {"tls_names", fmt::format("{}", fmt::join(all_names, ","))}});
  if (given.at("changed") == true)
    changes.note(fmt::format("give the role {} the function matriarch_pgbouncer.login", text_at(given, "role")));

  const bool has_console = given.contains("console_user");
  const std::string admin = has_console ? text_at(given, "console_user") : "matriarch_console";
  const std::string admin_password =
      has_console ? text_at(given, "console_password") : kept_or_new_password(service, admin);
  if (admin_password.empty()) throw Failure{"matriarch.pgbouncer has no password: give it one on every member"};
  service.write("users", line_of_users(text_at(given, "role"), password) + line_of_users(admin, admin_password));
  std::string more;
  if (version >= 121) more += "max_prepared_statements = 200\n";
  if (given.contains("certificate")) {
    if (!has_fitting_certificate(service, names, members.context.wall_now())) {
      service.write("server.key", key);
      service.write("server.crt", text_at(given, "certificate"));
    }
    // Without an authority named, each RELOAD reads all of the system's, while clients wait for the new primary.
    more += fmt::format(
        "client_tls_sslmode = require\nclient_tls_key_file = {0}\nclient_tls_cert_file = {1}\nclient_tls_ca_file = "
        "{1}\n",
        service.file("server.key"), service.file("server.crt"));
  } else if (service.read("site.ini").find("\nclient_tls_cert_file") == std::string::npos) {
    fmt::print(members.context.streams().err,
               "Warning: this cluster has no authority of its own. Clients get TLS once {} has client_tls_sslmode, "
               "client_tls_key_file and client_tls_cert_file\n",
               service.file("site.ini"));
  }
  if (service.read("site.ini").empty())
    service.write("site.ini", "; Settings of your own, without [pgbouncer]. They win over the others.\n");
  service.write("pgbouncer.ini",
                fmt::format(kPoolerFile, fmt::arg("site", service.file("site.ini")),
                            fmt::arg("followed", service.followed_file()), fmt::arg("run", service.run_directory()),
                            fmt::arg("users", service.file("users")), fmt::arg("role", text_at(given, "role")),
                            fmt::arg("query", has_auth_dbname ? kAuthQuery : kAuthQueryOfAnyDatabase),
                            fmt::arg("share", given.at("max_connections").to_number<int>() / 2),
                            fmt::arg("admin", admin), fmt::arg("more", more)));

  RouterService::Units units{
      .router = {program.empty() ? "pgbouncer" : program, service.file("pgbouncer.ini")},
      .follower = {"--port", std::to_string(router.address.port), "--console", service.run_directory()},
      .reload_signal = "HUP",
      .follower_ends_connections = version < 124};
  if (has_auth_dbname) units.follower.insert(units.follower.end(), {"--auth-database", text_at(given, "database")});
  if (given.contains("authority_of_servers")) {
    service.write("authority.crt", text_at(given, "authority_of_servers"));
    units.follower.insert(units.follower.end(), {"--ca-file", service.file("authority.crt")});
  }
  service.run(units, router.name);
  change_lists(*this,
               {{"address", router.address.host},
                {"port", router.address.port},
                {"username", admin},
                {"password", admin_password}},
               "add it to");

  if (changes.is_dry_run()) return;
  // The login on which all others depend.
  std::string failure;
  for (int attempt = 0; attempt < 25; ++attempt) {
    const auto answer = members.context.run_statement({{"host", service.run_directory()},
                                                       {"port", std::to_string(router.address.port)},
                                                       {"user", text_at(given, "role")},
                                                       {"password", password},
                                                       {"dbname", text_at(given, "database")}},
                                                      "SELECT FROM matriarch_pgbouncer.login('')", false);
    if (answer) return;
    failure = answer.error().what;
    if (failure.find("No such file") == std::string::npos) break;
    members.context.sleep_for(model::Milliseconds(200));
  }
  throw Failure{
      fmt::format("PgBouncer does not get into the primary: {}\nIf pg_hba refuses it: {} hba add 'hostssl "
                  "all all {} scram-sha-256'. More: journalctl -u {}",
                  failure, members.context.invocation(), "ADDRESS/32", service.name())};
}

bool PoolerSetup::unlist(const model::HostPort& address) const {
  return change_lists(*this, {{"address", address.host}, {"port", address.port}, {"remove", true}}, "take it out of");
}

void PoolerSetup::drop_login() const {
  const json::object arguments{{"host", host}, {"only_looks", changes.is_dry_run()}};
  if (members.run_on(members.primary, "dismiss-pooler", arguments).at("changed") == true) changes.note("drop its role");
}

}  // namespace matriarch::ctl
