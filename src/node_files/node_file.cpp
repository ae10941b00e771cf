#include "node_files/node_file.hpp"

#include <fmt/format.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>

#include "host/node_service.hpp"
#include "host/packages.hpp"
#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/letter_case.hpp"
#include "model/server_log.hpp"
#include "settings/address.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;

constexpr std::string_view kHidden = "(generated when the command runs)";

std::string everywhere(const Place& place, std::uint16_t port) {
  return model::host_and_port({place.address.find(':') == std::string::npos ? "0.0.0.0" : "::", port});
}

json::object tls_files(const host::Files& files) {
  return {{"certfile", files.certificate}, {"keyfile", files.key}, {"cafile", files.authority}};
}

void add(json::object& to, const json::object& from) {
  for (const auto& [key, value] : from) to[key] = value;
}

json::object embedded_section(const std::string& cluster, const Place& place, const host::Files& files) {
  json::object section{{"peers", json::array()},
                       {"peers_file", files.peers},
                       {"advertise", model::host_and_port({place.address, place.other_ports.store})},
                       {"listen", everywhere(place, place.other_ports.store)},
                       {"client_listen", model::host_and_port({"127.0.0.1", place.other_ports.store_clients})},
                       {"data_dir", host::store_directory_of(cluster)}};
  add(section, tls_files(files));
  return section;
}

json::object remote_user(const char* name, const std::string& password, const host::Files& files) {
  return {{"username", name}, {"password", password}, {"sslmode", "verify-ca"}, {"sslrootcert", files.authority}};
}

json::object postgresql_section(const std::string& cluster, const Place& place, const Passwords& passwords,
                                const host::Files& files) {
  const json::object parameters{{"unix_socket_directories", "/var/run/postgresql"},
                                {"ssl", "on"},
                                {"ssl_cert_file", files.certificate},
                                {"ssl_key_file", files.key},
                                {"ssl_ca_file", files.authority}};
  const json::object authentication{{"superuser", remote_user("postgres", passwords.superuser, files)},
                                    {"replication", remote_user("replicator", passwords.replication, files)},
                                    {"rewind", remote_user("rewinder", passwords.rewind, files)}};
  return {{"listen", fmt::format("*:{}", place.port)},
          {"connect_address", model::host_and_port({place.address, place.port})},
          {"data_dir", place.data_dir},
          {"bin_dir", place.bin_dir},
          {"use_unix_socket", true},
          {"pgpass", host::postgresql_home() + "/.pgpass-matriarch" + (place.is_beside ? "-" + cluster : "")},
          {"authentication", authentication},
          {"parameters", parameters}};
}

json::object bootstrap_section(Pace pace) {
  const json::array access{"local all all peer", "local replication replicator scram-sha-256",
                           "hostssl all all all scram-sha-256", "hostssl replication replicator all scram-sha-256"};
  // Before PostgreSQL 14, passwords would be stored as MD5, which these pg_hba entries refuse.
  const json::object postgresql{{"use_pg_rewind", true},
                                {"pg_hba", access},
                                {"parameters", json::object{{"password_encryption", "scram-sha-256"}}}};
  const bool is_fast = pace == Pace::kFast;
  const json::object failover{{"takeover", true}, {"takeover_after", is_fast ? "300ms" : "1300ms"}};
  const json::object ours{{"failover", failover}, {"protect_commits", true}, {"keep_logical_slots", true}};
  return {{"dcs", json::object{{"ttl", is_fast ? 4 : 12},
                               {"loop_wait", 1},
                               {"retry_timeout", is_fast ? 1 : 3},
                               {"synchronous_mode", true},
                               {"matriarch", ours},
                               {"postgresql", postgresql}}},
          {"initdb", initdb_options({})}};
}

std::string host_in(const json::object* section, std::string_view key) {
  const auto address = settings::parse_host_port(model::text_at(section, key), 1);
  return address ? address->host : std::string();
}

// `from` is this node's host. A name or wildcard that all nodes share is left unchanged.
void move_address(json::object* section, std::string_view key, const std::string& from, const std::string& to) {
  const auto address = settings::parse_host_port(model::text_at(section, key), 1);
  if (address && address->host == from) (*section)[key] = model::host_and_port({to, address->port});
}

void name_peers(json::object& tree, const json::array& peers) {
  if (auto* embedded = model::section_at(tree, "embedded")) (*embedded)["peers"] = peers;
}

}  // namespace

Result<std::string> make_password() {
  // Letters and digits never need quoting. The modulo bias favours no character by more than 1 in 4.
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  std::array<unsigned char, 32> bytes{};
  if (::RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1)
    return std::unexpected(std::string("could not generate random numbers"));
  std::string password;
  for (const unsigned char byte : bytes) password += kAlphabet[byte % kAlphabet.size()];
  return password;
}

Result<Passwords> make_passwords() {
  Passwords passwords;
  for (std::string* one : {&passwords.api, &passwords.superuser, &passwords.replication, &passwords.rewind}) {
    auto made = make_password();
    if (!made) return std::unexpected(made.error());
    *one = std::move(*made);
  }
  return passwords;
}

// Without an encoding initdb takes the locale's, and SQL_ASCII for C.
json::array initdb_options(const Language& language) {
  const std::string encoding = model::lower(language.encoding);
  const bool is_unicode = encoding.empty() || encoding == "utf8" || encoding == "utf-8" || encoding == "unicode";
  const std::string locale = !language.locale.empty() ? language.locale : is_unicode ? "C.UTF-8" : "C";
  json::array options;
  if (!encoding.empty() || locale == "C" || locale == "POSIX" || locale == "C.UTF-8")
    options.push_back(json::object{{"encoding", is_unicode ? "UTF8" : language.encoding}});
  options.push_back(json::object{{"locale", locale}});
  options.emplace_back("data-checksums");
  return options;
}

json::object first_node(const std::string& cluster, const Place& place, const Passwords& passwords, Pace pace) {
  const host::Files files(cluster);
  json::object api{{"listen", everywhere(place, place.other_ports.api)},
                   {"connect_address", model::host_and_port({place.address, place.other_ports.api})},
                   {"authentication", json::object{{"username", "operator"}, {"password", passwords.api}}}};
  add(api, tls_files(files));
  return {{"scope", cluster},
          {"name", place.name},
          {"restapi", std::move(api)},
          {"embedded", embedded_section(cluster, place, files)},
          {"matriarch", json::object{{"authority_keyfile", files.authority_key},
                                     {"server_log_dir", "/var/log/postgresql/" + cluster}}},
          {"bootstrap", bootstrap_section(pace)},
          {"postgresql", postgresql_section(cluster, place, passwords, files)},
          // Only one process can open the device, and the other cluster may require it.
          {"watchdog", json::object{{"mode", place.is_beside ? "off" : "automatic"}, {"safety_margin", -1}}}};
}

json::object another_node(const json::object& own, const Place& place, const json::array& peers) {
  json::object tree = own;
  tree.erase("bootstrap");  // only read when a cluster is created
  tree.erase("tags");
  tree["name"] = place.name;
  auto *api = model::section_at(tree, "restapi"), *embedded = model::section_at(tree, "embedded"),
       *postgresql = model::section_at(tree, "postgresql");
  const std::string from = host_in(api, "connect_address");
  for (auto* section : {api, postgresql}) {
    move_address(section, "connect_address", from, place.address);
    move_address(section, "listen", from, place.address);
  }
  for (const char* key : {"advertise", "listen", "client_listen"}) move_address(embedded, key, from, place.address);
  if (postgresql != nullptr && !place.data_dir.empty()) (*postgresql)["data_dir"] = place.data_dir;
  if (postgresql != nullptr && !place.bin_dir.empty()) (*postgresql)["bin_dir"] = place.bin_dir;
  if (auto* ours = model::section_at(tree, "matriarch")) ours->erase("memory");
  name_peers(tree, peers);
  return tree;
}

void begin_second_site(json::object& configuration, json::object dynamic) {
  name_peers(configuration, {});
  if (auto* ours = model::section_at(configuration, "matriarch")) {
    for (const char* of_first_site : {"vip", "pgbouncer"}) ours->erase(of_first_site);
  }
  configuration["bootstrap"].emplace_object()["dcs"] = std::move(dynamic);
}

void set_memory(json::object& configuration, const Place& place) {
  if (place.memory == 0) return;
  if (model::section_at(configuration, "matriarch") == nullptr) configuration["matriarch"].emplace_object();
  const std::int64_t megabytes = place.memory >> 20;
  configuration.at("matriarch").as_object()["memory"] =
      megabytes % 1024 == 0 ? fmt::format("{}GB", megabytes / 1024) : fmt::format("{}MB", megabytes);
}

void derive_parameters(json::object& configuration, int cores) {
  auto& dynamic = configuration.at("bootstrap").at("dcs");
  dynamic.at("matriarch").as_object().insert({{"derive_parameters", true}, {"warm_cache", true}});
  if (cores > 4) dynamic.at("postgresql").at("parameters").as_object()["max_worker_processes"] = cores + 4;
}

void log_and_watch_clients(json::object& configuration, int major_version) {
  auto& dynamic = configuration.at("bootstrap").at("dcs");
  dynamic.at("matriarch")
      .as_object()
      .insert({{"server_log_size", model::kUsualServerLogSize}, {"dead_client_after", model::kUsualDeadClientAfter}});
  const auto set = [&](const model::UsualParameter& parameter) {
    if (major_version >= parameter.from_major_version)
      dynamic.at("postgresql").at("parameters").as_object()[parameter.name] = parameter.value;
  };
  std::ranges::for_each(model::kLogParameters, set);
  std::ranges::for_each(model::kDeadClientParameters, set);
}

void let_cron_run_jobs(json::object& configuration) {
  auto& parameters = configuration.at("bootstrap").at("dcs").at("postgresql").at("parameters");
  parameters.as_object()["cron.use_background_workers"] = "on";
}

void listen_on_kind_of(const std::string& address, json::object& configuration) {
  if (!address.contains(':')) return;
  for (const char* name : {"restapi", "embedded"})
    move_address(model::section_at(configuration, name), "listen", "0.0.0.0", "::");
  move_address(model::section_at(configuration, "postgresql"), "listen", "0.0.0.0", "*");
}

std::set<std::uint16_t> ports_in(const json::object& configuration) {
  std::set<std::uint16_t> ports;
  for (const char* section : {"restapi", "embedded", "postgresql"}) {
    for (const char* key : {"listen", "advertise", "client_listen"}) {
      const std::string text = model::text_at(model::object_at(configuration, section), key);
      // PostgreSQL's may be a list, with the port at its end.
      const auto address = settings::parse_host_port(text.substr(text.rfind(',') + 1), 1);
      if (address && address->port > 1) ports.insert(address->port);
    }
  }
  return ports;
}

void move_port(json::object& configuration, std::uint16_t port) {
  auto* postgresql = model::section_at(configuration, "postgresql");
  for (const char* key : {"listen", "connect_address"}) {
    if (const auto host = host_in(postgresql, key); !host.empty())
      (*postgresql)[key] = model::host_and_port({host, port});
  }
}

json::object witness(const json::object& own, const Place& place, const json::array& peers) {
  const json::object all = another_node(own, place, peers);
  json::object tree;
  for (const char* key : {"scope", "namespace", "name", "site", "log", "embedded"}) {
    if (const auto* value = all.if_contains(key)) tree[key] = *value;
  }
  // For `status` and `list` on its host.
  if (const std::string authority = model::text_at(model::section_at(tree, "embedded"), "cafile"); !authority.empty())
    tree["ctl"] = json::object{{"cacert", authority}};
  return tree;
}

std::map<std::string, std::string> credential_files(const json::object& configuration, const Credentials& credentials) {
  json::object tree = configuration;
  std::map<std::string, std::string> files;
  const auto put = [&](const std::string& path, const std::string& content) {
    if (!path.empty() && !content.empty()) files[path] = content;
  };
  // Servers send the CA certificate with their own, so that a new node can compare it with its token.
  const std::string chain = credentials.certificate + credentials.authority.certificate;
  for (const char* name : {"restapi", "embedded"}) {
    const auto* section = model::section_at(tree, name);
    put(model::text_at(section, "certfile"), chain);
    put(model::text_at(section, "keyfile"), credentials.key);
    put(model::text_at(section, "cafile"), credentials.authority.certificate);
  }
  auto* postgresql = model::section_at(tree, "postgresql");
  const auto* parameters = postgresql != nullptr ? model::section_at(*postgresql, "parameters") : nullptr;
  put(model::text_at(parameters, "ssl_cert_file"), chain);
  put(model::text_at(parameters, "ssl_key_file"), credentials.key);
  put(model::text_at(parameters, "ssl_ca_file"), credentials.authority.certificate);
  put(model::text_at(model::section_at(tree, "matriarch"), "authority_keyfile"), credentials.authority.key);
  return files;
}

json::object without_passwords(json::object configuration) {
  for (auto& [key, value] : configuration) {
    const std::string_view name = key;
    if (value.is_object())
      value = without_passwords(std::move(value.get_object()));
    else if (name == "secret" || name.ends_with("password"))
      value = kHidden;
  }
  return configuration;
}

}  // namespace matriarch::node_files
