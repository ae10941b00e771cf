// The rows, in the order in which --validate-config goes through them.
#include <fmt/format.h>

#include "settings/file_checks.hpp"
#include "settings/key.hpp"
#include "settings/store_section.hpp"
#include "settings/timing.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;
using Keys = std::vector<Key>;
using namespace std::chrono_literals;

constexpr auto R = Apply::kReload;
constexpr auto P = Apply::kPostgresRestart;
constexpr auto S = Apply::kAgentRestart;
constexpr auto B = Apply::kBootstrap;
constexpr auto D = Apply::kDynamicOnly;
constexpr auto kDiffers = Support::kDiffers;
constexpr auto kNoEffect = Support::kNoEffect;
constexpr auto kRefused = Support::kRefused;
constexpr auto kText = Reading::kText;
constexpr auto kInteger = Reading::kInteger;
constexpr auto kReal = Reading::kReal;
constexpr auto kBoolean = Reading::kBoolean;
constexpr auto kList = Reading::kList;
constexpr auto kMapping = Reading::kMapping;

constexpr std::string_view kThreads = "Matriarch uses a small, fixed number of threads, and no request waits for one";
constexpr std::string_view kIsDynamic = "set it in the dynamic configuration, with edit-config or under bootstrap.dcs";
constexpr std::string_view kNotYet = "not supported yet";
constexpr std::string_view kNotRun = "Matriarch never runs this program; it starts, stops and queries postgres directly";
constexpr std::string_view kCallbacks = "callbacks run one at a time; a new callback terminates the running one only after 2 * loop_wait, and at least 10 s";
constexpr std::string_view kOwnTimes = "the embedded store uses embedded.election_timeout and embedded.heartbeat instead";
constexpr std::string_view kTextIsRead = "the string \"false\" is read as false";
constexpr std::string_view kFractions = "fractional seconds are allowed if no member runs Patroni";

#define EMBEDDED(name) +[](model::Settings& settings) -> auto& { return store_as<model::EmbeddedStoreSettings>(settings).name; }
#define KUBERNETES(name) +[](model::Settings& settings) -> auto& { return store_as<model::KubernetesSettings>(settings).name; }
#define CONSUL(name) +[](model::Settings& settings) -> auto& { return store_as<model::ConsulSettings>(settings).name; }
#define ZOOKEEPER(name) +[](model::Settings& settings) -> auto& { return store_as<model::ZooKeeperSettings>(settings).name; }
#define ETCD(name) +[](model::Settings& settings) -> auto& { return store_as<model::EtcdSettings>(settings).name; }

void add_general(Keys& keys) {
  keys.insert(keys.end(), {
    {"name", "string", S, "name of this member: ASCII, at most 63 characters", {}, {.variable = kText, .check = is_member_name(), .mandatory = true}},
    {"scope", "string", S, "name of the cluster; the same on all members", {}, {.variable = kText, .check = is_string(), .mandatory = true}},
    {"site", "string", S, "data centre or availability zone of this node", text(AT(site)), {.variable = kText, .check = is_string()}},
    {"namespace", "string", S, "prefix of the cluster's keys in the store", text(AT(name_space)), {.variable = kText}},
    {"next_store", "section name", R, "during `store move`: the section of the store that the cluster moves to", {}, {.variable = kText, .check = is_string()}},
    {"thread_pool_size", "integer", S, "number of threads of the agent", {}, {.variable = kInteger, .check = strict_integer(5, kMostInt), .support = kNoEffect, .note = kThreads}},
    {"thread_stack_size", "size", S, "stack size of each thread", {}, {.variable = kText, .check = is_stack_size(), .support = kNoEffect, .note = kThreads}},
    {"ttl", "seconds", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
    {"loop_wait", "seconds", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
    {"retry_timeout", "seconds", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
    {"standby_cluster", "mapping", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
  });
}

void add_log(Keys& keys) {
  keys.insert(keys.end(), {
    {"log.type", "plain or json", R, "log output format", word(AT(log.json), {{"plain", false}, {"json", true}}), {.variable = kText, .check = one_of({"plain", "json"})}},
    {"log.level", "level", R, "minimum severity to log: DEBUG, INFO, WARNING, ERROR or CRITICAL", text(AT(log.level)),
     {.variable = kText, .check = one_of({"DEBUG", "INFO", "WARN", "WARNING", "ERROR", "FATAL", "CRITICAL"})}},
    {"log.traceback_level", "DEBUG or ERROR", R, "log level at which Patroni writes tracebacks; accepted for compatibility", word(AT(log.details_only_at_debug), {{"error", false}, {"debug", true}}),
     {.variable = kText, .check = one_of({"debug", "error"}, true), .support = kDiffers, .note = "has no effect, because Matriarch writes no tracebacks"}},
    {"log.format.**", "string or list", R, "format of a log line, in the syntax of Python's logging module; for JSON, a list of fields. An unknown field is written literally, with a warning", {},
     {.default_text = model::LogSettings().format, .variable = Reading::kFormat, .check = is_log_format(), .support = kDiffers, .note = "the module, file and thread names are always 'matriarch'"}},
    {"log.dateformat", "strftime", R, "format of the timestamp in a log line", text(AT(log.dateformat)), {.variable = kText, .check = is_string()}},
    {"log.dir", "path", R, "directory for Matriarch's log files; if not set, the log goes to stderr", path(AT(log.dir)),
     {.variable = kText, .check = is_string(), .support = kDiffers, .note = "the embedded store writes its own file, matriarch-store.log, in this directory"}},
    {"log.static_fields.*", "scalar", R, "extra fields to add to each JSON log line", mapping(AT(log.static_fields)), {.variable = kMapping, .check = is_mapping()}},
    {"log.loggers.*", "level", R, "log levels of individual modules", {}, {.variable = kMapping, .check = is_mapping(), .support = kNoEffect, .note = "these loggers are Python's; log.level applies to everything"}},
    {"log.max_queue_size", "integer", S, "maximum number of log lines queued for writing", number(AT(log.max_queue_size), 0, kMostInt),
     {.variable = kInteger, .check = is_integer(), .support = kDiffers, .note = "limited to between 64 and 65536, and never unbounded; when the queue is full, the oldest line is dropped"}},
    {"log.file_num", "integer", R, "number of rotated log files to keep", number(AT(log.file_num)), {.variable = kInteger, .check = is_integer()}},
    {"log.file_size", "bytes", R, "size at which a log file is rotated", number(AT(log.file_size)), {.variable = kInteger, .check = is_integer()}},
    {"log.mode", "octal integer", R, "permissions of log files", {}, {.variable = kInteger, .check = strict_integer(0, 0777)}},
    {"log.deduplicate_heartbeat_logs", "boolean", R, "log \"no action. ...\" only when the state changes, instead of every loop_wait", {},
     {.default_text = "true", .variable = kBoolean, .check = is_boolean(), .support = kDiffers, .note = "true by default"}},
  });
}

void add_ctl(Keys& keys) {
  keys.insert(keys.end(), {
    {"ctl.insecure", "boolean", R, "do not verify the REST API's certificate in commands", flag(AT(ctl.insecure)), {.variable = kBoolean, .check = is_boolean()}},
    {"ctl.cacert", "path", R, "CA certificate that commands use to verify the REST API", path(AT(ctl.cacert)), {.default_text = "restapi.cafile", .variable = kText, .check = is_string()}},
    {"ctl.certfile", "path", R, "client certificate for requests to the REST API", path(AT(ctl.certfile)), {.variable = kText, .check = is_string()}},
    {"ctl.keyfile", "path", R, "private key of the client certificate", path(AT(ctl.keyfile)), {.variable = kText, .check = is_string()}},
    {"ctl.keyfile_password", "string", R, "passphrase of the private key", secret(AT(ctl.keyfile_password)), {.variable = kText, .check = is_string()}},
    {"ctl.authentication.username", "string", R, "user name that commands send to the REST API", {}, {.default_text = "restapi.authentication.username", .variable = kText}},
    {"ctl.authentication.password", "string", R, "password of that user", {}, {.default_text = "restapi.authentication.password", .variable = kText}},
  });
}

void add_restapi(Keys& keys) {
  keys.insert(keys.end(), {
    {"restapi.listen", "host:port", R, "address and port that the REST API listens on", {}, {.variable = kText, .check = address_to_listen(), .mandatory = true}},
    {"restapi.connect_address", "host:port", R, "address at which other members reach this node's REST API", {}, {.default_text = "restapi.listen", .variable = kText, .check = address_to_connect(), .mandatory = true}},
    {"restapi.thread_pool_size", "integer", S, "number of threads of the REST API", {}, {.variable = kInteger, .check = strict_integer(5, kMostInt), .support = kNoEffect, .note = kThreads}},
    {"restapi.authentication.username", "string", R, "user name required for requests that make changes (HTTP basic authentication)", {}, {.variable = kText, .check = is_string(), .mandatory = true}},
    {"restapi.authentication.password", "string", R, "password of that user", {}, {.variable = kText, .check = is_string(), .mandatory = true}},
    {"restapi.authentication.second_password", "string", R, "a second password that is accepted but never sent, so that you can rotate the password one node at a time", {}, {.check = is_string()}},
    {"restapi.certfile", "path", R, "server certificate; enables TLS for the REST API", path(AT(restapi.tls.certfile)), {.variable = kText, .check = is_string()}},
    {"restapi.keyfile", "path", R, "private key, if it is not in the certificate file", path(AT(restapi.tls.keyfile)), {.variable = kText, .check = is_string()}},
    {"restapi.keyfile_password", "string", R, "passphrase of the private key", secret(AT(restapi.tls.keyfile_password)), {.variable = kText, .check = is_string()}},
    {"restapi.cafile", "path", R, "CA certificate used to verify client certificates", path(AT(restapi.tls.cafile)), {.variable = kText, .check = is_string()}},
    {"restapi.ciphers", "string", R, "allowed TLS ciphers, as an OpenSSL cipher list", text(AT(restapi.tls.ciphers)), {.variable = kText, .check = is_string()}},
    {"restapi.verify_client", "none, optional or required", R, "when clients need a certificate: never (none), for requests that make changes (optional), or always (required)",
     word(AT(restapi.verify_client), {{"none", model::VerifyClient::kNone}, {"optional", model::VerifyClient::kOptional}, {"required", model::VerifyClient::kRequired}}),
     {.variable = kText, .check = one_of({"none", "optional", "required"}), .support = kDiffers, .note = "an unknown value is an error, instead of meaning none"}},
    {"restapi.allowlist", "list of hosts", R, "addresses, networks and host names that may send requests that make changes", {},
     {.variable = kList, .check = is_non_empty_list_of_strings(), .support = kDiffers, .note = "a comma-separated string is also accepted; any other value that is not a list is an error"}},
    {"restapi.allowlist_include_members", "boolean", R, "add the cluster's members to the allowlist", flag(AT(restapi.allowlist_include_members)), {.variable = kBoolean, .check = is_boolean()}},
    {"restapi.http_extra_headers.*", "string", R, "extra headers to add to each response", mapping(AT(restapi.http_extra_headers)), {.variable = kMapping, .check = is_mapping()}},
    {"restapi.https_extra_headers.*", "string", R, "extra headers to add to each response when TLS is enabled", mapping(AT(restapi.https_extra_headers)), {.variable = kMapping, .check = is_mapping()}},
    {"restapi.request_queue_size", "integer", S, "maximum number of pending connections", {},
     {.variable = kInteger, .check = strict_integer(0, 4096), .support = kNoEffect, .note = "the listen queue always has the system's maximum length"}},
    {"restapi.server_tokens", "original, minimal or productonly", R, "how much detail the Server header reveals",
     word(AT(restapi.server_tokens), {{"original", std::string("original")}, {"minimal", std::string("minimal")}, {"productonly", std::string("productonly")}}),
     {.variable = kText, .check = one_of({"minimal", "productonly", "original"}, true)}},
  });
}

void add_bootstrap(Keys& keys) {
  keys.insert(keys.end(), {
    {"bootstrap.dcs.**", "mapping", B, "initial dynamic configuration of a new cluster", {}, {.check = is_mapping(), .mandatory = true}},
    {"bootstrap.initdb.**", "options", B, "options passed to initdb", {}, {.check = is_non_empty_list_of_options()}},
    {"bootstrap.method", "string", B, "how to create the first data directory: initdb, or the name of a section under bootstrap that has a command", {},
     {.default_text = model::BootstrapSettings().method, .check = is_string(), .support = kDiffers, .note = "a method without a command is an error, instead of falling back to initdb"}},
    {"bootstrap.pg_hba", "list of lines", B, "entries for pg_hba.conf, used if postgresql.pg_hba is not set"},
    {"bootstrap.post_bootstrap", "command", B, "command to run once on the new primary, with a connection string as its argument"},
    {"bootstrap.post_init", "command", B, "old name of post_bootstrap"},
    {"bootstrap.users.**", "mapping", B, "roles to create", {}, {.support = kNoEffect, .note = "removed in Patroni 4; create roles in post_bootstrap instead"}},
  });
}

void add_embedded(Keys& keys) {
  keys.insert(keys.end(), {
    {"embedded.peers", "list or comma-separated host:port", S, "store addresses (port 7400) through which a new node finds the cluster; [] for a single-node cluster", {}, {.variable = kList}},
    {"embedded.peers_file", "path", S, "file with additional peers, one per line; this node appends the nodes that it admits", path(EMBEDDED(peers_file))},
    {"embedded.advertise", "host:port", S, "address at which other nodes reach this node's store", {}, {.default_text = "host of restapi.connect_address, port 7400", .variable = kText}},
    {"embedded.listen", "host:port", S, "address that the store listens on for other nodes", {}, {.default_text = "embedded.advertise", .variable = kText}},
    {"embedded.client_listen", "host:port", S, "address of the store's etcd v3 client API; any address other than loopback requires certificates", {}, {.default_text = "127.0.0.1:7401", .variable = kText}},
    {"embedded.client_username", "string", S, "user name that the client API requires from everyone except root and the service's user; a Patroni node on this store sets it as etcd3.username", text(EMBEDDED(client_username)), {.variable = kText}},
    {"embedded.client_password", "string", S, "password of that user", text(EMBEDDED(client_password)), {.variable = kText}},
    {"embedded.secret", "string", R, "shared secret that authenticates and encrypts traffic between nodes; required with peers, unless certificates are used", text(EMBEDDED(secret)), {.variable = kText}},
    {"embedded.second_secret", "string", R, "a second secret that is also accepted and tried, so that you can rotate the secret one node at a time", {}, {.check = is_string()}},
    {"embedded.certfile", "path", S, "certificate for TLS between nodes, as an alternative to the secret", path(EMBEDDED(tls.certfile)), {.variable = kText}},
    {"embedded.keyfile", "path", S, "private key, if it is not in the certificate file", path(EMBEDDED(tls.keyfile)), {.variable = kText}},
    {"embedded.keyfile_password", "string", S, "passphrase of the private key", secret(EMBEDDED(tls.keyfile_password)), {.variable = kText}},
    {"embedded.cafile", "path", S, "CA certificate used to verify other nodes", path(EMBEDDED(tls.cafile)), {.variable = kText}},
    {"embedded.data_dir", "path", S, "consensus directory, which holds the store's data; preferably not on the same disk as pg_wal", {}, {.default_text = "<postgresql.data_dir>.consensus", .variable = kText}},
    {"embedded.two_voters_without_witness", "boolean", S, "allow exactly two voting members; the loss of either then stops the cluster", flag(EMBEDDED(two_voters_without_witness)), {.variable = kBoolean}},
    {"embedded.election_timeout", "time", S, "Raft election timeout for a ttl of 1 s; a longer ttl raises it, up to 600ms", duration(EMBEDDED(election_timeout), 50ms, 10s), {.variable = kText}},
    {"embedded.heartbeat", "time", S, "Raft heartbeat interval, at most a third of election_timeout; a longer ttl raises it, up to 400ms", duration(EMBEDDED(heartbeat), 10ms, 3s), {.variable = kText}},
  });
}

// The texts of a row live as long as the program.
std::string_view lasting(std::string text) {
  static std::vector<std::unique_ptr<const std::string>> texts;
  return *texts.emplace_back(std::make_unique<const std::string>(std::move(text)));
}

void add_etcd(Keys& keys, std::string_view section) {
  const auto add = [&](std::string_view name, std::string_view type, std::string_view about, Field field = {}, Traits more = {}, Apply apply = S) {
    keys.push_back({lasting(fmt::format("{}.{}", section, name)), type, apply, about, std::move(field), std::move(more)});
  };
  add("host", "host:port", "address of one etcd endpoint", {}, {.check = address_to_reach()});
  add("hosts", "list or comma-separated host:port", "addresses of the etcd endpoints", {}, {.check = list_of(address_to_reach(), true)});
  add("srv", "domain", "domain whose DNS SRV records list the endpoints", {}, {.check = is_string()});
  add("discovery_srv", "domain", "alias of srv");
  add("srv_domain", "domain", "alias of srv");
  add("srv_suffix", "string", "suffix of the SRV record's name", text(ETCD(srv_suffix)), {.check = is_string()});
  add("url", "url", "URL of one etcd endpoint", {}, {.check = is_string()});
  add("proxy", "url", "URL of an etcd proxy", {}, {.check = is_string()});
  add("protocol", "http or https", "protocol used to connect to etcd", word(ETCD(https), {{"http", false}, {"https", true}}), {.check = is_string()});
  add("username", "string", "user name for etcd authentication", text(ETCD(username)), {.check = is_string()}, R);
  add("password", "string", "password of that user", secret(ETCD(password)), {.check = is_string()}, R);
  add("cacert", "path", "CA certificate used to verify etcd", path(ETCD(tls.cafile)), {.check = is_string()});
  add("cert", "path", "client certificate for etcd", path(ETCD(tls.certfile)), {.check = is_string()});
  add("key", "path", "private key of the client certificate", path(ETCD(tls.keyfile)), {.check = is_string()});
  add("port", "integer", "port for endpoints that are listed without one", {}, {.default_text = "2379"});
  add("use_proxies", "boolean", "treat the endpoints as proxies, and do not discover other etcd members through them", flag(ETCD(use_proxies)));
}

void add_consul(Keys& keys) {
  keys.insert(keys.end(), {
    {"consul.host", "host:port", S, "address of the Consul agent, usually on the same host", {}, {.default_text = "127.0.0.1:8500", .check = address_to_reach()}},
    {"consul.url", "url", S, "URL of the Consul agent, instead of host, port and scheme", {}, {.check = is_string()}},
    {"consul.port", "integer", S, "port to use if host has none", {}, {.default_text = "8500"}},
    {"consul.scheme", "http or https", S, "protocol used to connect to the Consul agent", word(CONSUL(https), {{"http", false}, {"https", true}}), {.check = is_string(), .support = kDiffers, .note = "can also be set with an environment variable"}},
    {"consul.token", "string", R, "Consul ACL token", secret(CONSUL(token)), {.check = is_string()}},
    {"consul.verify", "boolean", S, "verify the Consul agent's certificate", flag(CONSUL(verify))},
    {"consul.cacert", "path", S, "CA certificate used to verify the Consul agent", path(CONSUL(tls.cafile)), {.check = is_string()}},
    {"consul.cert", "path", S, "client certificate for the Consul agent", path(CONSUL(tls.certfile)), {.check = is_string()}},
    {"consul.key", "path", S, "private key of the client certificate", path(CONSUL(tls.keyfile)), {.check = is_string()}},
    {"consul.dc", "string", S, "Consul datacenter that holds the cluster's keys", text(CONSUL(datacenter)), {.default_text = "the agent's", .check = is_string()}},
    {"consul.consistency", "default, consistent or stale", S, "consistency mode for reads", {},
     {.default_text = "default", .check = one_of({"default", "consistent", "stale"}), .support = kNoEffect, .note = "every read that a decision depends on is consistent"}},
    {"consul.checks", "list of strings", S, "Consul health checks whose failure invalidates this node's session", texts(CONSUL(checks))},
    {"consul.register_service", "boolean", R, "register the members in Consul's catalog, and therefore in its DNS: primary.SCOPE.service.consul", flag(CONSUL(register_service))},
    {"consul.service_tags", "list of strings", R, "additional tags for the registered service", texts(CONSUL(service_tags))},
    {"consul.service_check_interval", "time", S, "how often Consul checks the member's role through the REST API", text(CONSUL(service_check_interval))},
    {"consul.service_check_tls_server_name", "string", S, "server name that Consul expects in the REST API's certificate", text(CONSUL(service_check_tls_server_name))},
  });
}

// As Patroni checks them, but for the path behind the last one.
Check zookeeper_hosts_check() {
  return [](const CheckContext& context, const std::string& path, const json::value& value) {
    const auto check = list_of(address_to_reach(), true);
    const auto hosts = zookeeper_hosts(value).hosts;
    if (hosts.empty()) return check(context, path, value);
    check(context, path, json::value_from(hosts));
  };
}

void add_zookeeper(Keys& keys, std::string_view section) {
  const auto add = [&](std::string_view name, std::string_view type, std::string_view about, Field field = {}, Traits more = {}) {
    keys.push_back({lasting(fmt::format("{}.{}", section, name)), type, S, about, std::move(field), std::move(more)});
  };
  if (section == "exhibitor") {
    add("hosts", "list of hosts", "Exhibitor hosts, which provide the list of ZooKeeper servers", {}, {.check = is_non_empty_list_of_strings(), .mandatory = true});
    add("port", "integer", "port of Exhibitor", {}, {.check = strict_integer(1, 65535), .mandatory = true});
    add("poll_interval", "seconds", "how often to poll Exhibitor", whole_seconds(ZOOKEEPER(poll_interval), 1), {.check = strict_integer(1, kMostInt)});
  } else {
    add("hosts", "list or comma-separated host:port", "ZooKeeper servers, optionally followed by a chroot path: a:2181,b:2181/apps", {}, {.check = zookeeper_hosts_check(), .mandatory = true});
  }
  add("use_ssl", "boolean", "connect to ZooKeeper with TLS", flag(ZOOKEEPER(use_ssl)), {.check = is_boolean(), .support = kDiffers, .note = kTextIsRead});
  add("verify", "boolean", "verify the ZooKeeper servers' certificates", flag(ZOOKEEPER(verify)), {.check = is_boolean(), .support = kDiffers, .note = "the host name is also verified"});
  add("cacert", "path", "CA certificate used to verify the ZooKeeper servers", path(ZOOKEEPER(tls.cafile)), {.check = is_string()});
  add("cert", "path", "client certificate for ZooKeeper", path(ZOOKEEPER(tls.certfile)), {.check = is_string()});
  add("key", "path", "private key of the client certificate", path(ZOOKEEPER(tls.keyfile)), {.check = is_string()});
  add("key_password", "string", "passphrase of the private key", secret(ZOOKEEPER(tls.keyfile_password)), {.check = is_string()});
  add("set_acls.*", "list of permissions", "ACLs for the znodes that Matriarch creates. Maps [SCHEME:]CREDENTIAL (default scheme: x509) to a list of CREATE, READ, WRITE, DELETE, ADMIN or ALL", {},
      {.default_text = "unrestricted", .check = is_mapping()});
  add("auth_data.*", "string", "credentials by authentication scheme: USER:PASSWORD for digest or sasl", mapping(ZOOKEEPER(logins)), {.check = is_mapping()});
}

void add_kubernetes(Keys& keys) {
  keys.insert(keys.end(), {
    {"kubernetes.labels", "mapping", S, "labels that are set on all of the cluster's objects, and used to find them", mapping(KUBERNETES(labels)), {.mandatory = true}},
    {"kubernetes.scope_label", "string", S, "name of the label that holds the cluster's scope", text(KUBERNETES(scope_label)), {.check = is_string()}},
    {"kubernetes.namespace", "string", S, "Kubernetes namespace of the cluster's objects; a top-level namespace key overrides it", {}, {.default_text = "default", .check = is_string()}},
    {"kubernetes.context", "string", S, "kubeconfig context to use outside a Pod; null: the current context", {}, {.default_text = "kind-kind"}},
    {"kubernetes.cacert", "path", S, "CA certificate used to verify the Kubernetes API, inside a Pod", path(KUBERNETES(tls.cafile)), {.check = is_string()}},
    {"kubernetes.use_endpoints", "boolean", S, "store the state in Endpoints instead of ConfigMaps; the leader's Endpoints object then has its address", flag(KUBERNETES(use_endpoints))},
    {"kubernetes.pod_ip", "address", S, "address to publish in the leader's Endpoints object", text(KUBERNETES(pod_ip)), {.default_text = "the Pod's"}},
    {"kubernetes.ports", "list of mappings", S, "name, port and protocol of each port in the leader's Endpoints object", {}, {.default_text = "5432"}},
    {"kubernetes.role_label", "string", S, "name of the Pod label that holds the member's role", text(KUBERNETES(role_label)), {.check = is_string()}},
    {"kubernetes.leader_label_value", "string", S, "value of the role label on the leader", text(KUBERNETES(leader_label_value)), {.check = is_string()}},
    {"kubernetes.follower_label_value", "string", S, "value of the role label on a replica", text(KUBERNETES(follower_label_value)), {.check = is_string()}},
    {"kubernetes.standby_leader_label_value", "string", S, "value of the role label on the leader of a standby cluster", text(KUBERNETES(standby_leader_label_value)), {.check = is_string()}},
    {"kubernetes.tmp_role_label", "string", S, "name of a second role label, which always uses the values primary and replica", text(KUBERNETES(tmp_role_label)), {.check = is_string()}},
    {"kubernetes.bootstrap_labels", "mapping", S, "labels to set on a Pod while its data directory is being created", mapping(KUBERNETES(bootstrap_labels))},
    {"kubernetes.bypass_api_service", "boolean", S, "connect to the API servers directly, instead of through the kubernetes Service", flag(KUBERNETES(bypass_api_service))},
    {"kubernetes.retriable_http_codes", "list of integers", S, "HTTP status codes to retry, in addition to 500, 503 and 504", {}, {}},
  });
}

void add_other_stores(Keys& keys) {
  add_consul(keys);
  add_kubernetes(keys);
  add_zookeeper(keys, "exhibitor");
  add_zookeeper(keys, "zookeeper");
  add_etcd(keys, "etcd");
  add_etcd(keys, "etcd3");
  const auto own_time = [&](std::string_view path, Check check) {
    keys.push_back({path, "seconds", S, "a timeout of Patroni's Raft", {}, {.variable = kReal, .check = std::move(check), .support = kNoEffect, .note = kOwnTimes}});
  };
  keys.insert(keys.end(), {
    {"raft.self_addr", "host:port", S, "same as embedded.advertise", {},
     {.variable = kText, .check = address_to_connect(), .mandatory = true, .support = kDiffers, .note = "selects the embedded store, which Patroni's own Raft nodes cannot join"}},
    {"raft.bind_addr", "host:port", S, "same as embedded.listen", {}, {.default_text = "raft.self_addr", .variable = kText, .check = address_to_listen()}},
    {"raft.partner_addrs", "list of host:port", S, "same as embedded.peers", {}, {.variable = kList, .check = list_of(address_to_reach(), false), .mandatory = true}},
    {"raft.data_dir", "path", S, "same as embedded.data_dir", {}, {.variable = kText, .check = is_string(), .support = kDiffers, .note = "defaults to a directory next to PGDATA; Patroni's journal is not read"}},
    {"raft.password", "string", S, "same as embedded.secret", {}, {.variable = kText, .check = is_string(), .support = kDiffers, .note = "required if there are partners, because traffic is always encrypted"}},
  });
  for (const char* path : {"raft.append_entries_period", "raft.min_timeout", "raft.max_timeout", "raft.connection_timeout", "raft.leader_fallback_timeout"}) own_time(path, real_above_zero());
  own_time("raft.connection_retry_time", real_above_zero(true));
  keys.insert(keys.end(), {
    {"citus.**", "mapping", S, "Citus clusters", {}, {.support = kRefused, .note = kNotYet}},
  });
}

void add_user(Keys& keys, std::string_view user, std::string_view what_for) {
  const auto add = [&](std::string_view name, std::string_view type, std::string_view about, Check check = {}, bool mandatory = false) {
    keys.push_back({lasting(fmt::format("postgresql.authentication.{}.{}", user, name)), type, R, about, {}, {.variable = kText, .check = std::move(check), .mandatory = mandatory}});
  };
  add("username", "string", what_for, is_string(), true);
  add("password", "string", "password of that user", is_string());
  add("next_password", "string", "password to try if the first one is rejected, during a password rotation", is_string());
  add("sslmode", "string", "the libpq connection parameter of the same name");
  add("sslcert", "path", "the libpq connection parameter of the same name");
  add("sslkey", "path", "the libpq connection parameter of the same name");
  add("sslpassword", "string", "the libpq connection parameter of the same name");
  add("sslrootcert", "path", "the libpq connection parameter of the same name");
  add("sslcrl", "path", "the libpq connection parameter of the same name");
  add("sslcrldir", "path", "the libpq connection parameter of the same name");
  add("gssencmode", "string", "the libpq connection parameter of the same name");
  add("channel_binding", "string", "the libpq connection parameter of the same name");
  add("sslnegotiation", "string", "the libpq connection parameter of the same name");
}

// What may stand below `postgresql`, locally and in the dynamic configuration alike.
void add_shared_postgresql(Keys& keys, bool is_dynamic) {
  const auto here = [&](Check check) { return is_dynamic ? Check() : std::move(check); };  // of this machine
  const auto program = [&](std::string_view path, std::string_view name, Traits more = {}) {
    more.variable = kText;
    more.default_text = name;
    more.check = here(program_name());
    keys.push_back({path, "string", R, "name of the executable, if it differs from the default", {}, std::move(more)});
  };
  program("postgresql.bin_name.pg_ctl", "pg_ctl", {.support = kNoEffect, .note = kNotRun});
  program("postgresql.bin_name.initdb", "initdb");
  program("postgresql.bin_name.pg_controldata", "pg_controldata");
  program("postgresql.bin_name.pg_basebackup", "pg_basebackup");
  program("postgresql.bin_name.postgres", "postgres");
  program("postgresql.bin_name.pg_isready", "pg_isready", {.support = kNoEffect, .note = kNotRun});
  program("postgresql.bin_name.pg_rewind", "pg_rewind");
  keys.insert(keys.end(), {
    {"postgresql.bin_dir", "path", S, "directory with PostgreSQL's binaries", path(AT(postgresql.bin_dir)), {.default_text = "the PATH", .variable = kText, .check = here(program_directory()), .mandatory = true}},
    {"postgresql.parameters.unix_socket_directories", "string", P, "directories for PostgreSQL's Unix sockets", {}, {.check = here(is_string())}},
    {"postgresql.parameters.*", "setting", P, "PostgreSQL parameters, as in postgresql.conf", {}, {.check = is_mapping()}},
    {"postgresql.parameters_primary.*", "setting", P, "parameters that apply only while this member is the primary"},
    {"postgresql.parameters_replica.*", "setting", P, "parameters that apply only while this member is a standby"},
    {"postgresql.parameters_standby_leader.*", "setting", P, "parameters that apply only while this member is the leader of a standby cluster"},
    {"postgresql.use_pg_rewind", "boolean", R, "use pg_rewind to turn a diverged former primary into a standby", flag(AT(postgresql.use_pg_rewind)), {.check = is_boolean()}},
  });
  if (is_dynamic) keys.push_back({"postgresql.use_slots", "boolean", D, "use replication slots for the standbys", flag(AT(dynamic.use_slots)), {.check = is_boolean()}});
  keys.insert(keys.end(), {
    {"postgresql.rewind.**", "options", R, "options passed to pg_rewind", {}, {.check = is_non_empty_list_of_options()}},
    {"postgresql.basebackup.**", "options", R, "options passed to pg_basebackup", {}, {.check = is_non_empty_list_of_options()}},
    {"postgresql.pg_hba", "list of lines", R, "entries of pg_hba.conf", texts(AT(postgresql.pg_hba)), {.check = is_non_empty_list_of_strings()}},
    {"postgresql.pg_ident", "list of lines", R, "entries of pg_ident.conf", texts(AT(postgresql.pg_ident)), {.check = is_non_empty_list_of_strings()}},
    {"postgresql.pg_hosts", "list of lines", R, "entries of pg_hosts.conf (PostgreSQL 19 and later)", texts(AT(postgresql.pg_hosts)), {.check = is_non_empty_list_of_strings()}},
    {"postgresql.pg_ctl_timeout", "seconds", R, "timeout for starting or stopping PostgreSQL, and for running its tools", {},
     {.default_text = "60", .check = integer(0, kMostInt), .support = kDiffers, .note = "0 or less means 60, instead of failing at once"}},
    {"postgresql.pg_hba_primary", "list of lines", R, "entries of pg_hba.conf on the primary"},
    {"postgresql.pg_hba_replica", "list of lines", R, "entries of pg_hba.conf on a standby"},
    {"postgresql.pg_hba_standby_leader", "list of lines", R, "entries of pg_hba.conf on the leader of a standby cluster"},
    {"postgresql.pg_ident_primary", "list of lines", R, "entries of pg_ident.conf on the primary"},
    {"postgresql.pg_ident_replica", "list of lines", R, "entries of pg_ident.conf on a standby"},
    {"postgresql.pg_ident_standby_leader", "list of lines", R, "entries of pg_ident.conf on the leader of a standby cluster"},
    {"postgresql.pg_hosts_primary", "list of lines", R, "entries of pg_hosts.conf on the primary"},
    {"postgresql.pg_hosts_replica", "list of lines", R, "entries of pg_hosts.conf on a standby"},
    {"postgresql.pg_hosts_standby_leader", "list of lines", R, "entries of pg_hosts.conf on the leader of a standby cluster"},
    {"postgresql.config_base_name", "string", S, "name of PostgreSQL's configuration file, without .conf", text(AT(postgresql.config_base_name))},
    {"postgresql.custom_conf", "path", R, "file to include from postgresql.conf instead of postgresql.base.conf, which holds the original configuration", text(AT(postgresql.custom_conf))},
    {"postgresql.recovery_conf.*", "setting", R, "additional recovery parameters for a standby, such as restore_command", mapping(AT(postgresql.recovery_conf))},
    {"postgresql.database", "string", S, "database that the agent connects to", text(AT(postgresql.database))},
    {"postgresql.use_unix_socket", "boolean", R, "connect to the local server through its Unix socket instead of TCP", flag(AT(postgresql.use_unix_socket))},
    {"postgresql.use_unix_socket_repl", "boolean", R, "use the Unix socket for the agent's local replication connections", flag(AT(postgresql.use_unix_socket_repl))},
    {"postgresql.krbsrvname", "string", R, "Kerberos service name", text(AT(postgresql.krbsrvname)), {.support = kDiffers, .note = "scripts keep the PGKRBSRVNAME that was set when the service started"}},
    {"postgresql.remove_data_directory_on_rewind_failure", "boolean", R, "reinitialize a member if pg_rewind fails", flag(AT(postgresql.remove_data_directory_on_rewind_failure))},
    {"postgresql.remove_data_directory_on_diverged_timelines", "boolean", R, "reinitialize a member whose timeline has diverged, or that needs WAL that the leader has removed", flag(AT(postgresql.remove_data_directory_on_diverged_timelines))},
    {"postgresql.create_replica_methods", "list of names", R, "methods for creating a standby, tried in order: basebackup, or the name of a section under postgresql that has a command", {}, {.default_text = "[basebackup]"}},
    {"postgresql.create_replica_method", "list of names", R, "old name of create_replica_methods"},
    {"postgresql.callbacks.on_start", "command", R, "command to run after PostgreSQL has started", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_stop", "command", R, "command to run after PostgreSQL has stopped; a switchover waits up to 0.5 s for it", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_restart", "command", R, "command to run after PostgreSQL has been restarted", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_reload", "command", R, "command to run after PostgreSQL has reloaded its configuration", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_role_change", "command", R, "command to run after this member has been promoted or demoted", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.pre_promote", "command", R, "command to run before a promotion; if it fails, this member is not promoted and another takes over", text(AT(postgresql.pre_promote))},
    {"postgresql.before_stop", "command", R, "command to run before PostgreSQL is stopped", text(AT(postgresql.before_stop))},
  });
}

void add_postgresql(Keys& keys) {
  keys.insert(keys.end(), {
    {"postgresql.listen", "hosts:port", P, "addresses and port that PostgreSQL listens on", {}, {.variable = kText, .check = addresses_to_listen(), .mandatory = true}},
    {"postgresql.connect_address", "host:port", R, "address at which clients and other members reach this server", {}, {.variable = kText, .check = address_to_connect(), .mandatory = true}},
    {"postgresql.proxy_address", "host:port", R, "address of a connection pooler in front of this server, published in the member's key for service discovery", {}, {.variable = kText, .check = address_to_connect()}},
  });
  add_user(keys, "replication", "role that standbys use for streaming replication");
  add_user(keys, "superuser", "superuser role that the agent connects as");
  add_user(keys, "rewind", "role that pg_rewind connects as (PostgreSQL 11 and later); defaults to the superuser");
  keys.insert(keys.end(), {
    {"postgresql.data_dir", "path", S, "PostgreSQL's data directory", {}, {.variable = kText, .check = data_directory(), .mandatory = true}},
    {"postgresql.config_dir", "path", S, "directory with PostgreSQL's configuration files", {}, {.default_text = "postgresql.data_dir", .variable = kText}},
    {"postgresql.pgpass", "path", S, "password file that the agent writes", {}, {.default_text = "~/pgpass", .variable = kText}},
    {"postgresql.use_slots", "boolean", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
  });
  add_shared_postgresql(keys, false);
  keys.insert(keys.end(), {
    {"postgresql.name", "string", S, "old location of name"},
    {"postgresql.replication.**", "mapping", R, "old location of postgresql.authentication.replication"},
    {"postgresql.superuser.**", "mapping", R, "old location of postgresql.authentication.superuser"},
    {"postgresql.pg_rewind.**", "mapping", R, "old location of postgresql.authentication.superuser; also enables use_pg_rewind"},
  });
}

void add_rest_of_node(Keys& keys) {
  keys.insert(keys.end(), {
    {"watchdog.mode", "off, automatic or required", R, "whether to use a watchdog device, which resets the host if Matriarch hangs. With required, a node without a usable device never becomes the primary", {}, {.default_text = "automatic", .check = is_watchdog_mode()}},
    {"watchdog.device", "path", R, "path of the watchdog device", path(AT(watchdog.device)), {.check = is_string()}},
    {"watchdog.safety_margin", "seconds", R, "how long before the lease expires the watchdog resets the host; -1: half of ttl", whole_seconds(AT(watchdog.safety_margin), -1), {.check = strict_integer(-1, kMostInt)}},
    {"watchdog.driver", "default or testing", R, "watchdog driver; with testing, the device may be any file", word(AT(watchdog.driver), {{"default", std::string("default")}, {"testing", std::string("testing")}})},
    {"tags.nofailover", "boolean", R, "never promote this member", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.nosync", "boolean", R, "never use this member as a synchronous standby", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.clonefrom", "boolean", R, "take base backups for new standbys from this member", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.noloadbalance", "boolean", R, "return 503 for GET /replica, which takes this member out of load balancing", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.nostream", "boolean", R, "fetch WAL only from the archive, without streaming replication", {}, {.default_text = "false", .check = is_boolean()}},
    {"tags.failover_priority", "integer", R, "among candidates with the same WAL position, the one with the highest priority is promoted; 0: never promote", {}, {.default_text = "1", .check = strict_integer(0, kMostInt)}},
    {"tags.sync_priority", "integer", R, "members with a higher priority are preferred as synchronous standbys; 0: never synchronous", {}, {.default_text = "1", .check = strict_integer(0, kMostInt)}},
    {"tags.replicatefrom", "member", R, "member to stream from instead of the primary (cascading replication)", {}, {.check = is_string()}},
    {"tags.**", "any", R, "custom tags, published in the member's key for your own tools"},
    {"matriarch.authority_keyfile", "path", R, "private key of the CA in restapi.cafile; a node needs it to admit new nodes", path(AT(authority_keyfile))},
    {"matriarch.kubernetes.**", "mapping", S, "publish the current primary to Kubernetes although another store is used; accepts the keys of the kubernetes section"},
    {"matriarch.users.**", "mapping", R, "REST API users by name, each with a role (viewer, operator or admin) and a password hash from `matriarch hash-password`"},
    {"matriarch.insecure_api", "boolean", R, "let an unprotected REST API accept changes from any host, not only from loopback and the members", flag(AT(restapi.insecure))},
    {"matriarch.lock_commands", "boolean", R, "ignore settings in the dynamic configuration that name commands, programs or libraries; only this file can set them", flag(AT(lock_commands))},
    {"matriarch.failover.fence_command", "command", R, "without synchronous mode: command that powers off the host of an unreachable primary, which is then replaced without waiting for its lease to expire. It is passed the member's name and the scope", text(AT(fence_command))},
    {"matriarch.failover.fence_timeout", "time", R, "time after which fence_command is killed and counts as failed", duration(AT(fence_timeout), 100ms, 10min)},
    {"matriarch.pgbouncer.hosts", "list of host:port", R, "PgBouncer instances to pause during a planned change of primary; the default port is 6432"},
    {"matriarch.pgbouncer.username", "string", R, "user listed in PgBouncer's admin_users", text(AT(pgbouncer.username))},
    {"matriarch.pgbouncer.password", "string", R, "password of that user", secret(AT(pgbouncer.password))},
    {"matriarch.pgbouncer.sslmode", "string", R, "the libpq connection parameter of the same name", text(AT(pgbouncer.sslmode))},
    {"matriarch.pgbouncer.sslrootcert", "path", R, "the libpq connection parameter of the same name", path(AT(pgbouncer.sslrootcert))},
    {"matriarch.pgbouncer.pause_timeout", "time", R, "how long a switchover waits for PgBouncer's open transactions to finish", duration(AT(pgbouncer.pause_timeout), 100ms, 1min)},
    {"matriarch.pgbouncer.resume_timeout", "time", R, "maximum time that PgBouncer holds its clients after it has paused", duration(AT(pgbouncer.resume_timeout), 1s, 10min)},
    {"matriarch.health.command", "command", R, "custom health check, run every loop_wait but at most every 2 s. Exit code 0: healthy; 2: hand over the primary role; any other: warning", text(AT(health_command))},
    {"matriarch.health.command_timeout", "time", R, "time after which the health command is terminated, which causes a warning", duration(AT(health_timeout), 100ms, 10min)},
    {"matriarch.memory", "size", R, "memory that matriarch.derive_parameters sizes PostgreSQL for, on a shared host. The default unit is MB; 0: all of the host's memory", megabytes(AT(memory))},
    {"matriarch.callback_timeout", "time", R, "time after which a callback is terminated; 0: only when it delays the next callback", duration(AT(callback_timeout), 0ms, 24h)},
    {"matriarch.vip.address", "address/prefix", S, "virtual IP address that follows the leader"},
    {"matriarch.vip.interface", "string", S, "network interface for the virtual IP on this host"},
    {"matriarch.history_dir", "path", S, "directory for this node's event log and configuration history; must be outside PGDATA", {}, {.default_text = "<postgresql.data_dir>.history"}},
    {"matriarch.server_log_dir", "path", P, "directory for PostgreSQL's log files if matriarch.server_log_size is set; one for each node, outside PGDATA", path(AT(server_log_dir)), {.default_text = "<postgresql.data_dir>.log"}},
    {"matriarch.run_dir", "path", S, "directory for the running node's sockets and state files", path(AT(run_dir)), {.default_text = "/run/matriarch/SCOPE-NAME, or else next to PGDATA"}},
  });
}

// "30; embedded: 2"
std::string default_time(model::Milliseconds model::Timing::* time) {
  const auto shown = [&](TimingLimits limits) { return fmt::format("{}", std::chrono::duration<double>(default_timing(limits).*time).count()); };
  return fmt::format("{}; embedded: {}", shown(TimingLimits::kPatroni), shown(TimingLimits::kEmbedded));
}

void add_times_and_modes(Keys& keys) {
  using enum model::CrossSite;
  keys.insert(keys.end(), {
    {"ttl", "seconds", D, "how long the primary's lease lasts without renewal", {},
     {.default_text = default_time(&model::Timing::ttl), .check = time_of_at_least(1, 2), .support = kDiffers, .note = kFractions}},
    {"loop_wait", "seconds", D, "interval between the agent's periodic checks; it also reacts to events at once", {},
     {.default_text = default_time(&model::Timing::loop_wait), .check = time_of_at_least(0.1, 0.1), .support = kDiffers, .note = kFractions}},
    {"retry_timeout", "seconds", D, "timeout for requests to the store and to PostgreSQL", {},
     {.default_text = default_time(&model::Timing::retry_timeout), .check = time_of_at_least(0.1, 0.1), .support = kDiffers, .note = kFractions}},
    {"maximum_lag_on_failover", "bytes", D, "maximum replication lag of a standby that can be promoted automatically; in synchronous mode, the standby must have every acknowledged commit", number(AT(dynamic.maximum_lag_on_failover)), {.check = integer(0, INT64_MAX)}},
    {"maximum_lag_on_syncnode", "bytes", D, "how far a standby may lag behind the other standbys and still be used as a synchronous standby; -1: no limit", number(AT(dynamic.maximum_lag_on_syncnode), -kMostInt), {.check = integer(-1, INT64_MAX)}},
    {"member_slots_ttl", "seconds or time", D, "how long the replication slot of an absent member is kept", whole_seconds(AT(dynamic.member_slots_ttl)), {.check = integer(0, INT64_MAX, "s")}},
    {"master_start_timeout", "seconds", D, "old name of primary_start_timeout", whole_seconds(AT(dynamic.primary_start_timeout)), {.new_name = "primary_start_timeout"}},
    {"master_stop_timeout", "seconds", D, "old name of primary_stop_timeout", whole_seconds(AT(dynamic.primary_stop_timeout), -kMostInt), {.new_name = "primary_stop_timeout"}},
    {"primary_start_timeout", "seconds", D, "how long a crashed primary may take to recover before a failover; 0: fail over immediately", whole_seconds(AT(dynamic.primary_start_timeout)), {.check = integer(0, kMostInt)}},
    {"primary_stop_timeout", "seconds", D, "in synchronous mode: how long PostgreSQL may take to stop before it is killed; 0: sessions get 5 s, and the whole shutdown at least five minutes", whole_seconds(AT(dynamic.primary_stop_timeout), -kMostInt), {.check = integer(0, kMostInt)}},
    {"synchronous_mode", "boolean or quorum", D, "use synchronous replication, so that a failover loses no acknowledged commit; with quorum, any of the standbys may acknowledge", {}, {.default_text = "false", .check = is_synchronous_mode()}},
    {"synchronous_mode_strict", "boolean", D, "block writes while no synchronous standby is available", flag(AT(dynamic.synchronous_mode_strict)), {.check = is_boolean()}},
    {"synchronous_node_count", "integer", D, "number of standbys that a commit waits for", number(AT(dynamic.synchronous_node_count), -kMostInt), {.check = integer(1, kMostInt)}},
    {"manage_synchronized_standby_slots", "boolean", D, "in synchronous mode, keep synchronized_standby_slots set to the slots of all synchronous standbys (PostgreSQL 17 and later)", flag(AT(dynamic.manage_synchronized_standby_slots))},
    {"synchronous_cross_site", "any, local_only, remote_only, prefer_local, prefer_remote or balanced", D, "which sites synchronous standbys are chosen from, relative to the primary's site",
     word(AT(dynamic.synchronous_cross_site), {{"any", kAny}, {"local_only", kLocalOnly}, {"remote_only", kRemoteOnly}, {"prefer_local", kPreferLocal}, {"prefer_remote", kPreferRemote}, {"balanced", kBalanced}})},
    {"check_timeline", "boolean", D, "do not promote a standby that is on an older timeline", flag(AT(dynamic.check_timeline))},
    {"max_timelines_history", "integer", D, "number of timeline history entries kept in the store; 0: all", number(AT(dynamic.max_timelines_history))},
    {"primary_race_backoff", "seconds", D, "how long standbys delay a failover while they still receive WAL from the old primary", whole_seconds(AT(dynamic.primary_race_backoff))},
    {"failsafe_mode", "boolean", D, "keep the primary running during an outage of the store, as long as every member agrees", flag(AT(dynamic.failsafe_mode))},
    {"pause", "boolean", D, "disable automatic failover; set by `matriarch pause` and `matriarch resume`", flag(AT(dynamic.pause))},
  });
}

void add_slots_and_standby_cluster(Keys& keys) {
  keys.insert(keys.end(), {
    {"slots.**", "mapping", D, "permanent replication slots, which survive a failover or switchover"},
    {"permanent_slots.**", "mapping", D, "old name of slots"},
    {"permanent_replication_slots.**", "mapping", D, "old name of slots"},
    {"ignore_slots.**", "list of mappings", D, "replication slots that Matriarch does not manage, matched by name, type, database and plugin"},
    {"standby_cluster.host", "hosts", D, "host of the remote primary that this cluster replicates from", {}, {.check = is_string()}},
    {"standby_cluster.port", "port", D, "port of the remote primary", {}, {.check = strict_integer(0, 65535)}},
    {"standby_cluster.restore_command", "command", D, "command that fetches WAL from the remote primary's archive", {}, {.check = is_string()}},
    {"standby_cluster.primary_slot_name", "string", D, "replication slot to use on the remote primary", {}, {.check = is_string()}},
    {"standby_cluster.archive_cleanup_command", "command", D, "command that removes WAL that is no longer needed from the archive", {}, {.check = is_string()}},
    {"standby_cluster.recovery_min_apply_delay", "time", D, "delay before WAL from the remote primary is replayed", {}, {.check = is_string()}},
    {"standby_cluster.keep_timeline", "integer", D, "members on this or an earlier timeline are not rewound or reinitialized automatically; set during a planned demotion"},
    {"standby_cluster.may_discard", "boolean", D, "reinitialize members that cannot follow the remote primary; set by `matriarch site follow` until all members stream"},
    {"standby_cluster.create_replica_methods", "list of names", D, "methods for creating the standby leader from the remote primary", {}, {.check = is_non_empty_list_of_strings()}},
  });
}

void add_local_only(Keys& keys) {
  for (const char* path : {"postgresql.listen", "postgresql.connect_address", "postgresql.proxy_address", "postgresql.data_dir", "postgresql.config_dir", "postgresql.pgpass", "postgresql.authentication.**"}) {
    keys.push_back({path, "any", D, "see the local file", {}, {.support = kNoEffect, .note = "can only be set in the local file"}});
  }
}

void add_own(Keys& keys) {
  keys.insert(keys.end(), {
    {"matriarch.pause.until", "time with zone", D, "when the pause ends automatically; set by `matriarch pause`"},
    {"matriarch.pause.by", "string", D, "who paused the cluster"},
    {"matriarch.pause.reason", "string", D, "why the cluster was paused"},
    {"matriarch.maintenance.**", "mapping", D, "members in maintenance mode; set by `matriarch maintenance`"},
    {"matriarch.read_only.**", "time", D, "read replicas for reporting, each with the longest query duration that it allows; set by `matriarch read-only`"},
    {"matriarch.migration", "name", D, "member that is currently switching between Patroni and Matriarch; set by `matriarch migrate`"},
    {"matriarch.routers.**", "mapping", D, "routers that `status` monitors; set by `matriarch route`"},
    {"matriarch.import.**", "mapping", D, "where the routers send clients while this cluster is the inactive side of an import; set by `matriarch import`"},
    {"matriarch.other_site.**", "mapping", D, "members of the other site, and which site may have the primary; maintained by the members"},
    {"matriarch.former_sites.**", "mapping", D, "sites that must stay read-only if they come back; set by `matriarch site forget`"},
    {"matriarch.values", "string", D, "keys that the Helm chart's values have set, with their previous values; maintained by the members"},
    {"matriarch.restored_to", "string", D, "the Helm chart's restoreFrom.time, if the cluster was created by that restore; maintained by the members"},
    {"matriarch.paused_primary", "name", D, "a primary that went down during a pause; maintained by the members"},
    {"matriarch.failover.takeover", "boolean", D, "enable fast failover: in synchronous mode, the standbys fence an unreachable primary and replace it without waiting for its lease to expire", flag(AT(dynamic.takeover))},
    {"matriarch.failover.takeover_after", "time", D, "approximately how long the primary's host must be unreachable before a fast failover or fence_command; 150ms to 1min", duration(AT(dynamic.takeover_after), 150ms, 1min)},
    {"matriarch.failover.target", "time", D, "`status` warns if a failover is expected to take longer than this. If you do not set it, a detection time of 5 s or more, such as ttl, is added to the default", duration(AT(dynamic.failover_target), 1s, 24h)},
    {"matriarch.failover.backoff_after", "number", D, "number of unplanned changes of primary within matriarch.failover.window after which failovers are damped: a crashed primary is restarted in place, and an unreachable one keeps its lease until it expires; 0: never. The changes are counted in the timeline history, so max_timelines_history must not be 1 or 2", number(AT(dynamic.failover_backoff_after), 0, 1000)},
    {"matriarch.failover.window", "time", D, "period in which backoff_after counts unplanned changes of primary", duration(AT(dynamic.failover_window), 1s, 24h)},
    {"matriarch.health.unresponsive_after", "time", D, "how long the primary's postmaster may fail to accept new connections before it is killed and treated as crashed. At least two attempts must fail; an attempt that waits for a lock does not count. 0: never", {}, {.default_text = "ttl, but at least loop_wait + 4 s"}},
    {"matriarch.health.storage_stall_after", "time", D, "how long the primary's disk may stall, or its server be unable to use its files, before the primary is killed, provided that a standby with a working disk can take over; 0: never", duration(AT(dynamic.storage_stall_after), 0ms, 24h)},
    {"matriarch.health.lock_queue_after", "time", D, "how long sessions may queue for a lock before `status` reports it; 0: never. This never causes a failover", duration(AT(dynamic.lock_queue_after), 0ms, 24h)},
    {"matriarch.health.old_transaction_after", "time", D, "how long a transaction may hold back vacuum before `status` reports it; 0: never", duration(AT(dynamic.old_transaction_after), 0ms, 720h)},
    {"matriarch.protect_commits", "boolean", D, "load the `matriarch_commits` module. In synchronous mode, cancelling a commit that waits for a standby then cannot make it succeed, and logical replication clients receive only what the standbys have. Needs a restart", flag(AT(dynamic.protect_commits))},
    {"matriarch.api_login_optional", "boolean", D, "nodes send their restapi.authentication credentials but do not require them yet, so that you can enable authentication one node at a time", flag(AT(dynamic.api_login_optional))},
    {"matriarch.derive_parameters", "boolean", D, "size the memory, WAL, checkpoint and worker parameters of each member for its host; parameters that you set take precedence. shared_buffers needs a restart", flag(AT(dynamic.derive_parameters))},
    {"matriarch.warm_cache", "boolean", D, "keep the primary's working set in the kernel's page cache on standbys that can be promoted", flag(AT(dynamic.warm_cache))},
    {"matriarch.warm_cache_rate", "size", D, "maximum amount that a standby reads per second for warm_cache, except before a switchover; 0: no limit", megabytes(AT(dynamic.warm_cache_rate))},
    {"matriarch.keep_logical_slots", "boolean", D, "never drop a logical slot on the primary for being idle; `status` warns about a logical slot that is not permanent", flag(AT(dynamic.keep_logical_slots))},
    {"matriarch.slot_wal_budget", "size", D, "maximum WAL that a replication slot may retain before PostgreSQL (13 and later) invalidates it; `status` warns at half of this. 0: no limit", megabytes(AT(dynamic.slot_wal_budget))},
    {"matriarch.server_log_size", "size", D, "write PostgreSQL's log to rotated files of this total size, at least 16MB; 0: write it to the service's output. Needs a restart", megabytes(AT(dynamic.server_log_size))},
    {"matriarch.dead_client_after", "time", D, "terminate a session whose client host has not acknowledged any packet for this long (it can take up to 50% longer); 0: use the kernel's timeouts", duration(AT(dynamic.dead_client_after), 0ms, 1h)},
    {"matriarch.backup.stanza", "string", D, "pgBackRest stanza of this cluster; set by `matriarch backup setup`", text(AT(dynamic.backup.stanza))},
    {"matriarch.backup.every", "time", D, "interval between scheduled backups, such as 12h, 1d or 2w; never or 0: only on request", period(AT(dynamic.backup.every), 59)},
    {"matriarch.backup.full_every", "time", D, "interval between full backups; the backups in between are differential", period(AT(dynamic.backup.full_every), 365, false)},
    {"matriarch.backup.verify_every", "time", D, "interval between restore tests; never or 0: only on request", period(AT(dynamic.backup.verify_every), 365)},
    {"matriarch.backup.keep", "number", D, "minimum number of valid full backups to keep, with all later backups and WAL; 0: only pgBackRest's own retention settings apply", number(AT(dynamic.backup.keep), 0, 10000)},
    {"matriarch.backup.generation", "number", D, "number of clusters that wrote to the repository before this one; set by `matriarch create --from-backup`, after which the earlier clusters can no longer write to it", number(AT(dynamic.backup.generation), 0, 10000)},
    {"matriarch.backup.drill_of", "string", D, "stanza that this test cluster was restored from; set by `matriarch create --drill`, and prevents `backup setup` from using that stanza"},
    {"matriarch.health.ballast", "size", D, "disk space reserved in pg_wal and released when that disk is full, so that PostgreSQL can still start. The default unit is MB; 0: none", megabytes(AT(dynamic.ballast))},
  });
}

#undef EMBEDDED
#undef ETCD

Keys make_local_keys() {
  Keys keys;
  for (const auto add : {add_general, add_log, add_ctl, add_restapi, add_bootstrap, add_embedded, add_other_stores, add_postgresql, add_rest_of_node}) add(keys);
  return keys;
}

Keys make_dynamic_keys() {
  Keys keys;
  add_times_and_modes(keys);
  add_slots_and_standby_cluster(keys);
  add_shared_postgresql(keys, true);
  add_local_only(keys);
  add_own(keys);
  return keys;
}

}  // namespace

std::span<const Key> local_keys() {
  static const Keys keys = make_local_keys();
  return keys;
}
std::span<const Key> dynamic_keys() {
  static const Keys keys = make_dynamic_keys();
  return keys;
}

}  // namespace matriarch::settings
