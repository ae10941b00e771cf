#include "settings/postgresql_section.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "settings/address.hpp"
#include "settings/key.hpp"
#include "settings/options.hpp"
#include "settings/parameters.hpp"
#include "settings/path.hpp"
#include "settings/reader.hpp"
#include "settings/values.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;
using model::Milliseconds;
using namespace std::chrono_literals;

constexpr std::array<std::string_view, 7> kLocalOnly{"connect_address", "proxy_address", "listen",        "config_dir",
                                                     "data_dir",        "pgpass",        "authentication"};
constexpr std::array<std::string_view, 3> kRoles{"primary", "replica", "standby_leader"};
constexpr std::array<std::string_view, 10> kConnectionKeys{"sslmode", "sslcert",   "sslkey",     "sslpassword",     "sslrootcert",
                                                           "sslcrl",  "sslcrldir", "gssencmode", "channel_binding", "sslnegotiation"};

bool is_local_only(std::string_view key) { return std::find(kLocalOnly.begin(), kLocalOnly.end(), key) != kLocalOnly.end(); }

model::Options read_options(Reader& reader, std::string_view key, const Tool& tool) {
  const json::value* value = reader.find(key);
  if (value == nullptr) return {};
  ParsedOptions parsed = parse_options(*value, tool);
  for (std::string& error : parsed.errors) {
    reader.complaints().push_back({.severity = Severity::kWarning, .path = reader.path_of(key), .wrong = std::move(error)});
  }
  return std::move(parsed.options);
}

model::Credentials read_credentials(Reader reader) {
  model::Credentials credentials{.username = reader.text("username"), .password = reader.password("password")};
  if (credentials.password.find('\n') != std::string::npos) reader.warn("password", "contains a line break, which a PostgreSQL password file cannot hold");
  if (reader.has("next_password")) credentials.other["next_password"] = reader.password("next_password");
  for (const std::string_view key : kConnectionKeys) {
    if (reader.has(key)) credentials.other[std::string(key)] = key == "sslpassword" ? reader.password(key) : reader.text(key);
  }
  return credentials;
}

// Everything of a method's section but its command is passed to the command as --key=value.
model::ReplicaMethod read_method(Reader& postgresql, const std::string& name) {
  model::ReplicaMethod method{.name = name};
  if (name == "basebackup") return method;
  Reader reader = postgresql.section(name);
  method.command = reader.text("command", name);
  method.no_params = reader.flag("no_params");
  method.no_leader = reader.flag("no_leader");
  method.keep_data = reader.flag("keep_data");
  for (const auto& [key, value] : reader.object()) {
    if (key == "command" || key == "no_params" || value.is_null()) continue;
    if (value.is_structured()) reader.wrong(key, "is not a string");
    else method.parameters.emplace_back(key, model::comparison_text(value));
  }
  return method;
}

std::vector<model::ReplicaMethod> read_methods(Reader& reader) {
  std::vector<std::string> names = reader.texts("create_replica_methods");
  if (!reader.has("create_replica_methods")) names = {"basebackup"};
  std::vector<model::ReplicaMethod> methods;
  for (const std::string& name : names) methods.push_back(read_method(reader, name));
  return methods;
}

// A standby cluster may name methods of its own.
std::vector<model::ReplicaMethod> read_spare_methods(Reader& reader, const std::vector<model::ReplicaMethod>& used) {
  std::vector<model::ReplicaMethod> methods;
  std::set<std::string> spare = replica_methods_of(reader.object());
  for (const auto& method : used) spare.erase(method.name);
  for (const std::string& name : spare) {
    const bool has_section = reader.object().contains(name) && reader.object().at(name).is_object();
    if (has_section) methods.push_back(read_method(reader, name));
  }
  return methods;
}

// 0 would fail every start at once.
Milliseconds read_pg_ctl_timeout(Reader& reader) {
  const json::value* value = reader.find("pg_ctl_timeout");
  if (value == nullptr) return 60s;
  const auto seconds = parse_real(*value);
  if (!seconds || !(*seconds > 0)) {
    reader.warn("pg_ctl_timeout", "is not a number of seconds above 0; 60 is used");
    return 60s;
  }
  return Milliseconds(static_cast<std::int64_t>(std::min(*seconds, 1e8) * 1000));
}

void read_roles(Reader& reader, model::PostgresSettings& settings) {
  for (const std::string_view role : kRoles) {
    const std::string name(role);
    const std::string parameters = "parameters_" + name, hba = "pg_hba_" + name, ident = "pg_ident_" + name, hosts = "pg_hosts_" + name;
    if (const json::value* value = reader.find(parameters)) {
      if (value->is_object()) settings.role_parameters[name] = role_parameters(value->get_object(), reader.path_of(parameters), reader.complaints());
      else reader.warn(parameters, "is not a dictionary and is ignored");
    }
    // Present but null: not managed in this role.
    if (reader.object().contains(hba)) settings.role_pg_hba[name] = reader.texts(hba);
    if (reader.object().contains(ident)) settings.role_pg_ident[name] = reader.texts(ident);
    if (reader.object().contains(hosts)) settings.role_pg_hosts[name] = reader.texts(hosts);
  }
}

// Keys that either source may have.
void read_shared(Reader& reader, model::Settings& settings) {
  fill(reader, local_keys(), settings);
  model::PostgresSettings& postgresql = settings.postgresql;
  postgresql.bin_name = reader.mapping("bin_name");
  postgresql.create_replica_methods = read_methods(reader);
  postgresql.spare_replica_methods = read_spare_methods(reader, postgresql.create_replica_methods);
  postgresql.basebackup = read_options(reader, "basebackup", kBasebackup);
  postgresql.rewind_options = read_options(reader, "rewind", kRewind);
  postgresql.callbacks = reader.mapping("callbacks");
  postgresql.pg_ctl_timeout = read_pg_ctl_timeout(reader);
  read_roles(reader, postgresql);
}

// Where a client on this machine connects: localhost when PostgreSQL listens there, else the first address.
std::string local_host(const std::string& listen_addresses) {
  const std::vector<std::string> hosts = split_list(listen_addresses);
  for (const std::string& host : hosts) {
    for (const char* local : {"*", "localhost", "0.0.0.0", "127.0.0.1", "::", "::1"}) {
      if (host == local) return "localhost";
    }
  }
  return hosts.front();
}

void read_addresses(Reader& reader, bool required, model::PostgresSettings& settings) {
  if (const auto listen = reader.address("listen", 5432)) {
    settings.listen_addresses = listen->host;
    settings.port = listen->port;
  } else if (required && !reader.has("listen")) {
    reader.missing("listen");
  }
  settings.connect_address = {.host = local_host(settings.listen_addresses), .port = settings.port};
  if (const auto address = reader.address("connect_address", settings.port)) settings.connect_address = *address;
  const auto* proxy = reader.find("proxy_address");  // only published: no reason not to start
  if (proxy && proxy->is_string() && proxy->get_string().find("://") != boost::json::string::npos) reader.warn("proxy_address", "is a URL and is ignored", "expected HOST:PORT");
  else settings.proxy_address = reader.address("proxy_address", 5432);
}

void read_local(Reader& reader, bool required, model::PostgresSettings& settings) {
  read_addresses(reader, required, settings);
  if (required) reader.required_text("data_dir");  // for its complaint
  settings.data_dir = reader.path("data_dir");
  settings.config_dir = reader.path("config_dir", settings.data_dir);
  settings.pgpass = reader.path("pgpass", home_directory() + "/pgpass");
  Reader authentication = reader.section("authentication");
  settings.superuser = read_credentials(authentication.section("superuser"));
  settings.replication = read_credentials(authentication.section("replication"));
  if (authentication.has("rewind")) settings.rewind = read_credentials(authentication.section("rewind"));
  if (required && settings.replication.username.empty()) {
    reader.complaints().push_back({.path = authentication.path_of("replication.username"), .wrong = "is not defined."});
  }
}

void check_parameters(Reader& reader, bool is_local) {
  const json::value* value = reader.find("parameters");
  if (value == nullptr) return;
  if (!value->is_object()) {
    reader.wrong("parameters", "postgresql.parameters is not a dictionary");
    return;
  }
  Parameters ignored;
  if (is_local) overlay_local(ignored, value->get_object(), reader.path_of("parameters"), reader.complaints());
  else overlay_dynamic(ignored, value->get_object(), reader.path_of("parameters"), reader.complaints());
}

}  // namespace

json::object merge_postgresql(const json::object& local, const json::object& dynamic) {
  json::object merged;
  for (const auto& [key, value] : dynamic) {
    if (!is_local_only(key) && key != "parameters") merged[key] = value;
  }
  for (const auto& [key, value] : local) {
    if (key != "parameters" && key != "use_slots") merged[key] = value;
  }
  return merged;
}

std::map<std::string, std::string> merge_parameters(const json::object& local, const json::object& dynamic) {
  Complaints already_made;
  Parameters parameters = default_parameters();
  overlay_dynamic(parameters, model::object_at(dynamic, "parameters"), {}, already_made);
  overlay_local(parameters, model::object_at(local, "parameters"), {}, already_made);
  return parameters.by_name();
}

void modernise_postgresql(json::object& postgresql) {
  const auto take = [&](std::string_view from) { return postgresql.contains(from) ? postgresql.at(from) : json::value(nullptr); };
  if (!postgresql.contains("authentication")) {
    const bool is_old = postgresql.contains("replication") || postgresql.contains("superuser") || postgresql.contains("pg_rewind");
    if (is_old) {
      postgresql["use_pg_rewind"] = postgresql.contains("pg_rewind");
      postgresql["authentication"] = json::object{{"replication", take("replication")}, {"superuser", take("superuser")}};
    }
  }
  json::object* authentication = model::section_at(postgresql, "authentication");
  if (authentication != nullptr && postgresql.contains("pg_rewind")) {
    json::value& superuser = (*authentication)["superuser"];
    if (superuser.is_null()) superuser = take("pg_rewind");
  }
  if (postgresql.contains("create_replica_method") && !postgresql.contains("create_replica_methods")) {
    postgresql["create_replica_methods"] = take("create_replica_method");
  }
}

void check_local_postgresql(const json::value* section, const std::string& path, Complaints& complaints) {
  Reader reader(section, path, complaints);
  check_parameters(reader, true);
  model::Settings ignored;
  read_shared(reader, ignored);
}

void check_settings_for_postgresql(const json::object& section, const std::string& path, Complaints& complaints) {
  check_for_postgresql(model::object_at(section, "parameters"), path + ".parameters", complaints);
  for (const std::string_view role : kRoles) {
    const std::string key = fmt::format("parameters_{}", role);
    check_for_postgresql(model::object_at(section, key), fmt::format("{}.{}", path, key), complaints);
  }
}

void check_dynamic_postgresql(const json::value* section, const std::string& path, Complaints& complaints) {
  Reader reader(section, path, complaints);
  check_parameters(reader, false);
  model::Settings ignored;
  read_shared(reader, ignored);
}

void read_postgresql(const json::object& merged, bool required, model::Settings& settings, Complaints& complaints) {
  const json::value section(merged);
  Reader reader(&section, "postgresql", complaints);
  Complaints already_made;
  Reader silent(&section, "postgresql", already_made);
  read_shared(silent, settings);
  read_local(reader, required, settings.postgresql);
}

std::set<std::string> replica_methods_of(const json::object& postgresql) {
  std::set<std::string> names;
  for (const char* key : {"create_replica_methods", "create_replica_method"}) {
    names.merge(model::field_at<std::set<std::string>>(postgresql, key));
  }
  // A section with a command is a method that is not in use at present.
  for (const auto& [key, value] : postgresql) {
    if (value.is_object() && value.get_object().contains("command")) names.emplace(key);
  }
  return names;
}

}  // namespace matriarch::settings
