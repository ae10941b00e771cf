#include "settings/store_section.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "settings/address.hpp"
#include "settings/key.hpp"
#include "settings/support.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

constexpr std::array<std::string_view, 8> kSections{"embedded", "raft", "etcd3", "etcd", "consul", "zookeeper", "kubernetes", "exhibitor"};
constexpr std::uint16_t kRaftPort = 7400;
constexpr std::uint16_t kClientPort = 7401;
constexpr std::uint16_t kEtcdPort = 2379;
constexpr std::uint16_t kConsulPort = 8500;
constexpr std::uint16_t kZooKeeperPort = 2181;

std::vector<model::HostPort> hosts_of(Reader& reader, std::string_view key, const std::vector<std::string>& texts, std::uint16_t default_port) {
  std::vector<model::HostPort> hosts;
  std::size_t index = 0;
  for (const std::string& text : texts) {
    const auto host = parse_host_port(text, default_port);
    if (host && !host->host.empty() && host->host.find('/') == std::string::npos) {
      hosts.push_back(*host);
    } else {
      const std::string path = fmt::format("{}.{}", reader.path_of(key), index);
      reader.complaints().push_back({.path = path,
                                     .value = shown_value(path, json::string(text)),
                                     .wrong = "is not an address",
                                     .right = "expected HOST:PORT, in quotes when the host is a number"});
    }
    ++index;
  }
  return hosts;
}

std::vector<model::HostPort> read_hosts(Reader& reader, std::string_view key, std::uint16_t default_port) {
  return hosts_of(reader, key, reader.texts_or_commas(key), default_port);
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

void check_embedded_tls(Reader& reader, model::TlsFiles& tls) {
  if (tls.certfile.empty() != tls.cafile.empty()) {
    reader.missing(tls.certfile.empty() ? "certfile" : "cafile");
  }
  if (tls.keyfile.empty()) tls.keyfile = tls.certfile;
}

void check_embedded_times(Reader& reader, const model::EmbeddedStoreSettings& settings) {
  if (settings.heartbeat * 3 <= settings.election_timeout) return;
  reader.complaints().push_back({.path = reader.path_of("heartbeat"),
                                 .value = fmt::format("{}ms", settings.heartbeat.count()),
                                 .wrong = fmt::format("is too long for an election timeout of {} ms", settings.election_timeout.count()),
                                 .right = "expected at most a third of embedded.election_timeout"});
}

// What must hold whatever the section is called.
void check_embedded(Reader& reader, const model::EmbeddedStoreSettings& settings, std::string_view secret_key) {
  const std::string& host = settings.advertise.host;
  const bool is_raft = secret_key == "password";
  if (host == "*" || host == "0.0.0.0" || host == "::" || (host.empty() && !is_raft)) {
    reader.complaints().push_back({.path = reader.path_of(is_raft ? "self_addr" : "advertise"),
                                   .wrong = "is not defined.",
                                   .right = "the other nodes need an address for this node: HOST or HOST:PORT"});
  }
  if (settings.data_dir.empty()) reader.missing("data_dir");
  if (!settings.peers.empty() && settings.secret.empty() && !settings.tls.enabled()) {
    reader.complaints().push_back({.path = reader.path_of(secret_key),
                                   .wrong = "is not defined.",
                                   .right = "the store's nodes must authenticate each other: set the same secret on all nodes, or use certificates"});
  }
}

// A secret is shared with somebody. Without peers this node would found a cluster of its own beside theirs.
void check_it_wants_to_be_alone(Reader& reader, const model::EmbeddedStoreSettings& settings) {
  const bool has_credentials = !settings.secret.empty() || settings.tls.enabled();
  if (!has_credentials || reader.has("peers")) return;
  reader.complaints().push_back({.path = reader.path_of("peers"),
                                 .wrong = "is not defined.",
                                 .right = "a secret or certificate is set, but no other node is listed: list all nodes of the store (peers: ['10.0.0.1:7400', ...]), or set peers: [] for a single-node cluster"});
}

void read_embedded(const json::value& section, const StoreContext& context, model::Settings& whole, Complaints& complaints) {
  Reader reader(&section, "embedded", complaints);
  auto& settings = whole.store.emplace<model::EmbeddedStoreSettings>();
  fill(reader, local_keys(), whole);
  settings.data_dir = reader.path("data_dir", context.data_dir.empty() ? "" : context.data_dir + ".consensus");
  const auto listen = reader.address("listen", kRaftPort);
  const auto advertise = reader.address("advertise", kRaftPort);
  const bool listens_anywhere = listen && (listen->host.empty() || listen->host == "*" || listen->host == "0.0.0.0" || listen->host == "::");
  if (advertise) settings.advertise = *advertise;
  else if (listen && (!listens_anywhere || context.rest_host.empty())) settings.advertise = *listen;
  else settings.advertise = {.host = context.rest_host, .port = listen ? listen->port : kRaftPort};
  settings.listen = listen.value_or(settings.advertise);
  settings.client_listen = reader.address("client_listen", kClientPort).value_or(model::HostPort{"127.0.0.1", kClientPort});
  if (settings.client_username.empty() != settings.client_password.empty()) {
    reader.missing(settings.client_username.empty() ? "client_username" : "client_password");
  }
  settings.peers = read_hosts(reader, "peers", kRaftPort);
  check_embedded_tls(reader, settings.tls);
  check_embedded_times(reader, settings);
  if (context.runs_store) check_embedded(reader, settings, "secret");
  if (context.runs_store) check_it_wants_to_be_alone(reader, settings);
  if (context.runs_store && !is_loopback(settings.client_listen.host) && !settings.tls.enabled()) {
    reader.wrong("client_listen", "would let anyone on the network change the cluster's state",
                 "configure embedded.certfile and embedded.cafile, or listen on 127.0.0.1");
  }
}

void read_raft(const json::value& section, const StoreContext& context, model::Settings& whole, Complaints& complaints) {
  Reader reader(&section, "raft", complaints);
  complaints.push_back({.severity = Severity::kWarning,
                        .path = "raft",
                        .wrong = "selects the embedded store, which Patroni's own Raft nodes cannot join"});
  auto& settings = whole.store.emplace<model::EmbeddedStoreSettings>();
  settings.data_dir = reader.path("data_dir", context.data_dir.empty() ? "" : context.data_dir + ".consensus");
  const auto self = reader.address("self_addr", 0);
  if (!reader.has("self_addr") && context.runs_store) reader.missing("self_addr");
  if (self) settings.advertise = *self;
  settings.listen = reader.address("bind_addr", 0).value_or(settings.advertise);
  settings.peers = read_hosts(reader, "partner_addrs", kRaftPort);
  const auto needs_client_port = [&](const model::HostPort& node) { return node.port == kClientPort && (is_loopback(node.host) || node.host == settings.advertise.host); };
  const bool is_for_raft = settings.listen.port == kClientPort || std::any_of(settings.peers.begin(), settings.peers.end(), needs_client_port);
  settings.client_listen = {"127.0.0.1", is_for_raft ? std::uint16_t{0} : kClientPort};
  settings.client_port_if_free = true;
  settings.secret = reader.text("password");
  if (context.runs_store) check_embedded(reader, settings, "password");
}

std::string first_text(Reader& reader, std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (reader.has(key)) return reader.text(key);
  }
  return {};
}

// `proxy` and `url` are whole addresses: they decide host, protocol and credentials.
void take_url(Reader& reader, const char* key, model::EtcdSettings& settings) {
  const auto url = parse_url(reader.text(key), kEtcdPort);
  if (!url) {
    reader.wrong(key, "is not a URL", "expected http[s]://[USER:PASSWORD@]HOST[:PORT]");
    return;
  }
  settings.hosts = {url->address};
  settings.https = url->https;
  if (!url->username.empty()) settings.username = url->username;
  if (!url->password.empty()) settings.password = url->password;
}

void read_endpoints(Reader& reader, model::EtcdSettings& settings) {
  const auto port = static_cast<std::uint16_t>(reader.number("port", kEtcdPort, 1, 65535));
  settings.srv = first_text(reader, {"srv", "discovery_srv", "srv_domain"});
  if (reader.has("proxy")) {
    take_url(reader, "proxy", settings);
    settings.use_proxies = true;
  } else if (reader.has("url")) {
    take_url(reader, "url", settings);
  } else if (reader.has("hosts")) {
    settings.hosts = read_hosts(reader, "hosts", port);
  } else if (reader.has("host")) {
    if (const auto host = reader.address("host", port)) settings.hosts = {*host};
  } else if (settings.srv.empty()) {
    reader.complaints().push_back({.path = reader.where(), .wrong = "has none of hosts, host, srv, url, proxy", .right = "set one of them to the etcd endpoints"});
  }
}

void read_etcd(const json::value& section, std::string_view name, model::Settings& whole, Complaints& complaints) {
  Reader reader(&section, std::string(name), complaints);
  auto& settings = whole.store.emplace<model::EtcdSettings>();
  settings.api2 = name == "etcd";
  fill(reader, local_keys(), whole);
  if (settings.tls.keyfile.empty()) settings.tls.keyfile = settings.tls.certfile;
  read_endpoints(reader, settings);
}

void read_consul(const json::value& section, model::Settings& whole, Complaints& complaints) {
  Reader reader(&section, "consul", complaints);
  auto& settings = whole.store.emplace<model::ConsulSettings>();
  fill(reader, local_keys(), whole);
  if (settings.tls.keyfile.empty()) settings.tls.keyfile = settings.tls.certfile;
  const auto port = static_cast<std::uint16_t>(reader.number("port", kConsulPort, 1, 65535));
  settings.address.port = port;
  if (const auto host = reader.address("host", port)) settings.address = *host;
  if (!reader.has("url")) return;
  const auto url = parse_url(reader.text("url"), port);
  if (!url) return reader.wrong("url", "is not a URL", "expected http[s]://HOST[:PORT]");
  settings.address = url->address;
  settings.https = url->https;
}

// "[scheme:]credential" may do these things with our nodes.
void read_access(Reader& reader, model::ZooKeeperSettings& settings) {
  constexpr std::array<std::pair<std::string_view, int>, 6> kPermissions{{{"READ", 1}, {"WRITE", 2}, {"CREATE", 4}, {"DELETE", 8}, {"ADMIN", 16}, {"ALL", 31}}};
  Reader rules = reader.section("set_acls");
  for (const auto& [principal, value] : rules.object()) {
    const std::string text(principal);
    const auto colon = text.find(':');
    model::ZooKeeperSettings::Access access{.scheme = colon == std::string::npos ? "x509" : text.substr(0, colon), .id = text.substr(colon + 1)};  // npos + 1 is 0
    for (std::string word : rules.texts_or_commas(principal)) {
      std::transform(word.begin(), word.end(), word.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
      const auto* known = std::find_if(kPermissions.begin(), kPermissions.end(), [&](const auto& one) { return one.first == word; });
      if (known != kPermissions.end()) access.permissions |= known->second;
      else rules.wrong(principal, fmt::format("contains the unknown permission {}", word), "expected CREATE, READ, WRITE, DELETE, ADMIN or ALL");
    }
    settings.access.push_back(std::move(access));
  }
}

// "['a:1', 'b:2']" -> "a:1,b:2": a list that somebody put in quotes. Not so "[::1]:1,[::2]".
std::string without_brackets(std::string text) {
  std::erase_if(text, [](char c) { return c == '\'' || c == '"' || c == ' '; });
  int depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '[') ++depth;
    if (text[i] == ']' && --depth == 0 && i + 1 < text.size()) return text;
  }
  return text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text;
}

void read_exhibitor(Reader& reader, model::ZooKeeperSettings& settings) {
  settings.exhibitors = reader.texts_or_commas("hosts");
  settings.exhibitor_port = static_cast<std::uint16_t>(reader.number("port", 0, 1, 65535));
  if (settings.exhibitors.empty()) reader.missing("hosts");
  if (!reader.has("port")) reader.missing("port");
}

void read_zookeeper(const json::value& section, std::string_view name, model::Settings& whole, Complaints& complaints) {
  Reader reader(&section, std::string(name), complaints);
  auto& settings = whole.store.emplace<model::ZooKeeperSettings>();
  fill(reader, local_keys(), whole);
  if (settings.tls.keyfile.empty()) settings.tls.keyfile = settings.tls.certfile;
  read_access(reader, settings);
  if (name == "exhibitor") return read_exhibitor(reader, settings);
  const json::value* given = reader.find("hosts");
  const ZooKeeperHosts found = given != nullptr ? zookeeper_hosts(*given) : ZooKeeperHosts();
  settings.chroot = found.chroot;
  settings.hosts = hosts_of(reader, "hosts", found.hosts, kZooKeeperPort);
  if (found.hosts.empty()) reader.missing("hosts");
}

std::vector<model::KubernetesSettings::Port> read_ports(Reader& reader) {
  std::vector<model::KubernetesSettings::Port> ports;
  const auto* list = reader.find("ports");
  if (!list) return ports;
  if (!list->is_array()) {
    reader.wrong("ports", "is not a list", "expected [{name: postgresql, port: 5432}]");
    return ports;
  }
  for (const json::value& one : list->get_array()) {
    Reader port(&one, reader.path_of("ports"), reader.complaints());
    ports.push_back({.name = port.text("name"), .port = static_cast<std::uint16_t>(port.number("port", 5432, 1, 65535)), .protocol = port.text("protocol")});
  }
  return ports;
}

// As in Patroni, where the namespace at the top wins over the section's own: its nodes, and what they have left, are there.
void read_namespace(Reader& reader, const json::object& local, model::KubernetesSettings& settings) {
  settings.name_space = reader.text("namespace", settings.name_space);
  const auto* outer = local.if_contains("namespace");
  if (!outer || !outer->is_string() || outer->get_string() == settings.name_space) return;
  const std::string whole(outer->get_string());
  if (whole.empty() || whole.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) return;
  if (reader.has("namespace")) reader.warn("namespace", "is overridden by the namespace at the top level of the file", "remove one of the two");
  settings.name_space = whole;
}

void read_kubernetes(const json::object& local, model::Settings& whole, Complaints& complaints) {
  Reader reader(&local.at("kubernetes"), "kubernetes", complaints);
  auto& settings = whole.store.emplace<model::KubernetesSettings>();
  fill(reader, local_keys(), whole);
  if (settings.labels.empty()) reader.missing("labels");
  read_namespace(reader, local, settings);
  const auto* context = reader.object().if_contains("context");
  settings.context = context && context->is_null() ? "" : reader.text("context", settings.context);
  settings.ports = read_ports(reader);
  for (const std::string& code : reader.texts_or_commas("retriable_http_codes")) {
    const auto number = parse_int(json::value(code));
    if (number && *number >= 400 && *number < 600) settings.retriable_codes.insert(static_cast<unsigned>(*number));
    else reader.wrong("retriable_http_codes", "contains a value that is not an HTTP error status", "expected numbers from 400 to 599");
  }
}

}  // namespace

std::vector<std::string_view> sections_in(const json::object& local) {
  std::vector<std::string_view> present;
  for (const std::string_view name : kSections) {
    if (local.contains(name)) present.push_back(name);
  }
  return present;
}

std::string store_section_of(const json::object& local) {
  const auto present = sections_in(local);
  return present.empty() ? std::string() : std::string(present.front());
}

std::optional<model::KubernetesSettings> read_signpost(const json::object& local, Complaints& complaints) {
  const json::value* section = model::object_at(local, "matriarch").if_contains("kubernetes");
  if (section == nullptr || section->is_null()) return std::nullopt;
  const json::object as_store{{"kubernetes", *section}};
  constexpr std::array kStrict{std::string_view("kubernetes")};
  check_keys(as_store, {.keys = local_keys(), .prefix = "matriarch.", .strict_sections = kStrict}, complaints);
  model::Settings read;
  Complaints found;
  read_kubernetes(as_store, read, found);
  for (Complaint& complaint : found) {
    complaint.path = "matriarch." + complaint.path;
    complaints.push_back(std::move(complaint));
  }
  auto& signpost = std::get<model::KubernetesSettings>(read.store);
  if (!model::object_at(as_store, "kubernetes").contains("namespace")) signpost.name_space.clear();  // the Pod's own
  return std::move(signpost);
}

ZooKeeperHosts zookeeper_hosts(const json::value& value) {
  std::string all;
  if (value.is_string()) all = value.get_string();
  const json::array none;
  for (const json::value& item : value.is_array() ? value.get_array() : none) {
    if (item.is_string()) all += (all.empty() ? "" : ",") + std::string(item.get_string());
  }
  ZooKeeperHosts found;
  all = without_brackets(std::move(all));
  if (const auto slash = all.find('/'); slash != std::string::npos) {
    found.chroot = all.substr(slash);
    found.chroot.erase(found.chroot.find_last_not_of('/') + 1);
    all.resize(slash);
  }
  found.hosts = split_list(all);
  std::erase(found.hosts, std::string());
  return found;
}

void read_store(const json::object& local, const StoreContext& context, model::Settings& settings, Complaints& complaints) {
  const std::vector<std::string_view> present = sections_in(local);
  if (present.empty()) {
    complaints.push_back({.wrong = fmt::format("Can not find suitable configuration of distributed configuration store. "
                                               "Available implementations: consul, embedded, etcd, etcd3, exhibitor, kubernetes, raft, zookeeper"),
                          .right = "add a section for one of them",
                          .about = Complaint::About::kMissingStore});
    return;
  }
  if (present.size() > 1) {
    complaints.push_back({.wrong = fmt::format("the configuration names {} stores: {}", present.size(), fmt::join(present, ", ")),
                          .right = "keep exactly one section, because each store would hold a separate cluster"});
    return;
  }
  const std::string_view name = present.front();
  const json::value& section = local.at(name);
  if (name == "embedded") read_embedded(section, context, settings, complaints);
  if (name == "raft") read_raft(section, context, settings, complaints);
  if (name == "etcd3" || name == "etcd") read_etcd(section, name, settings, complaints);
  if (name == "consul") read_consul(section, settings, complaints);
  if (name == "kubernetes") read_kubernetes(local, settings, complaints);
  if (name == "zookeeper" || name == "exhibitor") read_zookeeper(section, name, settings, complaints);
}

}  // namespace matriarch::settings
