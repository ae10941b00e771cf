// PgBouncer 1.18 and Pgpool-II 4.3, and later ones.
#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <cctype>

#include "model/pgbouncer_faults.hpp"
#include "model/routers.hpp"
#include "model/visible_text.hpp"
#include "routers/files.hpp"
#include "routers/quoting.hpp"

namespace matriarch::routers {
namespace {

// The paths are those of Debian's packages. Waiting clients are served as soon as the file names the new primary.
// No tcp_user_timeout: Linux applies it also to a healthy client that pauses while it reads a large result.
// With md5, PgBouncer still uses SCRAM for a SCRAM secret. With scram-sha-256, a user who was removed from auth_file
// would get in with an empty password (CVE-2026-145680). Anybody could crash it by log_connections (CVE-2026-145687).
constexpr std::string_view kPgbouncerSettings = R"(
[pgbouncer]
auth_type = md5
log_connections = 0
auth_file = /etc/pgbouncer/userlist.txt
logfile = /var/log/postgresql/pgbouncer.log
pidfile = /var/run/postgresql/pgbouncer.pid
unix_socket_dir = /var/run/postgresql
server_connect_timeout = 2
server_login_retry = 0.2
tcp_keepidle = 10
tcp_keepintvl = 3
tcp_keepcnt = 3
)";

// PgBouncer knows one port for all hosts of a database.
std::string target_of(const std::vector<model::HostPort>& addresses) {
  std::string hosts;
  for (const auto& address : addresses) {
    if (address.port == addresses.front().port) hosts += (hosts.empty() ? "" : ",") + address.host;
  }
  return fmt::format("host={} port={}", hosts, addresses.front().port);
}

// Before 1.20, PgBouncer does not request TLS by default.
std::string pgbouncer_tls(const std::string& ca_file) {
  if (ca_file.empty()) return "server_tls_sslmode = prefer\n";
  return fmt::format("server_tls_sslmode = verify-ca\nserver_tls_ca_file = {}\n", ca_file);
}

// The server checks a password only for a new connection. So no connection is reused after 25 s, or at most twice that,
// because PgBouncer staggers their ends over the same period (its objects.c, life_over). This never ends a session.
constexpr std::string_view kLifetime = "server_lifetime = 25\n";

// No reset reaches what a server process keeps, such as dblink's connections, PL/Perl's variables or the seed of
// random(). So each server connection of a session pool serves one client.
constexpr std::string_view kUsedOnce = "server_lifetime = 0\n";

// For installations that override server_lifetime. It does the same as DISCARD ALL. If DISCARD ALL fails, for example
// because of the last client's statement_timeout, PgBouncer does not notice, and gives the session to the next client.
// After a failure in a transaction block it does not reuse the connection, and closes it when idle.
constexpr std::string_view kResetOfSession =
    "server_reset_query = BEGIN; SET SESSION AUTHORIZATION DEFAULT; RESET ALL; CLOSE ALL; DEALLOCATE ALL; UNLISTEN *; "
    "SELECT pg_catalog.pg_advisory_unlock_all(); DISCARD PLANS; DISCARD TEMP; DISCARD SEQUENCES; COMMIT\n";

// PgBouncer has no limit for all its pools together, and knows of no other pooler. So a connection that would use the
// reserve terminates itself, as does one whose role has become a superuser without the router agent noticing.
constexpr std::string_view kKeepsReserve =
    "SELECT pg_catalog.pg_terminate_backend(pg_catalog.pg_backend_pid()) /* the pool may have no more connections */ "
    "WHERE (SELECT pg_catalog.count(datid::int8 + usesysid::int8) FROM pg_catalog.pg_stat_get_activity(NULL)) > {} "
    "OR pg_catalog.current_setting('is_superuser')::bool";
// For the agent, the router agents and any other sessions that kKeepsReserve counts.
constexpr std::int64_t kOthersAtServer = 5;

std::int64_t most_with_pools(const PoolerDuties& duties) {
  return duties.server_connections - std::max<std::int64_t>(duties.server_connections / 20, 2);
}

// With its leading blank.
std::string connect_query(const PoolerDuties& duties) {
  std::vector<std::string> statements;
  if (duties.resets_transactions) {  // for preload/pool_guard.c
    statements.push_back("SET matriarch.transaction_pool = " +
                         single_quoted("application_name,client_encoding,DateStyle,TimeZone,"
                                       "standard_conforming_strings," +
                                       duties.tracked_parameters));
  }
  if (duties.server_connections > 0) statements.push_back(fmt::format(kKeepsReserve, most_with_pools(duties)));
  return statements.empty() ? "" : " connect_query=" + single_quoted(fmt::format("{}", fmt::join(statements, "; ")));
}

// The first line makes each reload count as a change of the database, as any reload does before 1.24. PgBouncer then
// forgets the settings that it reports to new clients, and aborts its pending connection attempts. 1.24 would otherwise
// free the TLS settings of a handshake that is under way, and crash (its sbuf.c, sbuf_tls_setup).
std::string database_lines(std::string_view name, const std::string& target) {
  return fmt::format("{0} = port=1\n{0} = {1}\n", name, target);
}

std::string pool_settings(const PgbouncerOptions& options) {
  std::string lines = fmt::format("pool_mode = {}\n", to_text(options.pool));
  // Each reload counts as a change of the server, and must not end sessions.
  lines += options.pool == model::PoolMode::kSession ? "server_fast_close = 0\n" : "server_fast_close = 1\n";
  if (options.duties.has_sessions) lines += fmt::format("{}{}", kUsedOnce, kResetOfSession);
  if (options.duties.resets_transactions) lines += "server_reset_query_always = 1\n";
  if (options.reads_users && !options.duties.has_sessions) lines += kLifetime;
  if (!options.reads_users) lines += fmt::format("auth_query = {}\n", model::kSafeAuthQuery);
  lines += fmt::format("max_packet_size = {}\n", model::kLargestPgbouncerPacket);
  if (options.duties.server_connections > 0)
    lines += fmt::format("max_db_connections = {}\n",
                         std::max<std::int64_t>(most_with_pools(options.duties) - kOthersAtServer, 1));
  return lines;
}

std::string quoted_name(const std::string& name) {
  return '"' + boost::replace_all_copy(name, "\"", "\"\"") + '"';
}

std::string hba_field(const model::HbaField& words, bool names_databases) {
  std::string field;
  for (const model::HbaWord& word : words) {
    const bool is_keyword = !word.is_quoted && (word.text == "all" || (names_databases && word.text == "sameuser"));
    field += (field.empty() ? "" : ",") + (is_keyword ? word.text : quoted_name(word.text));
  }
  return field;
}

model::HbaField md5_users_refused_by(const model::AdmissionRule& rule, const std::set<std::string>& md5_users) {
  model::HbaField refused;
  if (rule.method != "scram-sha-256") return refused;
  const bool is_for_all = std::ranges::contains(rule.users, model::HbaWord{.text = "all"});
  for (const std::string& name : md5_users) {
    if (is_for_all || std::ranges::contains(rule.users, name, &model::HbaWord::text))
      refused.push_back({.text = name, .is_quoted = true});
  }
  return refused;
}

// HAProxy determines the roles, with our health checks. Both its ports always reach a suitable server, so Pgpool-II has
// nothing to fail over and nothing to detect.
constexpr std::string_view kPgpoolSettings = R"(
backend_clustering_mode = 'streaming_replication'
failover_on_backend_error = off
failover_on_backend_shutdown = off
failover_command = ''
follow_primary_command = ''
health_check_period = 0
sr_check_period = 0
use_watchdog = off

load_balance_mode = on
# What a transaction has written it reads from the primary, too.
disable_load_balance_on_write = 'transaction'

enable_pool_hba = on
pool_passwd = 'pool_passwd'
# The name of 4.3, and that of later versions. Each passes over the other.
socket_dir = '/var/run/postgresql'
unix_socket_directories = '/var/run/postgresql'
pcp_socket_dir = '/var/run/postgresql'
pid_file_name = '/var/run/postgresql/pgpool.pid'
logdir = '/var/log/postgresql'

# Towards servers that offer it. Clients get TLS once you set ssl_cert and ssl_key; until then the start warns of them.
ssl = on
)";

std::string pgpool_backend(int number, const std::string& host, int port, std::string_view flags) {
  return fmt::format(
      "backend_hostname{0} = {1}\nbackend_port{0} = {2}\nbackend_weight{0} = {0}\nbackend_flag{0} = '{3}'\n", number,
      single_quoted(host), port, flags);
}

}  // namespace

bool is_pgbouncer_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) {
    return (c < 0x80 && std::isalnum(c) != 0) || c == '_' || c == '.' || c == '-';
  };
  return !name.empty() && std::ranges::all_of(name, is_allowed);
}

std::string pgbouncer_file(const std::string& scope, const PgbouncerTargets& targets, const PgbouncerOptions& options) {
  const std::string duties = connect_query(options.duties), bare = target_of({targets.primary});
  const std::string primary = bare + duties;
  const std::string reading = targets.standbys.empty() ? primary : target_of(targets.standbys) + duties;
  std::string databases = options.databases.empty() ? database_lines("*", primary) : "";
  for (const auto& name : options.databases) {
    databases += database_lines(name, fmt::format("{} dbname={}", primary, name));
    databases += database_lines(name + "_ro", fmt::format("{} dbname={}", reading, name));
  }
  // A pause must hold the router agent's session too, and not wait for it. In a session pool each transaction would
  // need a new server connection, so there the agent keeps one for some seconds (pooler_users.cpp).
  if (options.reads_users) {
    databases += database_lines(model::kPoolers,
                                bare + (options.duties.has_sessions ? " pool_mode=session" : " pool_mode=transaction"));
  }
  std::string settings = pool_settings(options) + pgbouncer_tls(options.ca_file);
  settings +=
      options.listen.empty() ? "listen_addr = *\n" : fmt::format("listen_addr = {}\n", fmt::join(options.listen, ","));
  if (!options.auth_database.empty()) {
    databases += database_lines(kLoginsDatabase, fmt::format("{} dbname={}", bare, options.auth_database));
    settings += fmt::format("auth_dbname = {}\n", kLoginsDatabase);
  }
  return fmt::format(
      "; PostgreSQL cluster {}, by `matriarch generate pgbouncer`.\n"
      "; This names the primary of the moment: --output FILE --follow --reload COMMAND keeps it true. For settings of\n"
      "; your own make a file with the section [pgbouncer], in it first `%include` and this file, then the settings.\n"
      "; Each database has two lines, and the second counts: so each reload renews its server connections.\n"
      "; The primary: {}\n[databases]\n{}{}{}listen_port = {}\n",
      model::on_one_line(scope), targets.epoch, databases, kPgbouncerSettings, settings, options.port);
}

// Every line that admits clients uses md5, for the reason given at kPgbouncerSettings. So the users that a
// scram-sha-256 line would reject for their MD5 hash get a separate `reject` line.
std::string pgbouncer_hba(const std::vector<model::AdmissionRule>& rules, const std::string& role,
                          const std::string& console_user, const std::set<std::string>& md5_users) {
  std::string lines = fmt::format("# By the follower, from pg_hba of the primary.\nlocal {} {} md5\n",
                                  quoted_name(model::kPoolers), quoted_name(role));
  for (const char* everywhere : {"0.0.0.0/0", "::/0"})
    lines += fmt::format("host \"pgbouncer\" {} {} md5\n", quoted_name(console_user), everywhere);
  for (const model::AdmissionRule& rule : rules) {
    const auto add = [&](const model::HbaField& users, std::string_view method) {
      lines += fmt::format("{} {} {} {} {}\n", rule.type, hba_field(rule.databases, true), hba_field(users, false),
                           model::network_text(rule.network), method);
    };
    if (const auto refused = md5_users_refused_by(rule, md5_users); !refused.empty()) add(refused, "reject");
    add(rule.users, rule.admits() ? "md5" : "reject");
  }
  return lines;
}

std::string pgpool_file(const std::string& scope, const model::HostPort& haproxy, std::uint16_t port,
                        const std::string& ca_file) {
  const std::string authority = ca_file.empty() ? "" : fmt::format("ssl_ca_cert = {}\n", single_quoted(ca_file));
  return fmt::format(
      "# PostgreSQL cluster {}, by `matriarch generate pgpool`.\n"
      "# Both backends are ports of an HAProxy that is configured by `matriarch generate haproxy`: the primary, and "
      "the\n"
      "# standbys for reading.\n{}{}\nlisten_addresses = '*'\nport = {}\n{}{}",
      model::on_one_line(scope), pgpool_backend(0, haproxy.host, haproxy.port, "ALWAYS_PRIMARY|DISALLOW_TO_FAILOVER"),
      pgpool_backend(1, haproxy.host, haproxy.port + 1, "DISALLOW_TO_FAILOVER"), port, kPgpoolSettings, authority);
}

}  // namespace matriarch::routers
