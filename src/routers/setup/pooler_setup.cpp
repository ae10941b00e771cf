#include "routers/setup/pooler_setup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <regex>
#include <sstream>

#include "host/pod.hpp"
#include "model/json_fields.hpp"
#include "net/renewed_tls.hpp"
#include "node_files/node_file.hpp"
#include "routers/followed_pooler.hpp"
#include "routers/pooler_users.hpp"
#include "routers/setup/pooler_program.hpp"
#include "system/file.hpp"

namespace matriarch::routers {
namespace {

namespace json = boost::json;
using model::PoolMode;
using model::text_at;

// DROP DATABASE waits 5 s for other sessions, and idle connections take up slots that other pools need. Each reload, as
// for a new user, replaces the server connections, which must not end any session. After a restart all clients connect
// at once, and those beyond the backlog would wait for TCP to retry.
constexpr std::string_view kPoolerFile =
    R"(; By `matriarch route pgbouncer`, which writes it anew. Settings of your own: {site}
[pgbouncer]
%include {followed}
pool_mode = {pool}
max_client_conn = 2000
listen_backlog = 2000
server_idle_timeout = 3
server_fast_close = 0
logfile =
pidfile =
log_disconnections = 0
unix_socket_dir = {run}
auth_type = hba
auth_hba_file = {hba}
auth_file = {users}
admin_users = {admin}
{more}%include {site}
)";

// After SIGINT, PgBouncer accepts no new client, and waits for the open transactions. From 1.23 on, SIGTERM waits for
// every client.
constexpr const char* kOfPoolerUnit = "ExecReload=/bin/kill -HUP $MAINPID\nKillSignal=SIGINT\nTimeoutStopSec=1\n";

std::string settings_for(int version, PoolMode pool) {
  // Some drivers send extra_float_digits. If it is in ignore_startup_parameters, anybody can make 1.20 to 1.26.0 spin
  // (CVE-2026-107349).
  std::string lines = version >= 12000 ? "track_extra_parameters = IntervalStyle, extra_float_digits\n"
                                       : "ignore_startup_parameters = extra_float_digits\n";
  // Only max_db_connections limits a session pool. With this size, PgBouncer closes each old connection when it is
  // free.
  if (pool == PoolMode::kSession) lines += "default_pool_size = 100000000\n";
  // 1.21 does not notice that the reset has dropped the prepared statements.
  if (pool == PoolMode::kTransaction && version >= 12200) lines += "max_prepared_statements = 200\n";
  return lines;
}

// The value from the last line in site.ini that sets `name`, or empty if no line does.
std::string setting_of_site(const RouterService& service, const std::string& name) {
  const std::regex setting("\\s*" + name + "\\s*=\\s*(\\S*)\\s*");
  std::string value;
  std::istringstream lines(service.read("site.ini"));
  for (std::string line; std::getline(lines, line);) {
    if (std::smatch found; std::regex_match(line, found, setting)) value = found[1];
  }
  return value;
}

// A password that this host has already is kept, for other poolers and members may have it too.
std::string kept_or_new(const std::string& password) {
  return password.empty() ? must(node_files::make_password()) : password;
}

// What follows the first certificate in such a file.
std::string authority_in(const std::string& chain) {
  return chain.substr(std::min(chain.find("-----END"), chain.size()));
}

// `offered`: a newly issued certificate. After a secret rotation, or the loss of the whole cluster, its CA is
// different.
bool has_fitting_certificate(const RouterService& service, const node_files::TlsNames& names,
                             const std::string& offered, model::WallTime now) {
  const std::string chain = service.read("server.crt");
  auto hosts = node_files::hosts_in(chain);
  std::ranges::sort(hosts);
  const auto validity = net::validity_of(service.file("server.crt"));
  return validity && validity->ends > now + std::chrono::days(365) && std::ranges::includes(hosts, names) &&
         authority_in(chain) == authority_in(offered) && !service.read("server.key").empty();
}

// Edits matriarch.pgbouncer in each member's file, and has the member reload it. False if a member is down or runs
// Patroni, and so was left out.
bool change_lists(const PoolerSetup& setup, json::object arguments, const char* what) {
  const client::MemberSteps& members = setup.members;
  if (host::is_pod_of_chart(members.client.environment())) return true;  // the Pods' files come from the chart's values
  arguments["only_looks"] = setup.changes.is_dry_run();
  for (const auto& [name, api_url] : members.api_urls) {
    const json::object result = members.run_on(name, "list-pooler", arguments);
    if (result.at("changed") == true) setup.changes.note(fmt::format("{} matriarch.pgbouncer of {}", what, name));
    if (setup.changes.is_dry_run()) continue;
    // Always reload: an earlier command may have been interrupted between the edit and the reload.
    const auto answer = members.client.call({.api_url = api_url, .method = "POST", .endpoint = "reload"});
    if (!answer || answer->status >= 300)
      throw Failure{fmt::format("could not reload the configuration of {}: {}", name, describe(answer))};
  }
  const auto view = members.client.read(members.cluster);
  bool are_all_told = true;
  for (const auto& [name, entry] : view->roster.entries) {
    if (entry.is_removed() || entry.conn_url.empty() || members.api_urls.contains(name.text)) continue;
    const bool runs_patroni = view->find(name) != nullptr && !view->find(name)->runs_matriarch();
    members.client.warn("{} is not running{}. Repeat this command when it {}", name.text,
                        runs_patroni ? " Matriarch" : "", runs_patroni ? "runs Matriarch" : "is back");
    are_all_told = false;
  }
  return are_all_told;
}

PoolerMemory memory_of(const RouterService& service) {
  const auto kept = text_of_file(service.followed_file("users.json"));
  return model::decode<PoolerMemory>(model::read_json_object(kept.value_or("")));
}

// Waits until PgBouncer's own role, on which all other logins depend, can connect, and the router agent has seen
// PgBouncer load the users.
void await_users(Client& client, const RouterService& service, std::uint16_t port, const PoolerLogin& role) {
  const auto session = session_for_users(client, service.run_directory(), port, role);
  std::string failure;
  for (auto wait = client.waiting(std::chrono::seconds(15), model::Milliseconds(100)); wait.again();) {
    const auto users = read_users_once(client, *session);
    const auto loaded = memory_of(service);
    if (users && loaded.connections > 0 && loaded.roles == users->access.roles &&
        system::exists(service.followed_file("hba.json")))
      return;
    failure = !users        ? users.error()
              : !users->hba ? "the primary's pg_hba.conf has an error, or has changed since the last reload"
                            : "the router agent has not loaded the users";
  }
  throw Failure{fmt::format("PgBouncer cannot log in to the primary: {}\nFor details: journalctl -u '{}*'", failure,
                            service.name())};
}

Words members_without_guard(const client::MemberSteps& members) {
  Words names;
  for (const auto& member : members.api_urls) {
    json::object told;
    const std::string failure = failure_of([&] { told = members.run_on(member.first, "describe-for-routers", {}); });
    // Nothing can be set up without the primary, and rejected credentials must not be reported as a missing module.
    if (!failure.empty() && member.first == members.primary) throw Failure{failure};
    if (!model::flag_at(told, "guards_pools"))
      names.push_back(failure.empty() ? member.first : fmt::format("{} ({})", member.first, failure));
  }
  return names;
}

}  // namespace

std::int64_t connections_of_server(const RouterService& service) {
  return memory_of(service).connections;
}

bool has_own_certificate(const RouterService& service) {
  return !setting_of_site(service, "client_tls_cert_file").empty();
}

bool PoolerSetup::choose_pool(const RouteOptions& options, const RouterService& service, bool is_listed,
                              model::Router& router) const {
  const auto asked = model::parse_pool_mode(options.pool.value_or(""));
  const auto of_site = model::parse_pool_mode(setting_of_site(service, "pool_mode"));
  if (of_site && asked && of_site != asked)
    throw Failure{
        fmt::format("{} sets pool_mode = {}. Remove that line first", service.file("site.ini"), to_text(*of_site))};
  router.pool = asked.value_or(of_site.value_or(router.pool));
  router.may_be_unguarded = router.pools_transactions() && (router.may_be_unguarded || options.risks_state);
  if (!router.pools_transactions() || router.may_be_unguarded) return true;
  const Words lacking = members_without_guard(members);
  if (lacking.empty()) return true;
  const std::string danger = fmt::format(
      "the matriarch_commits module, which guards a transaction pool, is not loaded on {}. Without it, a client's SET "
      "ROLE or search_path is lost at the end of the transaction, without an error",
      fmt::join(lacking, ", "));
  const std::string choices = fmt::format(
      "Choose one:\n  use a session pool:  {0} route pgbouncer --pool session\n  load the module:     {0} "
      "rolling-restart, with matriarch.protect_commits on and this version on all nodes\n  accept the risk:     {0} "
      "route pgbouncer --pool transaction --risk-lost-session-state",
      members.client.invocation());
  if (asked || !is_listed) throw Failure{fmt::format("{}.\nNothing was changed. {}", danger, choices)};
  members.client.warn(
      "the matriarch_commits module, which guards a transaction pool, is not loaded on {}. This pool therefore does "
      "not reset its sessions, and one client's settings pass to the next. `status` reports RISK until you fix this. "
      "{}",
      fmt::join(lacking, ", "), choices);
  return false;
}

void PoolerSetup::set_up(RouterService& service, const std::string& program, model::Router& router,
                         const node_files::TlsNames& names, bool is_guarded, bool has_new_authority) const {
  const PoolerProgram installed = examine_pooler(program);
  const int version = installed.version;
  router.package = installed.package;
  router.fixes = installed.fixes;
  if (service.is_in_pod() && version < 12400) {
    throw Failure{
        "PgBouncer before 1.24 leaves its clients waiting for a failed primary, and a Pod is not allowed to close "
        "their connections. Build the image with --postgresql 17 or 15,17"};
  }
  const OwnLogins kept = own_logins_in(service.read("users"));
  // After a secret rotation, a copy of this host's files must be useless.
  const std::string password = kept_or_new(has_new_authority ? "" : kept.role.password);
  const std::string key = must(node_files::make_key());
  auto all_names = node_files::hosts_in(service.read("server.crt"));  // keep the names from earlier commands
  all_names.insert(all_names.end(), names.begin(), names.end());
  json::object asked{{"host", router.host_name()},
                     {"role", router.role()},
                     {"password", password},
                     {"only_looks", true},
                     {"request", must(node_files::make_request(key))},
                     {"tls_names", fmt::format("{}", fmt::join(all_names, ","))}};
  json::object given = members.run_on(members.primary, "admit-pooler", asked);
  // The primary's version decides which edition of the function the pooler gets. A pooler must still start during a
  // rolling upgrade.
  router.edition = std::min(router.edition, model::field_at<int>(given, "edition"));
  if (!router.follows_hba())
    throw Failure{fmt::format("{} runs an earlier version of Matriarch. Upgrade the nodes first", members.primary)};
  const std::string role = text_at(given, "role");
  if (given.at("changed") == true) {
    asked["only_looks"] = false;
    changes.make(fmt::format("set up the role {} with access to the function matriarch.users, in the database {}", role,
                             model::kPoolers),
                 [&] { given = members.run_on(members.primary, "admit-pooler", asked); });
  }

  const bool has_console = given.contains("console_user");
  if (!has_console && service.is_in_pod())
    throw Failure{members.primary + " has no PgBouncer in its configuration yet"};
  const std::string admin = has_console ? text_at(given, "console_user") : "matriarch_console";
  const std::string admin_password =
      has_console ? text_at(given, "console_password") : kept_or_new(kept.console.password);
  if (admin_password.empty()) throw Failure{"matriarch.pgbouncer has no password. Set one on every member"};
  service.write("users", line_of_users(role, password) + line_of_users(admin, admin_password));
  std::string more = settings_for(version, router.pool);
  router.has_tls = given.contains("certificate");
  if (router.has_tls) {
    if (!has_fitting_certificate(service, names, text_at(given, "certificate"), members.client.wall_now())) {
      service.write("server.key", key);
      service.write("server.crt", text_at(given, "certificate"));
    }
    // Without a CA file, each RELOAD reads all of the system's CA certificates, while clients wait for the new primary.
    more += fmt::format(
        "client_tls_sslmode = require\nclient_tls_key_file = {0}\nclient_tls_cert_file = {1}\nclient_tls_ca_file = "
        "{1}\n",
        service.file("server.key"), service.file("server.crt"));
  } else if (!has_own_certificate(service)) {
    members.client.warn(
        "this cluster has no CA of its own. For TLS to clients, set client_tls_sslmode, client_tls_key_file and "
        "client_tls_cert_file in {}. Until then, hostssl lines in pg_hba admit no client through PgBouncer",
        service.file("site.ini"));
  }
  if (service.read("site.ini").empty())
    service.write(
        "site.ini",
        "; Put your own settings here, without a [pgbouncer] header. They override the generated settings.\n");
  service.write(
      "pgbouncer.ini",
      fmt::format(kPoolerFile, fmt::arg("site", service.file("site.ini")),
                  fmt::arg("followed", service.followed_file()), fmt::arg("run", service.run_directory()),
                  fmt::arg("users", service.followed_file("users")), fmt::arg("hba", service.followed_file("hba")),
                  fmt::arg("pool", to_text(router.pool)), fmt::arg("admin", admin), fmt::arg("more", more)));

  RouterService::Units units{
      .router = {program.empty() ? "pgbouncer" : program, service.file("pgbouncer.ini")},
      .agent = {"--console", service.run_directory(), "--users", service.followed_file("users"), "--own-users",
                service.file("users")},
      // A reload would not apply these. Because they appear in the unit file, a change restarts PgBouncer.
      .of_router = fmt::format("# Pool: {}. Listens at: {}. Version: {} {}\n{}", to_text(router.pool),
                               router.listen.empty() ? "*" : router.listen, version, router.package, kOfPoolerUnit),
      .agent_ends_connections = version < 12400};
  if (is_guarded) units.agent.insert(units.agent.end(), {"--pool", std::string(to_text(router.pool))});
  if (given.contains("authority_of_servers")) {
    service.write("authority.crt", text_at(given, "authority_of_servers"));
    units.agent.insert(units.agent.end(), {"--ca-file", service.file("authority.crt")});
  }
  service.run(units, router);
  change_lists(*this,
               {{"address", router.address.host},
                {"port", router.address.port},
                {"username", admin},
                {"password", admin_password}},
               "add PgBouncer to");

  if (!changes.is_dry_run()) await_users(members.client, service, router.address.port, {role, password});
}

bool PoolerSetup::gets_users(const RouterService& service, std::uint16_t port) const {
  const PoolerLogin role = own_logins_in(service.read("users")).role;
  if (role.password.empty()) return false;
  return read_users_once(members.client, *session_for_users(members.client, service.run_directory(), port, role))
      .has_value();
}

bool PoolerSetup::unlist(const model::HostPort& address) const {
  return change_lists(*this, {{"address", address.host}, {"port", address.port}, {"remove", true}},
                      "remove PgBouncer from");
}

void PoolerSetup::drop_login(const model::Router& router) const {
  if (!members.api_urls.contains(members.primary)) {
    return members.client.warn("the primary runs Patroni, so PgBouncer's role was not dropped. Run: DROP ROLE \"{}\"",
                               router.role());
  }
  const json::object arguments{
      {"host", router.host_name()}, {"role", router.role()}, {"only_looks", changes.is_dry_run()}};
  if (members.run_on(members.primary, "dismiss-pooler", arguments).at("changed") == true)
    changes.note("drop PgBouncer's role and, if it is the last one, the database matriarch_pgbouncer");
}

}  // namespace matriarch::routers
