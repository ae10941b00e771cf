// The files of other programs that lead clients to the primary. Pure: text of values. Names that users chose
// stay names in them, whatever they consist of.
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
  std::uint16_t port = 5000;       // of the primary; the next one is for reading
  std::string lag = "10MB";        // a standby that is further behind gets no clients
  std::string ca_file, cert_file;  // for the checks, where the API has TLS; no ca_file: the system's authorities
  bool verifies_certificate = true;
  bool is_started_by_root = true;
  bool tells_state = false;                           // its first port answers an HTTP request, for `status`
  std::map<std::string, std::string> addresses = {};  // that stand in the place of these names
  std::vector<std::string> listen = {};               // addresses; none: all
  std::optional<std::vector<model::AdmissionRule>> admission = {};  // by their networks alone; nothing: it admits all
};
std::string haproxy_file(const RoutedCluster& cluster, const HaproxyOptions& options);
// The `addresses` that such a file was made with.
std::map<std::string, std::string> addresses_in_haproxy_file(const std::string& text);
// It becomes a part of a URL: "10MB" can, "10 MB" cannot.
bool is_lag(const std::string& text);

// Where PgBouncer and Pgpool-II find the servers of a role.
struct PgbouncerTargets {
  model::HostPort primary;
  std::vector<model::HostPort> standbys;  // for reading; none: the primary
  // It changes with what the primary reports at a login. PgBouncer remembers that until it is reloaded.
  std::string epoch = {};
};
// What it does with each connection to the server.
struct PoolerDuties {
  bool has_sessions = false;            // its pool is known to be one of sessions
  bool resets_transactions = false;     // and has the server's guard refuse what that would lose
  std::string tracked_parameters = {};  // its track_extra_parameters
  std::int64_t server_connections = 0;  // for ordinary users, of which it leaves a reserve; 0: not known
};
struct PgbouncerOptions {
  std::uint16_t port = 6432;
  // Each also as NAME_ro, for reading; none: every database, on the primary. REQUIRES: is_pgbouncer_name().
  std::vector<std::string> databases;
  std::string ca_file;             // of the servers' certificates; none: TLS where it is offered, not verified
  std::string auth_database = {};  // where auth_query runs, by the name kLoginsDatabase
  bool reads_users = false;        // then the database for that is always among them
  model::PoolMode pool = model::PoolMode::kSession;
  PoolerDuties duties = {};
  std::vector<std::string> listen = {};  // addresses; none: all
};
inline constexpr std::string_view kLoginsDatabase = "matriarch_logins";
// PgBouncer takes letters, digits and _.- in the name of a database; the quotes that its manual allows are an error.
bool is_pgbouncer_name(std::string_view name);
std::string pgbouncer_file(const std::string& scope, const PgbouncerTargets& targets, const PgbouncerOptions& options);
// Its auth_hba_file. `role` logs in by the Unix socket, and the members reach the console as `console_user`.
// `md5_users`: those whose password is stored as an MD5 hash.
std::string pgbouncer_hba(const std::vector<model::AdmissionRule>& rules, const std::string& role,
                          const std::string& console_user, const std::set<std::string>& md5_users = {});

// `haproxy`: the port of the primary there; the next one is for reading. `ca_file`: as for PgBouncer.
std::string pgpool_file(const std::string& scope, const model::HostPort& haproxy, std::uint16_t port,
                        const std::string& ca_file);

// For the vip-manager of one node: that of `settings`.
struct VipOptions {
  std::string address, netmask, interface;
};
std::string vip_manager_file(const model::Settings& settings, const VipOptions& options);

}  // namespace matriarch::routers
