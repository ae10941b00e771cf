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

constexpr std::string_view kThreads = "the threads are few and fixed; nothing waits for a free one";
constexpr std::string_view kIsDynamic = "belongs to the dynamic configuration: bootstrap.dcs, or edit-config";
constexpr std::string_view kNotYet = "not supported yet";
constexpr std::string_view kNotRun = "this program is never run: postgres is started, stopped and asked directly";
constexpr std::string_view kCallbacks = "one after another; the next one ends it only after twice loop_wait, at least 10 s";
constexpr std::string_view kOwnTimes = "the embedded store has its own times: embedded.election_timeout, embedded.heartbeat";
constexpr std::string_view kTextIsRead = "the text \"false\" is false";
constexpr std::string_view kFractions = "fractions where no Python Patroni takes part";

#define EMBEDDED(name) +[](model::Settings& settings) -> auto& { return store_as<model::EmbeddedStoreSettings>(settings).name; }
#define KUBERNETES(name) +[](model::Settings& settings) -> auto& { return store_as<model::KubernetesSettings>(settings).name; }
#define CONSUL(name) +[](model::Settings& settings) -> auto& { return store_as<model::ConsulSettings>(settings).name; }
#define ZOOKEEPER(name) +[](model::Settings& settings) -> auto& { return store_as<model::ZooKeeperSettings>(settings).name; }
#define ETCD(name) +[](model::Settings& settings) -> auto& { return store_as<model::EtcdSettings>(settings).name; }

void add_general(Keys& keys) {
  keys.insert(keys.end(), {
    {"name", "string", S, "name of this member: ASCII, at most 63 characters", {}, {.variable = kText, .check = is_member_name(), .mandatory = true}},
    {"scope", "string", S, "name of the cluster", {}, {.variable = kText, .check = is_string(), .mandatory = true}},
    {"site", "string", S, "the data centre or zone of this node", text(AT(site)), {.variable = kText, .check = is_string()}},
    {"namespace", "string", S, "what the keys in the store begin with", text(AT(name_space)), {.variable = kText}},
    {"next_store", "section name", R, "during `store move`: the second section of a store, to which the cluster moves", {}, {.variable = kText, .check = is_string()}},
    {"thread_pool_size", "integer", S, "threads of the agent", {}, {.variable = kInteger, .check = strict_integer(5, kMostInt), .support = kNoEffect, .note = kThreads}},
    {"thread_stack_size", "size", S, "memory of each thread", {}, {.variable = kText, .check = is_stack_size(), .support = kNoEffect, .note = kThreads}},
    {"ttl", "seconds", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
    {"loop_wait", "seconds", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
    {"retry_timeout", "seconds", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
    {"standby_cluster", "mapping", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
  });
}

void add_log(Keys& keys) {
  keys.insert(keys.end(), {
    {"log.type", "plain or json", R, "how lines are written", word(AT(log.json), {{"plain", false}, {"json", true}}), {.variable = kText, .check = one_of({"plain", "json"})}},
    {"log.level", "level", R, "the least severe lines that are written: DEBUG, INFO, WARNING, ERROR or CRITICAL", text(AT(log.level)),
     {.variable = kText, .check = one_of({"DEBUG", "INFO", "WARN", "WARNING", "ERROR", "FATAL", "CRITICAL"})}},
    {"log.traceback_level", "DEBUG or ERROR", R, "when details of an error are written", word(AT(log.details_only_at_debug), {{"error", false}, {"debug", true}}),
     {.variable = kText, .check = one_of({"debug", "error"}, true), .support = kDiffers, .note = "changes nothing: there are no tracebacks"}},
    {"log.format.**", "string or list", R, "what stands in a line, with the names of Python's logging; a list names the fields of JSON lines. A field that no record has stays as it is, with a warning", {},
     {.default_text = model::LogSettings().format, .variable = Reading::kFormat, .check = is_log_format(), .support = kDiffers, .note = "names of modules, files and threads are all 'matriarch'"}},
    {"log.dateformat", "strftime", R, "how the time of a line is written", text(AT(log.dateformat)), {.variable = kText, .check = is_string()}},
    {"log.dir", "path", R, "a directory for log files; without it lines go to stderr", path(AT(log.dir)),
     {.variable = kText, .check = is_string(), .support = kDiffers, .note = "the embedded store writes matriarch-store.log there"}},
    {"log.static_fields.*", "scalar", R, "further fields of each JSON line", mapping(AT(log.static_fields)), {.variable = kMapping, .check = is_mapping()}},
    {"log.loggers.*", "level", R, "levels of single modules", {}, {.variable = kMapping, .check = is_mapping(), .support = kNoEffect, .note = "they are Python's; log.level holds for everything"}},
    {"log.max_queue_size", "integer", S, "lines that may wait to be written", number(AT(log.max_queue_size), 0, kMostInt),
     {.variable = kInteger, .check = is_integer(), .support = kDiffers, .note = "64 to 65536, never unbounded; the oldest line is dropped"}},
    {"log.file_num", "integer", R, "how many full log files are kept", number(AT(log.file_num)), {.variable = kInteger, .check = is_integer()}},
    {"log.file_size", "bytes", R, "when a log file is full", number(AT(log.file_size)), {.variable = kInteger, .check = is_integer()}},
    {"log.mode", "octal integer", R, "permissions of log files", {}, {.variable = kInteger, .check = strict_integer(0, 0777)}},
    {"log.deduplicate_heartbeat_logs", "boolean", R, "\"no action. ...\" is written once, when it becomes true, and not each loop_wait", {},
     {.default_text = "true", .variable = kBoolean, .check = is_boolean(), .support = kDiffers, .note = "true by default: a line is written when something changes"}},
  });
}

void add_ctl(Keys& keys) {
  keys.insert(keys.end(), {
    {"ctl.insecure", "boolean", R, "commands accept any certificate of the REST API", flag(AT(ctl.insecure)), {.variable = kBoolean, .check = is_boolean()}},
    {"ctl.cacert", "path", R, "who signed the certificates of the REST API", path(AT(ctl.cacert)), {.default_text = "restapi.cafile", .variable = kText, .check = is_string()}},
    {"ctl.certfile", "path", R, "certificate to call the REST API with", path(AT(ctl.certfile)), {.variable = kText, .check = is_string()}},
    {"ctl.keyfile", "path", R, "its key", path(AT(ctl.keyfile)), {.variable = kText, .check = is_string()}},
    {"ctl.keyfile_password", "string", R, "password of that key", secret(AT(ctl.keyfile_password)), {.variable = kText, .check = is_string()}},
    {"ctl.authentication.username", "string", R, "login at the REST API", {}, {.default_text = "restapi.authentication.username", .variable = kText}},
    {"ctl.authentication.password", "string", R, "its password", {}, {.default_text = "restapi.authentication.password", .variable = kText}},
  });
}

void add_restapi(Keys& keys) {
  keys.insert(keys.end(), {
    {"restapi.listen", "host:port", R, "where the REST API listens", {}, {.variable = kText, .check = address_to_listen(), .mandatory = true}},
    {"restapi.connect_address", "host:port", R, "where the other members reach it", {}, {.default_text = "restapi.listen", .variable = kText, .check = address_to_connect(), .mandatory = true}},
    {"restapi.thread_pool_size", "integer", S, "threads of the REST API", {}, {.variable = kInteger, .check = strict_integer(5, kMostInt), .support = kNoEffect, .note = kThreads}},
    {"restapi.authentication.username", "string", R, "login that requests need which change something", {}, {.variable = kText, .check = is_string(), .mandatory = true}},
    {"restapi.authentication.password", "string", R, "its password", {}, {.variable = kText, .check = is_string(), .mandatory = true}},
    {"restapi.authentication.second_password", "string", R, "accepted too, and never sent: lets the password change node by node", {}, {.check = is_string()}},
    {"restapi.certfile", "path", R, "certificate; with it the API speaks TLS", path(AT(restapi.tls.certfile)), {.variable = kText, .check = is_string()}},
    {"restapi.keyfile", "path", R, "its key, where that is a file of its own", path(AT(restapi.tls.keyfile)), {.variable = kText, .check = is_string()}},
    {"restapi.keyfile_password", "string", R, "password of that key", secret(AT(restapi.tls.keyfile_password)), {.variable = kText, .check = is_string()}},
    {"restapi.cafile", "path", R, "who signed the certificates of clients", path(AT(restapi.tls.cafile)), {.variable = kText, .check = is_string()}},
    {"restapi.ciphers", "string", R, "ciphers, as OpenSSL lists them", text(AT(restapi.tls.ciphers)), {.variable = kText, .check = is_string()}},
    {"restapi.verify_client", "none, optional or required", R, "whether clients need a certificate: never, to change something, or always",
     word(AT(restapi.verify_client), {{"none", model::VerifyClient::kNone}, {"optional", model::VerifyClient::kOptional}, {"required", model::VerifyClient::kRequired}}),
     {.variable = kText, .check = one_of({"none", "optional", "required"}), .support = kDiffers, .note = "an unknown word is an error, not none"}},
    {"restapi.allowlist", "list of hosts", R, "who may change something: addresses, networks, names", {},
     {.variable = kList, .check = is_non_empty_list_of_strings(), .support = kDiffers, .note = "a comma list is understood; anything else than a list is an error"}},
    {"restapi.allowlist_include_members", "boolean", R, "the members may, too", flag(AT(restapi.allowlist_include_members)), {.variable = kBoolean, .check = is_boolean()}},
    {"restapi.http_extra_headers.*", "string", R, "further headers of each answer", mapping(AT(restapi.http_extra_headers)), {.variable = kMapping, .check = is_mapping()}},
    {"restapi.https_extra_headers.*", "string", R, "further headers where TLS is spoken", mapping(AT(restapi.https_extra_headers)), {.variable = kMapping, .check = is_mapping()}},
    {"restapi.request_queue_size", "integer", S, "connections that may wait", {},
     {.variable = kInteger, .check = strict_integer(0, 4096), .support = kNoEffect, .note = "the queue is as long as the system allows"}},
    {"restapi.server_tokens", "original, minimal or productonly", R, "how much the Server header tells",
     word(AT(restapi.server_tokens), {{"original", std::string("original")}, {"minimal", std::string("minimal")}, {"productonly", std::string("productonly")}}),
     {.variable = kText, .check = one_of({"minimal", "productonly", "original"}, true)}},
  });
}

void add_bootstrap(Keys& keys) {
  keys.insert(keys.end(), {
    {"bootstrap.dcs.**", "mapping", B, "the dynamic configuration that a new cluster begins with", {}, {.check = is_mapping(), .mandatory = true}},
    {"bootstrap.initdb.**", "options", B, "options of initdb", {}, {.check = is_non_empty_list_of_options()}},
    {"bootstrap.method", "string", B, "initdb, or the name of a section below bootstrap with a command that makes the data directory", {},
     {.default_text = model::BootstrapSettings().method, .check = is_string(), .support = kDiffers, .note = "a method without a command is an error, not initdb"}},
    {"bootstrap.pg_hba", "list of lines", B, "lines for pg_hba.conf, where postgresql.pg_hba says nothing"},
    {"bootstrap.post_bootstrap", "command", B, "run once on the new primary, with a connection string as its argument"},
    {"bootstrap.post_init", "command", B, "old name of post_bootstrap"},
    {"bootstrap.users.**", "mapping", B, "roles to create", {}, {.support = kNoEffect, .note = "gone since Patroni 4: create roles in post_bootstrap"}},
  });
}

void add_embedded(Keys& keys) {
  keys.insert(keys.end(), {
    {"embedded.peers", "list or comma list of host:port", S, "where a new node finds the others (port 7400); [] for a cluster of one", {}, {.variable = kList}},
    {"embedded.peers_file", "path", S, "more peers, one a line; this node adds those that it lets in", path(EMBEDDED(peers_file))},
    {"embedded.advertise", "host:port", S, "this node's address for the others", {}, {.default_text = "host of restapi.connect_address, port 7400", .variable = kText}},
    {"embedded.listen", "host:port", S, "where the store listens for the others", {}, {.default_text = "embedded.advertise", .variable = kText}},
    {"embedded.client_listen", "host:port", S, "the store's API for clients, as etcd v3 has it; beyond loopback only with certificates", {}, {.default_text = "127.0.0.1:7401", .variable = kText}},
    {"embedded.client_username", "string", S, "login there for everybody but root and the service's user; a Patroni node on this store has it as etcd3.username", text(EMBEDDED(client_username)), {.variable = kText}},
    {"embedded.client_password", "string", S, "its password", text(EMBEDDED(client_password)), {.variable = kText}},
    {"embedded.secret", "string", R, "the same on all nodes, to authenticate and encrypt between them; needed with peers, unless there are certificates", text(EMBEDDED(secret)), {.variable = kText}},
    {"embedded.second_secret", "string", R, "accepted and tried too: lets the secret change node by node", {}, {.check = is_string()}},
    {"embedded.certfile", "path", S, "certificate, instead of the secret", path(EMBEDDED(tls.certfile)), {.variable = kText}},
    {"embedded.keyfile", "path", S, "its key, where that is a file of its own", path(EMBEDDED(tls.keyfile)), {.variable = kText}},
    {"embedded.keyfile_password", "string", S, "password of that key", secret(EMBEDDED(tls.keyfile_password)), {.variable = kText}},
    {"embedded.cafile", "path", S, "who signed the certificates of the others", path(EMBEDDED(tls.cafile)), {.variable = kText}},
    {"embedded.data_dir", "path", S, "the store's data; better not on the disk of pg_wal", {}, {.default_text = "<postgresql.data_dir>.consensus", .variable = kText}},
    {"embedded.two_voters_without_witness", "boolean", S, "allows two voters without a third: the loss of either stops the cluster", flag(EMBEDDED(two_voters_without_witness)), {.variable = kBoolean}},
    {"embedded.election_timeout", "time", S, "for a ttl of 1 s; a longer one raises it, up to 600ms", duration(EMBEDDED(election_timeout), 50ms, 10s), {.variable = kText}},
    {"embedded.heartbeat", "time", S, "at most a third of election_timeout; a longer ttl raises it, up to 400ms", duration(EMBEDDED(heartbeat), 10ms, 3s), {.variable = kText}},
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
  add("host", "host:port", "one endpoint", {}, {.check = address_to_reach()});
  add("hosts", "list or comma list of host:port", "the endpoints", {}, {.check = list_of(address_to_reach(), true)});
  add("srv", "domain", "where SRV records name them", {}, {.check = is_string()});
  add("discovery_srv", "domain", "another name of srv");
  add("srv_domain", "domain", "another name of srv");
  add("srv_suffix", "string", "suffix of the SRV records", text(ETCD(srv_suffix)), {.check = is_string()});
  add("url", "url", "the endpoint as a URL", {}, {.check = is_string()});
  add("proxy", "url", "a proxy of etcd, as a URL", {}, {.check = is_string()});
  add("protocol", "http or https", "how the endpoints are spoken to", word(ETCD(https), {{"http", false}, {"https", true}}), {.check = is_string()});
  add("username", "string", "login", text(ETCD(username)), {.check = is_string()}, R);
  add("password", "string", "its password", secret(ETCD(password)), {.check = is_string()}, R);
  add("cacert", "path", "who signed the certificates of etcd", path(ETCD(tls.cafile)), {.check = is_string()});
  add("cert", "path", "certificate to call etcd with", path(ETCD(tls.certfile)), {.check = is_string()});
  add("key", "path", "its key", path(ETCD(tls.keyfile)), {.check = is_string()});
  add("port", "integer", "port of endpoints that name none", {}, {.default_text = "2379"});
  add("use_proxies", "boolean", "the endpoints are proxies: their list of members is not followed", flag(ETCD(use_proxies)));
}

void add_consul(Keys& keys) {
  keys.insert(keys.end(), {
    {"consul.host", "host:port", S, "Consul's agent, which is mostly on the same host", {}, {.default_text = "127.0.0.1:8500", .check = address_to_reach()}},
    {"consul.url", "url", S, "the agent as a URL, instead of host, port and scheme", {}, {.check = is_string()}},
    {"consul.port", "integer", S, "port of a host that names none", {}, {.default_text = "8500"}},
    {"consul.scheme", "http or https", S, "how the agent is spoken to", word(CONSUL(https), {{"http", false}, {"https", true}}), {.check = is_string(), .support = kDiffers, .note = "its variable counts, too"}},
    {"consul.token", "string", R, "token of the access control list", secret(CONSUL(token)), {.check = is_string()}},
    {"consul.verify", "boolean", S, "the agent's certificate is checked", flag(CONSUL(verify))},
    {"consul.cacert", "path", S, "who signed it", path(CONSUL(tls.cafile)), {.check = is_string()}},
    {"consul.cert", "path", S, "certificate to call the agent with", path(CONSUL(tls.certfile)), {.check = is_string()}},
    {"consul.key", "path", S, "its key", path(CONSUL(tls.keyfile)), {.check = is_string()}},
    {"consul.dc", "string", S, "the datacenter that has the cluster", text(CONSUL(datacenter)), {.default_text = "the agent's", .check = is_string()}},
    {"consul.consistency", "default, consistent or stale", S, "how fresh what is read must be", {},
     {.default_text = "default", .check = one_of({"default", "consistent", "stale"}), .support = kNoEffect, .note = "whatever decides something is read consistently"}},
    {"consul.checks", "list of strings", S, "health checks of Consul that end the session of this node", texts(CONSUL(checks))},
    {"consul.register_service", "boolean", R, "the members are in Consul's catalogue, and so in its DNS: primary.SCOPE.service.consul", flag(CONSUL(register_service))},
    {"consul.service_tags", "list of strings", R, "more tags of that service", texts(CONSUL(service_tags))},
    {"consul.service_check_interval", "time", S, "how often Consul asks the REST API for the member's role", text(CONSUL(service_check_interval))},
    {"consul.service_check_tls_server_name", "string", S, "the name in the certificate of the REST API", text(CONSUL(service_check_tls_server_name))},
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
    add("hosts", "list of hosts", "hosts with an Exhibitor, which tells where the servers of ZooKeeper are", {}, {.check = is_non_empty_list_of_strings(), .mandatory = true});
    add("port", "integer", "its port", {}, {.check = strict_integer(1, 65535), .mandatory = true});
    add("poll_interval", "seconds", "how often it is asked", whole_seconds(ZOOKEEPER(poll_interval), 1), {.check = strict_integer(1, kMostInt)});
  } else {
    add("hosts", "list or comma list of host:port", "the servers; a path behind them is the node that all keys are below: a:2181,b:2181/apps", {}, {.check = zookeeper_hosts_check(), .mandatory = true});
  }
  add("use_ssl", "boolean", "the servers are spoken to with TLS", flag(ZOOKEEPER(use_ssl)), {.check = is_boolean(), .support = kDiffers, .note = kTextIsRead});
  add("verify", "boolean", "their certificates are checked", flag(ZOOKEEPER(verify)), {.check = is_boolean(), .support = kDiffers, .note = "the host's name is checked, too"});
  add("cacert", "path", "who signed them", path(ZOOKEEPER(tls.cafile)), {.check = is_string()});
  add("cert", "path", "certificate to call the servers with", path(ZOOKEEPER(tls.certfile)), {.check = is_string()});
  add("key", "path", "its key", path(ZOOKEEPER(tls.keyfile)), {.check = is_string()});
  add("key_password", "string", "password of that key", secret(ZOOKEEPER(tls.keyfile_password)), {.check = is_string()});
  add("set_acls.*", "list of permissions", "who may do what with the nodes that are created: [SCHEME:]CREDENTIAL, the scheme is x509 if none is named; CREATE, READ, WRITE, DELETE, ADMIN or ALL", {},
      {.default_text = "everybody everything", .check = is_mapping()});
  add("auth_data.*", "string", "credentials to log in with, by scheme: USER:PASSWORD for digest or sasl", mapping(ZOOKEEPER(logins)), {.check = is_mapping()});
}

void add_kubernetes(Keys& keys) {
  keys.insert(keys.end(), {
    {"kubernetes.labels", "mapping", S, "labels of every object of the cluster, by which they are found", mapping(KUBERNETES(labels)), {.mandatory = true}},
    {"kubernetes.scope_label", "string", S, "one more, which has the scope", text(KUBERNETES(scope_label)), {.check = is_string()}},
    {"kubernetes.namespace", "string", S, "where they are; a namespace at the top of the file counts instead", {}, {.default_text = "default", .check = is_string()}},
    {"kubernetes.context", "string", S, "of kubectl's file, outside of a Pod; null: the current one", {}, {.default_text = "kind-kind"}},
    {"kubernetes.cacert", "path", S, "who signed the certificate of the API, in a Pod", path(KUBERNETES(tls.cafile)), {.check = is_string()}},
    {"kubernetes.use_endpoints", "boolean", S, "Endpoints instead of ConfigMaps; those of the leader have its address", flag(KUBERNETES(use_endpoints))},
    {"kubernetes.pod_ip", "address", S, "that address", text(KUBERNETES(pod_ip)), {.default_text = "the Pod's"}},
    {"kubernetes.ports", "list of mappings", S, "name, port and protocol there", {}, {.default_text = "5432"}},
    {"kubernetes.role_label", "string", S, "label of a Pod that has the member's role", text(KUBERNETES(role_label)), {.check = is_string()}},
    {"kubernetes.leader_label_value", "string", S, "the role of the leader", text(KUBERNETES(leader_label_value)), {.check = is_string()}},
    {"kubernetes.follower_label_value", "string", S, "of a replica", text(KUBERNETES(follower_label_value)), {.check = is_string()}},
    {"kubernetes.standby_leader_label_value", "string", S, "of the leader of a standby cluster", text(KUBERNETES(standby_leader_label_value)), {.check = is_string()}},
    {"kubernetes.tmp_role_label", "string", S, "a second label of that kind, always with primary and replica", text(KUBERNETES(tmp_role_label)), {.check = is_string()}},
    {"kubernetes.bootstrap_labels", "mapping", S, "labels of a Pod while its data is being made", mapping(KUBERNETES(bootstrap_labels))},
    {"kubernetes.bypass_api_service", "boolean", S, "the API servers are asked by their own addresses", flag(KUBERNETES(bypass_api_service))},
    {"kubernetes.retriable_http_codes", "list of integers", S, "answers that pass, beside 500, 503 and 504", {}, {}},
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
    keys.push_back({path, "seconds", S, "a time of Patroni's Raft", {}, {.variable = kReal, .check = std::move(check), .support = kNoEffect, .note = kOwnTimes}});
  };
  keys.insert(keys.end(), {
    {"raft.self_addr", "host:port", S, "as embedded.advertise", {},
     {.variable = kText, .check = address_to_connect(), .mandatory = true, .support = kDiffers, .note = "the embedded store; Patroni's own Raft nodes cannot join"}},
    {"raft.bind_addr", "host:port", S, "as embedded.listen", {}, {.default_text = "raft.self_addr", .variable = kText, .check = address_to_listen()}},
    {"raft.partner_addrs", "list of host:port", S, "as embedded.peers", {}, {.variable = kList, .check = list_of(address_to_reach(), false), .mandatory = true}},
    {"raft.data_dir", "path", S, "as embedded.data_dir", {}, {.variable = kText, .check = is_string(), .support = kDiffers, .note = "default: beside PGDATA; Patroni's journal is not read"}},
    {"raft.password", "string", S, "as embedded.secret", {}, {.variable = kText, .check = is_string(), .support = kDiffers, .note = "required when there are partners: traffic is never in clear"}},
  });
  for (const char* path : {"raft.append_entries_period", "raft.min_timeout", "raft.max_timeout", "raft.connection_timeout", "raft.leader_fallback_timeout"}) own_time(path, real_above_zero());
  own_time("raft.connection_retry_time", real_above_zero(true));
  keys.insert(keys.end(), {
    {"citus.**", "mapping", S, "clusters of Citus", {}, {.support = kRefused, .note = kNotYet}},
  });
}

void add_user(Keys& keys, std::string_view user, std::string_view what_for) {
  const auto add = [&](std::string_view name, std::string_view type, std::string_view about, Check check = {}, bool mandatory = false) {
    keys.push_back({lasting(fmt::format("postgresql.authentication.{}.{}", user, name)), type, R, about, {}, {.variable = kText, .check = std::move(check), .mandatory = mandatory}});
  };
  add("username", "string", what_for, is_string(), true);
  add("password", "string", "its password", is_string());
  add("next_password", "string", "tried when the password is refused: for a rotation", is_string());
  add("sslmode", "string", "as in libpq");
  add("sslcert", "path", "as in libpq");
  add("sslkey", "path", "as in libpq");
  add("sslpassword", "string", "as in libpq");
  add("sslrootcert", "path", "as in libpq");
  add("sslcrl", "path", "as in libpq");
  add("sslcrldir", "path", "as in libpq");
  add("gssencmode", "string", "as in libpq");
  add("channel_binding", "string", "as in libpq");
  add("sslnegotiation", "string", "as in libpq");
}

// What may stand below `postgresql`, locally and in the dynamic configuration alike.
void add_shared_postgresql(Keys& keys, bool is_dynamic) {
  const auto here = [&](Check check) { return is_dynamic ? Check() : std::move(check); };  // of this machine
  const auto program = [&](std::string_view path, std::string_view name, Traits more = {}) {
    more.variable = kText;
    more.default_text = name;
    more.check = here(program_name());
    keys.push_back({path, "string", R, "name of the program", {}, std::move(more)});
  };
  program("postgresql.bin_name.pg_ctl", "pg_ctl", {.support = kNoEffect, .note = kNotRun});
  program("postgresql.bin_name.initdb", "initdb");
  program("postgresql.bin_name.pg_controldata", "pg_controldata");
  program("postgresql.bin_name.pg_basebackup", "pg_basebackup");
  program("postgresql.bin_name.postgres", "postgres");
  program("postgresql.bin_name.pg_isready", "pg_isready", {.support = kNoEffect, .note = kNotRun});
  program("postgresql.bin_name.pg_rewind", "pg_rewind");
  keys.insert(keys.end(), {
    {"postgresql.bin_dir", "path", S, "where PostgreSQL's programs are", path(AT(postgresql.bin_dir)), {.default_text = "the PATH", .variable = kText, .check = here(program_directory()), .mandatory = true}},
    {"postgresql.parameters.unix_socket_directories", "string", P, "where PostgreSQL has its socket", {}, {.check = here(is_string())}},
    {"postgresql.parameters.*", "setting", P, "PostgreSQL's settings", {}, {.check = is_mapping()}},
    {"postgresql.parameters_primary.*", "setting", P, "settings of the primary"},
    {"postgresql.parameters_replica.*", "setting", P, "settings of a standby"},
    {"postgresql.parameters_standby_leader.*", "setting", P, "settings of a standby cluster's leader"},
    {"postgresql.use_pg_rewind", "boolean", R, "a former primary that diverged is repaired by pg_rewind", flag(AT(postgresql.use_pg_rewind)), {.check = is_boolean()}},
  });
  if (is_dynamic) keys.push_back({"postgresql.use_slots", "boolean", D, "standbys stream from replication slots", flag(AT(dynamic.use_slots)), {.check = is_boolean()}});
  keys.insert(keys.end(), {
    {"postgresql.rewind.**", "options", R, "options of pg_rewind", {}, {.check = is_non_empty_list_of_options()}},
    {"postgresql.basebackup.**", "options", R, "options of pg_basebackup", {}, {.check = is_non_empty_list_of_options()}},
    {"postgresql.pg_hba", "list of lines", R, "pg_hba.conf", texts(AT(postgresql.pg_hba)), {.check = is_non_empty_list_of_strings()}},
    {"postgresql.pg_ident", "list of lines", R, "pg_ident.conf", texts(AT(postgresql.pg_ident)), {.check = is_non_empty_list_of_strings()}},
    {"postgresql.pg_hosts", "list of lines", R, "pg_hosts.conf, from PostgreSQL 19", texts(AT(postgresql.pg_hosts)), {.check = is_non_empty_list_of_strings()}},
    {"postgresql.pg_ctl_timeout", "seconds", R, "how long a start, a stop or a tool may take", {},
     {.default_text = "60", .check = integer(0, kMostInt), .support = kDiffers, .note = "0 and less mean 60, instead of failing at once"}},
    {"postgresql.pg_hba_primary", "list of lines", R, "pg_hba.conf of the primary"},
    {"postgresql.pg_hba_replica", "list of lines", R, "pg_hba.conf of a standby"},
    {"postgresql.pg_hba_standby_leader", "list of lines", R, "pg_hba.conf of a standby cluster's leader"},
    {"postgresql.pg_ident_primary", "list of lines", R, "pg_ident.conf of the primary"},
    {"postgresql.pg_ident_replica", "list of lines", R, "pg_ident.conf of a standby"},
    {"postgresql.pg_ident_standby_leader", "list of lines", R, "pg_ident.conf of a standby cluster's leader"},
    {"postgresql.pg_hosts_primary", "list of lines", R, "pg_hosts.conf of the primary"},
    {"postgresql.pg_hosts_replica", "list of lines", R, "pg_hosts.conf of a standby"},
    {"postgresql.pg_hosts_standby_leader", "list of lines", R, "pg_hosts.conf of a standby cluster's leader"},
    {"postgresql.config_base_name", "string", S, "name of postgresql.conf without its ending", text(AT(postgresql.config_base_name))},
    {"postgresql.custom_conf", "path", R, "a file to include instead of the postgresql.base.conf that was there first", text(AT(postgresql.custom_conf))},
    {"postgresql.recovery_conf.*", "setting", R, "further recovery settings of a standby, such as restore_command", mapping(AT(postgresql.recovery_conf))},
    {"postgresql.database", "string", S, "the database that the agent connects to", text(AT(postgresql.database))},
    {"postgresql.use_unix_socket", "boolean", R, "the agent connects through the socket", flag(AT(postgresql.use_unix_socket))},
    {"postgresql.use_unix_socket_repl", "boolean", R, "also for replication connections", flag(AT(postgresql.use_unix_socket_repl))},
    {"postgresql.krbsrvname", "string", R, "service name of Kerberos", text(AT(postgresql.krbsrvname)), {.support = kDiffers, .note = "PGKRBSRVNAME of scripts stays as at the start"}},
    {"postgresql.remove_data_directory_on_rewind_failure", "boolean", R, "a node that pg_rewind cannot repair is copied anew", flag(AT(postgresql.remove_data_directory_on_rewind_failure))},
    {"postgresql.remove_data_directory_on_diverged_timelines", "boolean", R, "a node that diverged, or lacks WAL that its leader has removed, is copied anew", flag(AT(postgresql.remove_data_directory_on_diverged_timelines))},
    {"postgresql.create_replica_methods", "list of names", R, "how a standby is made, in this order: basebackup, or sections below postgresql with a command", {}, {.default_text = "[basebackup]"}},
    {"postgresql.create_replica_method", "list of names", R, "old name of create_replica_methods"},
    {"postgresql.callbacks.on_start", "command", R, "run when PostgreSQL has started", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_stop", "command", R, "run when it has stopped; a switchover waits up to 0.5 s for it", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_restart", "command", R, "run when it was restarted", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_reload", "command", R, "run when it has read its configuration again", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.callbacks.on_role_change", "command", R, "run when this member was promoted or demoted", {}, {.support = kDiffers, .note = kCallbacks}},
    {"postgresql.pre_promote", "command", R, "run before a promotion; if it fails, another member leads", text(AT(postgresql.pre_promote))},
    {"postgresql.before_stop", "command", R, "run before PostgreSQL is stopped", text(AT(postgresql.before_stop))},
  });
}

void add_postgresql(Keys& keys) {
  keys.insert(keys.end(), {
    {"postgresql.listen", "hosts:port", P, "where PostgreSQL listens", {}, {.variable = kText, .check = addresses_to_listen(), .mandatory = true}},
    {"postgresql.connect_address", "host:port", R, "where clients and the other members reach it", {}, {.variable = kText, .check = address_to_connect(), .mandatory = true}},
    {"postgresql.proxy_address", "host:port", R, "a connection pooler before it, for those who read the members", {}, {.variable = kText, .check = address_to_connect()}},
  });
  add_user(keys, "replication", "user that standbys stream as");
  add_user(keys, "superuser", "superuser of the agent");
  add_user(keys, "rewind", "user of pg_rewind, from PostgreSQL 11 on; without it the superuser");
  keys.insert(keys.end(), {
    {"postgresql.data_dir", "path", S, "the data directory", {}, {.variable = kText, .check = data_directory(), .mandatory = true}},
    {"postgresql.config_dir", "path", S, "where the configuration files are", {}, {.default_text = "postgresql.data_dir", .variable = kText}},
    {"postgresql.pgpass", "path", S, "password file that the agent writes", {}, {.default_text = "~/pgpass", .variable = kText}},
    {"postgresql.use_slots", "boolean", D, "see the dynamic configuration", {}, {.support = kNoEffect, .note = kIsDynamic}},
  });
  add_shared_postgresql(keys, false);
  keys.insert(keys.end(), {
    {"postgresql.name", "string", S, "old place of name"},
    {"postgresql.replication.**", "mapping", R, "old place of postgresql.authentication.replication"},
    {"postgresql.superuser.**", "mapping", R, "old place of postgresql.authentication.superuser"},
    {"postgresql.pg_rewind.**", "mapping", R, "old place of postgresql.authentication.superuser; switches use_pg_rewind on"},
  });
}

void add_rest_of_node(Keys& keys) {
  keys.insert(keys.end(), {
    {"watchdog.mode", "off, automatic or required", R, "a watchdog device restarts the machine if everything else hangs; required: without one this node does not lead", {}, {.default_text = "automatic", .check = is_watchdog_mode()}},
    {"watchdog.device", "path", R, "the device", path(AT(watchdog.device)), {.check = is_string()}},
    {"watchdog.safety_margin", "seconds", R, "how long before the lease ends it restarts the machine; -1: half of the ttl", whole_seconds(AT(watchdog.safety_margin), -1), {.check = strict_integer(-1, kMostInt)}},
    {"watchdog.driver", "default or testing", R, "testing: a device that may be any file", word(AT(watchdog.driver), {{"default", std::string("default")}, {"testing", std::string("testing")}})},
    {"tags.nofailover", "boolean", R, "this member never leads", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.nosync", "boolean", R, "it is never a synchronous standby", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.clonefrom", "boolean", R, "new members are copied from it", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.noloadbalance", "boolean", R, "GET /replica answers 503 here", {}, {.default_text = "false", .check = is_boolean(), .support = kDiffers, .note = kTextIsRead}},
    {"tags.nostream", "boolean", R, "it gets its WAL from the archive alone", {}, {.default_text = "false", .check = is_boolean()}},
    {"tags.failover_priority", "integer", R, "with the same WAL the member with the highest leads; 0: never", {}, {.default_text = "1", .check = strict_integer(0, kMostInt)}},
    {"tags.sync_priority", "integer", R, "the members with the highest are synchronous first; 0: never", {}, {.default_text = "1", .check = strict_integer(0, kMostInt)}},
    {"tags.replicatefrom", "member", R, "it streams from this member instead of the primary", {}, {.check = is_string()}},
    {"tags.**", "any", R, "your own, for whoever reads the members"},
    {"matriarch.authority_keyfile", "path", R, "key of the authority in restapi.cafile; a node that has it lets others join", path(AT(authority_keyfile))},
    {"matriarch.kubernetes.**", "mapping", S, "tells Kubernetes who leads when the store is another; the keys are those of the section kubernetes"},
    {"matriarch.users.**", "mapping", R, "users of the API by name, each with a role (viewer, operator, admin) and a password as matriarch hash-password prints it"},
    {"matriarch.insecure_api", "boolean", R, "an API that nothing guards takes changes from every host, not only from loopback and members", flag(AT(restapi.insecure))},
    {"matriarch.lock_commands", "boolean", R, "commands, programs and libraries count only in this file, not in the dynamic configuration", flag(AT(lock_commands))},
    {"matriarch.failover.fence_command", "command", R, "without a synchronous mode: switches off the host of a silent primary, which is then replaced without waiting for its lease; gets the member's name and the scope", text(AT(fence_command))},
    {"matriarch.failover.fence_timeout", "time", R, "after this it is killed, and has failed", duration(AT(fence_timeout), 100ms, 10min)},
    {"matriarch.pgbouncer.hosts", "list of host:port", R, "PgBouncers that hold their clients during a planned change of the primary; port 6432 unless named"},
    {"matriarch.pgbouncer.username", "string", R, "one of their admin_users", text(AT(pgbouncer.username))},
    {"matriarch.pgbouncer.password", "string", R, "its password", secret(AT(pgbouncer.password))},
    {"matriarch.pgbouncer.sslmode", "string", R, "as in libpq", text(AT(pgbouncer.sslmode))},
    {"matriarch.pgbouncer.sslrootcert", "path", R, "as in libpq", path(AT(pgbouncer.sslrootcert))},
    {"matriarch.pgbouncer.pause_timeout", "time", R, "how long a switchover waits for open transactions", duration(AT(pgbouncer.pause_timeout), 100ms, 1min)},
    {"matriarch.pgbouncer.resume_timeout", "time", R, "how long clients are held after that, at most", duration(AT(pgbouncer.resume_timeout), 1s, 10min)},
    {"matriarch.health.command", "command", R, "judges this node every loop_wait, at most every 2 s: exit code 0 is good, 2 gives the lead away, any other warns", text(AT(health_command))},
    {"matriarch.health.command_timeout", "time", R, "it is ended after this time, which warns", duration(AT(health_timeout), 100ms, 10min)},
    {"matriarch.memory", "size", R, "on a shared host: the memory that matriarch.derive_parameters goes by; without a unit MB; 0: all of it", megabytes(AT(memory))},
    {"matriarch.callback_timeout", "time", R, "a callback is ended after this time; 0: only when it holds up the next one", duration(AT(callback_timeout), 0ms, 24h)},
    {"matriarch.vip.address", "address/prefix", S, "a virtual IP that is on the host of the leader"},
    {"matriarch.vip.interface", "string", S, "its network interface on this host"},
    {"matriarch.history_dir", "path", S, "this node's events and the history of the configuration; not inside PGDATA", {}, {.default_text = "<postgresql.data_dir>.history"}},
    {"matriarch.server_log_dir", "path", P, "the files of PostgreSQL's log, with matriarch.server_log_size; one directory for each node, not inside PGDATA", path(AT(server_log_dir)), {.default_text = "<postgresql.data_dir>.log"}},
    {"matriarch.run_dir", "path", S, "sockets and state of the running node", path(AT(run_dir)), {.default_text = "/run/matriarch/SCOPE-NAME, else beside PGDATA"}},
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
    {"ttl", "seconds", D, "how long the lease of the primary lasts without renewal", {},
     {.default_text = default_time(&model::Timing::ttl), .check = time_of_at_least(1, 2), .support = kDiffers, .note = kFractions}},
    {"loop_wait", "seconds", D, "how often everything is looked at without an event", {},
     {.default_text = default_time(&model::Timing::loop_wait), .check = time_of_at_least(0.1, 0.1), .support = kDiffers, .note = kFractions}},
    {"retry_timeout", "seconds", D, "how long the store, or PostgreSQL, may take to answer", {},
     {.default_text = default_time(&model::Timing::retry_timeout), .check = time_of_at_least(0.1, 0.1), .support = kDiffers, .note = kFractions}},
    {"maximum_lag_on_failover", "bytes", D, "a standby further behind does not take over by itself; in a synchronous mode only one with every confirmed commit does", number(AT(dynamic.maximum_lag_on_failover)), {.check = integer(0, INT64_MAX)}},
    {"maximum_lag_on_syncnode", "bytes", D, "a standby further behind the others is not used as a synchronous one; -1: never mind", number(AT(dynamic.maximum_lag_on_syncnode), -kMostInt), {.check = integer(-1, INT64_MAX)}},
    {"member_slots_ttl", "seconds or time", D, "how long the replication slot of an absent member is kept", whole_seconds(AT(dynamic.member_slots_ttl)), {.check = integer(0, INT64_MAX, "s")}},
    {"master_start_timeout", "seconds", D, "old name of primary_start_timeout", whole_seconds(AT(dynamic.primary_start_timeout)), {.new_name = "primary_start_timeout"}},
    {"master_stop_timeout", "seconds", D, "old name of primary_stop_timeout", whole_seconds(AT(dynamic.primary_stop_timeout), -kMostInt), {.new_name = "primary_stop_timeout"}},
    {"primary_start_timeout", "seconds", D, "how long a crashed primary may recover before another takes over; 0: not at all", whole_seconds(AT(dynamic.primary_start_timeout)), {.check = integer(0, kMostInt)}},
    {"primary_stop_timeout", "seconds", D, "in a synchronous mode: how long PostgreSQL may take to stop before it is killed; 0: sessions get 5 s, the whole stop five minutes or more", whole_seconds(AT(dynamic.primary_stop_timeout), -kMostInt), {.check = integer(0, kMostInt)}},
    {"synchronous_mode", "boolean or quorum", D, "commits wait for standbys, so that a failover loses none", {}, {.default_text = "false", .check = is_synchronous_mode()}},
    {"synchronous_mode_strict", "boolean", D, "writes block while no synchronous standby is available", flag(AT(dynamic.synchronous_mode_strict)), {.check = is_boolean()}},
    {"synchronous_node_count", "integer", D, "how many standbys commits wait for", number(AT(dynamic.synchronous_node_count), -kMostInt), {.check = integer(1, kMostInt)}},
    {"manage_synchronized_standby_slots", "boolean", D, "from PostgreSQL 17, in a synchronous mode: synchronized_standby_slots names the slots of all synchronous standbys", flag(AT(dynamic.manage_synchronized_standby_slots))},
    {"synchronous_cross_site", "any, local_only, remote_only, prefer_local, prefer_remote or balanced", D, "from which sites synchronous standbys are chosen, as seen from the primary",
     word(AT(dynamic.synchronous_cross_site), {{"any", kAny}, {"local_only", kLocalOnly}, {"remote_only", kRemoteOnly}, {"prefer_local", kPreferLocal}, {"prefer_remote", kPreferRemote}, {"balanced", kBalanced}})},
    {"check_timeline", "boolean", D, "a standby on an older timeline does not take over", flag(AT(dynamic.check_timeline))},
    {"max_timelines_history", "integer", D, "how many lines of the history are kept; 0: all", number(AT(dynamic.max_timelines_history))},
    {"primary_race_backoff", "seconds", D, "how long standbys wait while WAL still arrives from the old primary", whole_seconds(AT(dynamic.primary_race_backoff))},
    {"failsafe_mode", "boolean", D, "without the store, the primary goes on as long as every member agrees", flag(AT(dynamic.failsafe_mode))},
    {"pause", "boolean", D, "maintenance mode; written by matriarch pause and resume", flag(AT(dynamic.pause))},
  });
}

void add_slots_and_standby_cluster(Keys& keys) {
  keys.insert(keys.end(), {
    {"slots.**", "mapping", D, "permanent replication slots"},
    {"permanent_slots.**", "mapping", D, "old name of slots"},
    {"permanent_replication_slots.**", "mapping", D, "old name of slots"},
    {"ignore_slots.**", "list of mappings", D, "slots to leave alone, by name, type, database and plugin"},
    {"standby_cluster.host", "hosts", D, "the remote primary that this cluster follows", {}, {.check = is_string()}},
    {"standby_cluster.port", "port", D, "its port", {}, {.check = strict_integer(0, 65535)}},
    {"standby_cluster.restore_command", "command", D, "how WAL is fetched from its archive", {}, {.check = is_string()}},
    {"standby_cluster.primary_slot_name", "string", D, "a replication slot there", {}, {.check = is_string()}},
    {"standby_cluster.archive_cleanup_command", "command", D, "how the archive is cleaned up", {}, {.check = is_string()}},
    {"standby_cluster.recovery_min_apply_delay", "time", D, "how far behind it WAL is replayed", {}, {.check = is_string()}},
    {"standby_cluster.keep_timeline", "integer", D, "members on this timeline or an earlier one are not rewound or copied by themselves; written at a planned demotion"},
    {"standby_cluster.may_discard", "boolean", D, "members that cannot follow are copied anew; set by matriarch site follow until all stream"},
    {"standby_cluster.create_replica_methods", "list of names", D, "how the standby leader is copied from it", {}, {.check = is_non_empty_list_of_strings()}},
  });
}

void add_local_only(Keys& keys) {
  for (const char* path : {"postgresql.listen", "postgresql.connect_address", "postgresql.proxy_address", "postgresql.data_dir", "postgresql.config_dir", "postgresql.pgpass", "postgresql.authentication.**"}) {
    keys.push_back({path, "any", D, "see the local file", {}, {.support = kNoEffect, .note = "local only"}});
  }
}

void add_own(Keys& keys) {
  keys.insert(keys.end(), {
    {"matriarch.pause.until", "time with zone", D, "when a pause ends by itself; written by matriarch pause"},
    {"matriarch.pause.by", "string", D, "who began it"},
    {"matriarch.pause.reason", "string", D, "why"},
    {"matriarch.maintenance.**", "mapping", D, "members that somebody works on; written by matriarch maintenance"},
    {"matriarch.read_only.**", "time", D, "the members for reading, each with the longest report that it allows; written by matriarch read-only"},
    {"matriarch.migration", "name", D, "the member that is changing between Patroni and Matriarch; written by matriarch migrate"},
    {"matriarch.routers.**", "mapping", D, "the routers that status looks at; written by matriarch route"},
    {"matriarch.import.**", "mapping", D, "where the routers lead while an import has closed this cluster; written by matriarch import"},
    {"matriarch.other_site.**", "mapping", D, "the members of the other site, and which site may lead; written by the members"},
    {"matriarch.former_sites.**", "mapping", D, "what tells a forgotten site that comes back to stay closed; written by matriarch site forget"},
    {"matriarch.values", "string", D, "the keys that the values of the Helm chart have set, with what they had before; written by the members"},
    {"matriarch.restored_to", "string", D, "restoreFrom.time of the Helm chart, if the cluster was made by that; written by the members"},
    {"matriarch.paused_primary", "name", D, "a primary that was lost during a pause; written and removed by the members"},
    {"matriarch.failover.takeover", "boolean", D, "in a synchronous mode, the standbys fence a silent primary and replace it without waiting for its lease", flag(AT(dynamic.takeover))},
    {"matriarch.failover.takeover_after", "time", D, "about how long its host must be silent for that, or for fence_command; 150ms to 1min", duration(AT(dynamic.takeover_after), 150ms, 1min)},
    {"matriarch.failover.target", "time", D, "status warns when a failover is expected to take longer. Unless you set it, a detection time of 5 s or more, such as a ttl, is added to it", duration(AT(dynamic.failover_target), 1s, 24h)},
    {"matriarch.failover.backoff_after", "number", D, "after this many unplanned changes of the primary within the window, a crashed primary is restarted in place although a standby could take over, and a silent one keeps its lease; 0: never. They are counted in the history, so max_timelines_history must not be 1 or 2", number(AT(dynamic.failover_backoff_after), 0, 1000)},
    {"matriarch.failover.window", "time", D, "the window", duration(AT(dynamic.failover_window), 1s, 24h)},
    {"matriarch.health.unresponsive_after", "time", D, "how long the postmaster of a primary may take no new connection before it is killed and treated as crashed; two attempts must have failed. A login that waits for a lock does not count. 0: never", {}, {.default_text = "ttl, but at least loop_wait + 4 s"}},
    {"matriarch.health.storage_stall_after", "time", D, "how long a primary's disk may write nothing, or its server be unable to use its files, before the primary is killed, if a standby with a working disk can take over; 0: never", duration(AT(dynamic.storage_stall_after), 0ms, 24h)},
    {"matriarch.health.lock_queue_after", "time", D, "how long a queue for a lock may stand before status names it; 0: never. It causes no failover", duration(AT(dynamic.lock_queue_after), 0ms, 24h)},
    {"matriarch.health.old_transaction_after", "time", D, "how long a transaction may hold back vacuum before status names it; 0: never", duration(AT(dynamic.old_transaction_after), 0ms, 720h)},
    {"matriarch.protect_commits", "boolean", D, "in a synchronous mode, no cancel turns a commit's wait into a success, and logical consumers get only what the standbys have; needs a restart", flag(AT(dynamic.protect_commits))},
    {"matriarch.api_login_optional", "boolean", D, "nodes send their restapi.authentication, but do not demand it yet: lets a cluster get a login node by node", flag(AT(dynamic.api_login_optional))},
    {"matriarch.derive_parameters", "boolean", D, "each member derives memory, WAL, checkpoint and worker settings from its host; what you set wins. shared_buffers needs a restart", flag(AT(dynamic.derive_parameters))},
    {"matriarch.warm_cache", "boolean", D, "standbys that may be promoted keep the primary's working set in the kernel's page cache", flag(AT(dynamic.warm_cache))},
    {"matriarch.warm_cache_rate", "size", D, "the most that a standby reads for that in a second, except before a switchover; 0: no limit", megabytes(AT(dynamic.warm_cache_rate))},
    {"matriarch.keep_logical_slots", "boolean", D, "the primary drops no logical slot for being idle; status warns of one that is not permanent", flag(AT(dynamic.keep_logical_slots))},
    {"matriarch.slot_wal_budget", "size", D, "the most WAL that a slot may keep before PostgreSQL 13 or later gives it up; status names it at half of that. 0: no limit", megabytes(AT(dynamic.slot_wal_budget))},
    {"matriarch.server_log_size", "size", D, "PostgreSQL's log goes into rotated files of this total size, at least 16MB; 0: to the service's output. Needs a restart", megabytes(AT(dynamic.server_log_size))},
    {"matriarch.dead_client_after", "time", D, "a session is ended when its client's host has acknowledged nothing for this long, or up to half as long again; 0: when the kernel gives up", duration(AT(dynamic.dead_client_after), 0ms, 1h)},
    {"matriarch.backup.stanza", "string", D, "this cluster's name in pgBackRest; written by matriarch backup setup", text(AT(dynamic.backup.stanza))},
    {"matriarch.backup.every", "time", D, "between two backups, as in 12h, 1d or 2w; never or 0: only when asked", period(AT(dynamic.backup.every), 59)},
    {"matriarch.backup.full_every", "time", D, "between two full ones; the others are differential", period(AT(dynamic.backup.full_every), 365, false)},
    {"matriarch.backup.verify_every", "time", D, "between two trial restores; never or 0: only when asked", period(AT(dynamic.backup.verify_every), 365)},
    {"matriarch.backup.keep", "number", D, "how many sound full backups are kept at least, with all that follows them; 0: only what pgBackRest is configured to keep", number(AT(dynamic.backup.keep), 0, 10000)},
    {"matriarch.backup.generation", "number", D, "how many clusters have written to the repository before this one; written by matriarch create --from-backup, after which those write no more", number(AT(dynamic.backup.generation), 0, 10000)},
    {"matriarch.backup.drill_of", "string", D, "the stanza that this cluster is a drill of; written by matriarch create --drill, and keeps backup setup out of that stanza"},
    {"matriarch.health.ballast", "size", D, "room that is reserved in pg_wal and released when its disk is full, so that PostgreSQL can still start; without a unit MB; 0: none", megabytes(AT(dynamic.ballast))},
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
