// The effective configuration of a node: file, environment and dynamic configuration merged, checked and typed.
//
// Names, defaults and ranges are Patroni's (docs/reference/configuration.md). Produced by settings/, read everywhere.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "model/cluster.hpp"
#include "model/json_fields.hpp"
#include "model/names.hpp"
#include "model/time.hpp"

namespace matriarch::model {

struct HostPort {
  std::string host;  // IPv6 without brackets; may be a comma list where the key allows it
  std::uint16_t port = 0;
  bool operator==(const HostPort&) const = default;
};

struct Timing {
  Milliseconds ttl{30'000};
  Milliseconds loop_wait{10'000};
  Milliseconds retry_timeout{10'000};
  bool operator==(const Timing&) const = default;
};

enum class SynchronousMode { kOff, kOn, kQuorum };
enum class CrossSite { kAny, kLocalOnly, kRemoteOnly, kPreferLocal, kPreferRemote, kBalanced };  // where synchronous standbys are

struct StandbyClusterSettings {
  std::string host, port;
  std::optional<std::string> primary_slot_name;
  std::string restore_command, archive_cleanup_command, recovery_min_apply_delay;
  std::vector<std::string> create_replica_methods;
  bool operator==(const StandbyClusterSettings&) const = default;
};

// What an operator said when a maintenance began: of the whole cluster (pause), or of one member.
struct MaintenanceNote {
  std::optional<WallTime> until;  // nothing: somebody has to end it
  std::string by, reason;
  bool is_over(WallTime now) const { return until && *until <= now; }
  bool operator==(const MaintenanceNote&) const = default;
};
// " by root@pg-a until 2026-07-30T14:00:00+00:00: new disks", without what was not said.
std::string to_text(const MaintenanceNote& note);

struct BackupSettings {
  std::string stanza;                              // empty: Matriarch has nothing to do with backups
  Milliseconds every{0}, verify_every{0};          // 0: only when asked
  Milliseconds full_every{604'800'000};
  int keep = 0;                                    // full backups; 0: as the tool is configured
  int generation = 0;                              // how many clusters have written to the repository before this one
  bool operator==(const BackupSettings&) const = default;
};

// Read from the dynamic configuration alone.
struct DynamicSettings {
  Timing timing;  // as configured; the agent may use a longer effective ttl
  std::int64_t maximum_lag_on_failover = 1048576;  // bytes
  std::int64_t maximum_lag_on_syncnode = -1;       // bytes, <= 0 off
  bool check_timeline = false;
  Milliseconds primary_start_timeout{300'000};
  Milliseconds primary_stop_timeout{0};            // 0 = off; only with a synchronous mode
  Milliseconds primary_race_backoff{0};
  SynchronousMode synchronous_mode = SynchronousMode::kOff;
  bool synchronous_mode_strict = false;
  int synchronous_node_count = 1;
  CrossSite synchronous_cross_site = CrossSite::kAny;
  bool protect_commits = false;                    // servers start with preload/matriarch_commits
  bool manage_synchronized_standby_slots = false;
  bool failsafe_mode = false;
  bool pause = false;
  MaintenanceNote pause_note;
  MemberName paused_primary;                       // led in a pause, was lost in it and may still believe in it; empty: nobody
  int failover_backoff_after = 3;                  // failovers within failover_window after which a crashed primary stays where it is; 0 = any number
  Milliseconds failover_window{600'000};
  bool takeover = false;                           // fence a silent primary, and do not wait for its lease
  Milliseconds takeover_after{300};
  Milliseconds failover_target{10'000};            // a failover that is expected to take longer is a finding
  std::optional<Milliseconds> unresponsive_after;  // of a primary that takes no connections; 0 = never, nothing: by the timing
  Milliseconds storage_stall_after{10'000};        // of a disk below the data or its WAL that writes nothing; 0 = never
  Milliseconds dead_client_after{0};               // of a client whose host acknowledges nothing; 0 = left to the kernel
  Milliseconds lock_queue_after{10'000};           // from then on a queue for a lock is a finding; 0 = never
  Milliseconds old_transaction_after{7'200'000};   // the same for a transaction that holds back vacuum
  std::int64_t ballast = 64 << 20;                 // bytes kept in pg_wal, and given up when its disk is full
  std::int64_t slot_wal_budget = 0;                // bytes; 0: none
  std::int64_t server_log_size = 0;                // bytes of all files of PostgreSQL's log; 0: it goes to our output
  bool keep_logical_slots = true;                  // the primary drops none for being idle
  bool derive_parameters = false;                  // each member fits memory, WAL and workers to its host
  bool warm_cache = false;                         // standbys keep the primary's working set in memory
  std::int64_t warm_cache_rate = 64 << 20;         // bytes a second; 0: only the disk limits it
  bool api_login_optional = false;                 // some members have no login for the API yet
  BackupSettings backup;
  std::map<MemberName, MaintenanceNote> maintenance;  // of single members
  std::map<MemberName, Milliseconds> read_only;    // the members for reading, each with the longest transaction that it allows
  std::optional<StandbyClusterSettings> standby_cluster;
  int max_timelines_history = 0;
  Milliseconds member_slots_ttl{1'800'000};
  boost::json::object slots;
  boost::json::array ignore_slots;
  bool use_slots = true;
  boost::json::object document;                    // the accepted document, as in the store
  bool has_setting(std::string_view path) const { return find_by_path(document, path) != nullptr; }  // whatever its value
  bool synchronous() const { return synchronous_mode != SynchronousMode::kOff && !standby_cluster; }
  bool strict() const { return synchronous() && synchronous_mode_strict; }  // commits wait even without a standby
  bool manages_standby_slots() const { return manage_synchronized_standby_slots && synchronous() && use_slots; }
  bool operator==(const DynamicSettings&) const = default;
};

struct Credentials {
  std::string username, password;
  std::map<std::string, std::string> other;  // sslmode, sslcert, ... as libpq keywords
  bool operator==(const Credentials&) const = default;
};

// A program with its arguments given as user options: "--name=value" or "--name".
using Options = std::vector<std::string>;

struct ReplicaMethod {
  std::string name;
  std::string command;
  bool no_params = false, no_leader = false, keep_data = false;
  std::vector<std::pair<std::string, std::string>> parameters;
  bool operator==(const ReplicaMethod&) const = default;
};

struct PostgresSettings {
  std::string listen_addresses;  // comma list
  std::uint16_t port = 5432;
  HostPort connect_address;
  std::optional<HostPort> proxy_address;
  std::string data_dir;
  std::string config_dir;        // default data_dir
  std::string config_base_name = "postgresql";
  std::string bin_dir;           // empty: PATH
  std::map<std::string, std::string> bin_name;
  std::string database = "postgres";
  std::string pgpass;
  Credentials superuser, replication;
  std::optional<Credentials> rewind;
  bool use_unix_socket = false, use_unix_socket_repl = false;
  std::string krbsrvname;
  std::map<std::string, std::string> parameters;  // merged: dynamic, local, per role left to postgres/
  std::map<std::string, std::map<std::string, std::string>> role_parameters;  // "primary", "replica", "standby_leader"
  std::vector<std::string> pg_hba, pg_ident, pg_hosts;
  std::map<std::string, std::vector<std::string>> role_pg_hba, role_pg_ident, role_pg_hosts;
  std::string custom_conf;
  std::map<std::string, std::string> recovery_conf;
  bool use_pg_rewind = false;
  bool remove_data_directory_on_rewind_failure = false;
  bool remove_data_directory_on_diverged_timelines = false;
  std::vector<ReplicaMethod> create_replica_methods;  // in order; "basebackup" is built in
  std::vector<ReplicaMethod> spare_replica_methods;   // have a section with a command, and are not among them
  Options basebackup, rewind_options;
  std::map<std::string, std::string> callbacks;       // on_start, on_stop, on_restart, on_reload, on_role_change
  std::string pre_promote, before_stop;
  Milliseconds pg_ctl_timeout{60'000};
  std::string configuration_file() const { return config_dir + "/" + config_base_name + ".conf"; }
  bool operator==(const PostgresSettings&) const = default;
};

struct BootstrapSettings {
  boost::json::object dcs;
  std::string method = "initdb";
  Options initdb;
  std::string command;       // of a custom method
  bool no_params = false, keep_existing_recovery_conf = false;
  std::vector<std::pair<std::string, std::string>> parameters;
  std::map<std::string, std::string> recovery_conf;
  std::vector<std::string> pg_hba;
  std::string post_bootstrap;
  bool operator==(const BootstrapSettings&) const = default;
};

enum class VerifyClient { kNone, kOptional, kRequired };

struct TlsFiles {
  std::string certfile, keyfile, keyfile_password, cafile, ciphers;
  bool enabled() const { return !certfile.empty(); }
  bool operator==(const TlsFiles&) const = default;
};

enum class ApiRole { kViewer, kOperator, kAdmin };  // each may do what those before it may
struct ApiUser {
  ApiRole role = ApiRole::kViewer;
  std::string password_hash;
  bool operator==(const ApiUser&) const = default;
};

struct RestSettings {
  HostPort listen;
  HostPort connect_address;
  std::string username, password;  // both or none
  std::string second_password;     // accepted too, and never sent: for the time of a change
  bool login_optional = false;     // whoever comes without a login is treated as if the node had none
  std::map<std::string, ApiUser> users;  // beside that one, who is an admin
  bool insecure = false;           // where nothing guards the API, all hosts may change things, and not only members
  TlsFiles tls;
  VerifyClient verify_client = VerifyClient::kNone;
  std::vector<std::string> allowlist;
  bool allowlist_include_members = false;
  std::map<std::string, std::string> http_extra_headers, https_extra_headers;
  std::string server_tokens = "original";
  bool demands_login() const { return !username.empty() && !login_optional; }
  std::string api_url() const;     // "http://host:port/patroni"
  bool operator==(const RestSettings&) const = default;
};

// How this node and the command line call the REST API of others.
struct CtlSettings {
  std::string username, password;  // default: restapi.authentication
  bool insecure = false;
  std::string cacert, certfile, keyfile, keyfile_password;
  bool operator==(const CtlSettings&) const = default;
};

struct EmbeddedStoreSettings {
  std::string data_dir;            // default <postgresql.data_dir>.consensus
  HostPort listen, advertise;      // Raft; port 7400
  HostPort client_listen;          // etcd's API; port 7401
  bool client_port_if_free = false;  // the section `raft` cannot name one: the first node of a host gets it
  std::string client_username, client_password;  // of clients that are neither root nor the service's user; both or none
  std::vector<HostPort> peers;     // seeds; empty: a cluster of one
  std::string peers_file;          // more of them, a line each
  std::string secret;
  TlsFiles tls;
  bool two_voters_without_witness = false;
  Milliseconds election_timeout{150}, heartbeat{50};
  bool operator==(const EmbeddedStoreSettings&) const = default;
};

struct EtcdSettings {
  std::vector<HostPort> hosts;
  std::string srv;                 // DNS domain of SRV records
  std::string srv_suffix;
  bool use_proxies = false;
  bool https = false;
  std::string username, password;
  TlsFiles tls;                    // cert, key, cacert
  bool api2 = false;               // the section `etcd`
  bool operator==(const EtcdSettings&) const = default;
};

struct ConsulSettings {
  HostPort address{"127.0.0.1", 8500};  // of the agent
  bool https = false;
  bool verify = true;              // the certificate
  TlsFiles tls;                    // cert, key, cacert
  std::string token, datacenter;
  std::vector<std::string> checks;  // health checks that end the session
  // The member as a service in Consul's catalogue, for its DNS.
  bool register_service = false;
  std::vector<std::string> service_tags;
  std::string service_check_interval = "5s";
  std::string service_check_tls_server_name;
  bool operator==(const ConsulSettings&) const = default;
};

struct ZooKeeperSettings {
  std::vector<HostPort> hosts;
  std::string chroot;              // "/apps": all keys are below that node
  std::vector<std::string> exhibitors;  // that know the hosts; then there are none above
  std::uint16_t exhibitor_port = 0;
  Milliseconds poll_interval{300'000};  // how often they are asked
  bool use_ssl = false;
  bool verify = true;              // the certificate
  TlsFiles tls;                    // cert, key, key_password, cacert
  struct Access {
    std::string scheme, id;
    int permissions = 0;           // READ 1, WRITE 2, CREATE 4, DELETE 8, ADMIN 16
    bool operator==(const Access&) const = default;
  };
  std::vector<Access> access;      // of the nodes that we create; empty: everybody may do everything
  std::map<std::string, std::string> logins;  // scheme and credential
  bool operator==(const ZooKeeperSettings&) const = default;
};

struct KubernetesSettings {
  struct Port {
    std::string name;
    std::uint16_t port = 5432;
    std::string protocol = {};
    bool operator==(const Port&) const = default;
  };
  std::string name_space = "default";
  std::string context = "kind-kind";  // of kubectl's file, outside of a Pod; empty: the current one
  std::map<std::string, std::string> labels, bootstrap_labels;
  std::string scope_label = "cluster-name", role_label = "role", tmp_role_label;
  std::string leader_label_value = "primary", follower_label_value = "replica", standby_leader_label_value = "primary";
  bool use_endpoints = false;         // instead of ConfigMaps
  std::string pod_ip;                 // in the Endpoints of the leader; empty: as the Pod has it
  std::vector<Port> ports;            // there; empty: 5432
  bool bypass_api_service = false;
  std::set<unsigned> retriable_codes;
  TlsFiles tls{.cafile = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt"};  // in a Pod
  bool operator==(const KubernetesSettings&) const = default;
};

// Exactly one store is configured.
using StoreSettings = std::variant<EmbeddedStoreSettings, EtcdSettings, ConsulSettings, ZooKeeperSettings, KubernetesSettings>;
enum class StoreKind { kEmbedded, kEtcd, kConsul, kZooKeeper, kKubernetes, kEtcd2 };  // in the same order
std::string_view to_text(StoreKind kind);        // the name of its section: "embedded", "etcd3", ...
StoreKind store_kind_of(std::string_view text);  // etcd for any other text

enum class WatchdogMode { kOff, kAutomatic, kRequired };
struct WatchdogSettings {
  WatchdogMode mode = WatchdogMode::kAutomatic;
  std::string device = "/dev/watchdog";
  std::string driver = "default";
  Milliseconds safety_margin{5'000};  // negative: half of the ttl
  bool operator==(const WatchdogSettings&) const = default;
};

struct LogSettings {
  bool json = false;
  std::string level = "INFO";
  bool details_only_at_debug = false;  // traceback_level
  std::string format = "%(asctime)s %(levelname)s: %(message)s";
  std::vector<std::pair<std::string, std::string>> fields;  // json only: field and the name to print it under; wins over format
  std::string dateformat;
  std::map<std::string, std::string> static_fields;
  std::size_t max_queue_size = 1000;
  std::string dir;                   // empty: stderr
  std::int64_t file_size = 25'000'000;
  int file_num = 4;
  std::optional<unsigned> mode;
  bool repeats_heartbeats = false;   // "no action. ..." once every loop_wait, not only when it becomes true
  bool operator==(const LogSettings&) const = default;
};

// The PgBouncers that hold their clients while the primary is handed over.
struct PgBouncerSettings {
  std::vector<HostPort> hosts;
  std::string username = "pgbouncer", password;
  std::string sslmode = "prefer", sslrootcert;
  Milliseconds pause_timeout{2'000}, resume_timeout{10'000};
  bool operator==(const PgBouncerSettings&) const = default;
};

// An address that is on the host of the leader.
struct VipSettings {
  std::string address;  // "10.0.0.100/24"; empty: none
  std::string interface;
  bool operator==(const VipSettings&) const = default;
};

struct Settings {
  std::string scope;
  MemberName name;
  std::string site;
  std::string name_space = "service";
  StoreSettings store;
  PostgresSettings postgresql;
  std::optional<BootstrapSettings> bootstrap;
  RestSettings restapi;
  CtlSettings ctl;
  WatchdogSettings watchdog;
  Tags tags;
  LogSettings log;
  DynamicSettings dynamic;
  std::optional<KubernetesSettings> signpost;  // whom to tell who leads; its store section is none
  PgBouncerSettings pgbouncer;
  VipSettings vip;
  bool lock_commands = false;        // the dynamic configuration names no commands
  std::string fence_command;         // switches a silent primary's host off
  Milliseconds fence_timeout{10'000};
  std::string health_command;
  Milliseconds health_timeout{5'000};
  Milliseconds callback_timeout{0};  // 0: none
  std::int64_t memory = 0;           // bytes that derived parameters go by; 0: all that the host has
  std::string authority_keyfile;     // signs the certificates of new nodes
  std::string unit;                  // of systemd, that runs this node; empty: none. No key sets it
  std::string run_dir;               // holds the page and the sockets; empty: chosen by runtime
  std::string server_log_dir;        // of the files of PostgreSQL's log; empty: beside the data

  StoreKind store_kind() const;
  bool uses_embedded_store() const { return store_kind() == StoreKind::kEmbedded; }
  const TlsFiles& store_tls() const;
  // The file by which a caller verifies the members' APIs; empty: the system's authorities.
  const std::string& api_authority() const { return ctl.cacert.empty() ? restapi.tls.cafile : ctl.cacert; }
  // "/service/scope/": the prefix of every key in the store.
  std::string key_prefix() const;
  bool operator==(const Settings&) const = default;
};

// What copies a remote primary: the methods that the standby cluster names; without one, those of the node.
std::vector<ReplicaMethod> methods_for_remote(const Settings& settings);

}  // namespace matriarch::model
