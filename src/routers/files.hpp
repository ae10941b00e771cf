// The configuration files of other programs that route clients to the primary. Pure: values in, text out. A name that a
// user chose is always read as a name, whatever characters it contains.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/admission.hpp"
#include "model/routers.hpp"
#include "routers/members.hpp"

namespace matriarch::routers {

struct HaproxyOptions {
  std::uint16_t port = 5000;  // of the primary; the next one is for reading
  std::string lag = "10MB";   // a standby that is further behind gets no clients
  // For the health checks, if the API has TLS. Without ca_file, the system's CA certificates are used.
  std::string ca_file, cert_file;
  bool verifies_certificate = true;
  bool is_started_by_root = true;
  bool tells_state = false;                           // its first port answers an HTTP request, for `status`
  std::map<std::string, std::string> addresses = {};  // written instead of these host names
  std::vector<std::string> listen = {};               // addresses; none: all
  // Only their networks count. nullopt: every address is admitted.
  std::optional<std::vector<model::AdmissionRule>> admission = {};
};
std::string haproxy_file(const RoutedCluster& cluster, const HaproxyOptions& options);
// The `addresses` that such a file was generated with.
std::map<std::string, std::string> addresses_in_haproxy_file(const std::string& text);
// The value becomes part of a URL, so "10MB" is valid and "10 MB" is not.
bool is_lag(const std::string& text);

// Where PgBouncer and Pgpool-II find the servers of a role.
struct PgbouncerTargets {
  model::HostPort primary;
  std::vector<model::HostPort> standbys;  // for reading; none: the primary
  // Changes with the parameters that the primary reports to new clients. PgBouncer caches those until it is reloaded.
  std::string epoch = {};
};
// What PgBouncer does with each server connection.
struct PoolerDuties {
  bool has_sessions = false;            // it is known to be a session pool
  bool resets_transactions = false;     // and has the server's guard reject what a reset would lose
  std::string tracked_parameters = {};  // its track_extra_parameters
  std::int64_t server_connections = 0;  // for ordinary users, including a reserve; 0: unknown
};
struct PgbouncerOptions {
  std::uint16_t port = 6432;
  // Each is also defined as NAME_ro, for reading. Empty: every database, on the primary. REQUIRES: is_pgbouncer_name().
  std::vector<std::string> databases;
  std::string ca_file;             // for the servers' certificates; none: TLS if offered, unverified
  std::string auth_database = {};  // where auth_query runs, by the name kLoginsDatabase
  bool reads_users = false;        // if set, the database that provides the users is always defined
  model::PoolMode pool = model::PoolMode::kSession;
  PoolerDuties duties = {};
  std::vector<std::string> listen = {};  // addresses; none: all
};
inline constexpr std::string_view kLoginsDatabase = "matriarch_logins";
// PgBouncer accepts letters, digits and _.- in the name of a database. The quotes that its manual allows cause an
// error.
bool is_pgbouncer_name(std::string_view name);
std::string pgbouncer_file(const std::string& scope, const PgbouncerTargets& targets, const PgbouncerOptions& options);
// PgBouncer's auth_hba_file. `role` connects through the Unix socket, and the members reach the console as
// `console_user`. `md5_users`: the users whose password is stored as an MD5 hash.
std::string pgbouncer_hba(const std::vector<model::AdmissionRule>& rules, const std::string& role,
                          const std::string& console_user, const std::set<std::string>& md5_users = {});

// `haproxy`: HAProxy's port for the primary; the next port is for reading. `ca_file`: as for PgBouncer.
std::string pgpool_file(const std::string& scope, const model::HostPort& haproxy, std::uint16_t port,
                        const std::string& ca_file);

// For the vip-manager of one node: that of `settings`.
struct VipOptions {
  std::string address, netmask, interface;
};
std::string vip_manager_file(const model::Settings& settings, const VipOptions& options);

}  // namespace matriarch::routers
