#include "node_files/former_server.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "model/quantity.hpp"
#include "settings/parameters.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;

constexpr const char *kSuperuser = "matriarch", *kReplicator = "matriarch_replicator",
                     *kRewinder = "matriarch_rewinder";

// Parameters that the first node's configuration or the agent sets, and those that only a standby needs.
constexpr std::array<std::string_view, 20> kNotKept{"archive_cleanup_command",
                                                    "cluster_name",
                                                    "config_file",
                                                    "data_directory",
                                                    "external_pid_file",
                                                    "hba_file",
                                                    "hot_standby",
                                                    "ident_file",
                                                    "listen_addresses",
                                                    "port",
                                                    "primary_conninfo",
                                                    "primary_slot_name",
                                                    "promote_trigger_file",
                                                    "recovery_end_command",
                                                    "restore_command",
                                                    "ssl",
                                                    "ssl_cert_file",
                                                    "ssl_key_file",
                                                    "wal_log_hints",
                                                    "synchronous_standby_names"};

// Strips the comment from an entry of pg_hba.conf. A quoted '#' starts no comment, but that case is too rare to handle.
std::string without_comment(std::string entry) {
  entry.erase(std::min(entry.find('#'), entry.size()));
  entry.erase(entry.find_last_not_of(" \t") + 1);
  return entry;
}

// Detects "@file" among the databases or users. Other hosts lack the file, and this host would look for it in another
// directory.
bool names_a_file(const std::string& line) {
  const std::string entry = without_comment(line);
  for (std::size_t at = entry.find('@'); at != std::string::npos; at = entry.find('@', at + 1)) {
    if (at > 0 && std::string_view(" \t,").contains(entry[at - 1])) return true;
  }
  return entry.starts_with("include");
}

std::string parameter(const FormerServer& server, const char* name) {
  const auto found = server.parameters.find(name);
  return found == server.parameters.end() ? std::string() : found->second;
}

bool listened_here_alone(const FormerServer& server) {
  const std::string addresses = parameter(server, "listen_addresses");
  return addresses.empty() || addresses == "localhost" || addresses == "127.0.0.1" || addresses == "::1";
}

// Such an entry was harmless as long as the server was not reachable over the network.
bool trusts_the_network(const std::string& line) {
  const std::string entry = without_comment(line);
  const bool is_of_this_host = entry.starts_with("local") || entry.contains("127.0.0.1") || entry.contains("::1") ||
                               entry.contains("localhost") || entry.contains("samehost");
  return !is_of_this_host && entry.ends_with("trust");
}

std::optional<std::string> refusal(const FormerServer& server) {
  for (const auto* file : {&server.hba, &server.ident}) {
    const auto found = std::find_if(file->begin(), file->end(), names_a_file);
    if (found != file->end())
      return fmt::format(
          "{} refers to a file that the other nodes would not have ({}): replace the reference with the file's content "
          "first",
          file == &server.hba ? "pg_hba.conf" : "pg_ident.conf", *found);
  }
  const auto open = std::ranges::find_if(server.hba, trusts_the_network);
  if (open != server.hba.end() && listened_here_alone(server))
    return fmt::format(
        "pg_hba.conf allows remote connections without a password ({}). So far the server has listened only on "
        "localhost, but a cluster listens on the network: change that entry first",
        *open);
  const auto with_tls = std::ranges::find_if(
      server.hba, [](const std::string& line) { return line.starts_with("hostssl") && trusts_the_network(line); });
  if (with_tls != server.hba.end() && !model::parse_server_boolean(parameter(server, "ssl")).value_or(false))
    return fmt::format(
        "pg_hba.conf allows remote connections without a password ({}). So far the entry has had no effect because ssl "
        "is off, but the cluster enables TLS: change that entry first",
        *with_tls);
  return std::nullopt;
}

json::array access(const FormerServer& server) {
  // The method "md5" accepts both MD5 and SCRAM passwords.
  const char* method = parameter(server, "password_encryption") == "md5" ? "md5" : "scram-sha-256";
  json::array entries;
  const auto add = [&](const char* format, auto... names) {
    entries.emplace_back(fmt::format(fmt::runtime(format), names..., fmt::arg("method", method)));
  };
  add("local all {} {method}", kSuperuser);
  add("local replication {} {method}", kReplicator);
  add("hostssl all {},{} all {method}", kSuperuser, kRewinder);
  add("hostssl replication {} all {method}", kReplicator);
  for (const auto& entry : server.hba) entries.emplace_back(entry);
  return entries;
}

void name_users(json::object& postgresql) {
  auto& users = postgresql["authentication"].as_object();
  for (const auto& [role, name] :
       {std::pair("superuser", kSuperuser), std::pair("replication", kReplicator), std::pair("rewind", kRewinder)})
    users[role].as_object()["username"] = name;
}

// With synchronous_commit set to local or off, no commit waits for a standby, so synchronous replication would
// guarantee nothing.
bool waits_for_nobody(const FormerServer& server) {
  const std::string commit = parameter(server, "synchronous_commit");
  return commit == "local" || commit == "off";
}

// The parameters that all nodes share have minimum values.
bool is_acceptable(const std::string& name, const std::string& value) {
  settings::Parameters parameters;
  settings::Complaints complaints;
  settings::overlay_dynamic(parameters, {{name, value}}, "", complaints);
  return complaints.empty();
}

json::object shared_parameters(const FormerServer& server) {
  json::object kept;
  for (const auto& [name, value] : server.parameters) {
    const bool is_ours = std::find(kNotKept.begin(), kNotKept.end(), name) != kNotKept.end();
    if (!is_ours && is_acceptable(name, value)) kept[name] = value;
  }
  if (waits_for_nobody(server)) kept.erase("synchronous_commit");
  return kept;
}

}  // namespace

Result<json::object> taking_over(json::object configuration, const FormerServer& server) {
  if (auto why = refusal(server)) return std::unexpected(std::move(*why));
  auto& postgresql = configuration["postgresql"].as_object();
  name_users(postgresql);
  auto parameters = shared_parameters(server);
  // Values in the node's own section would override the shared ones.
  auto& own = postgresql["parameters"].as_object();
  for (const char* name : {"unix_socket_directories", "ssl_ca_file"}) {
    if (parameters.contains(name)) own.erase(name);
  }
  auto& bootstrap = configuration["bootstrap"].as_object();
  bootstrap.erase("initdb");
  auto& dynamic = bootstrap["dcs"].as_object();
  if (!server.slots.empty()) dynamic["slots"] = server.slots;
  auto& cluster_wide = dynamic["postgresql"].as_object();
  cluster_wide["parameters"] = std::move(parameters);
  cluster_wide["pg_hba"] = access(server);
  if (!server.ident.empty()) cluster_wide["pg_ident"] = json::array(server.ident.begin(), server.ident.end());
  if (const auto restore = parameter(server, "restore_command"); !restore.empty())
    cluster_wide["recovery_conf"] = json::object{{"restore_command", restore}};
  return configuration;
}

std::vector<std::string> changes_for(const FormerServer& server) {
  std::vector<std::string> changes;
  if (listened_here_alone(server))
    changes.emplace_back(
        "the server listened only on localhost; it now listens on the network, and pg_hba.conf controls access");
  const std::string certificate = parameter(server, "ssl_cert_file");
  if (parameter(server, "ssl") == "on" && !certificate.contains("snakeoil"))
    changes.push_back(
        fmt::format("clients are presented a certificate from the cluster's CA instead of {}", certificate));
  if (!parameter(server, "synchronous_standby_names").empty())
    changes.emplace_back(
        "commits do not wait for a standby until another node has joined; the cluster then manages "
        "synchronous_standby_names");
  if (waits_for_nobody(server))
    changes.push_back(fmt::format("commits wait for a standby as soon as there is one; synchronous_commit was {}",
                                  parameter(server, "synchronous_commit")));
  for (const auto& slot : server.slots)
    changes.push_back(
        fmt::format("replication slot {0} is kept on every node. If it is no longer consumed, WAL will fill the disk. "
                    "To drop it, run: matriarch edit-config -s slots.{0}=null",
                    std::string_view(slot.key())));
  for (const char* name : {"shared_preload_libraries", "archive_command", "ssl_ca_file", "ssl_crl_file"}) {
    const std::string value = parameter(server, name);
    if (!value.empty() && value != "(disabled)")
      changes.push_back(
          fmt::format("before other hosts join, they need the files or programs used by {} = {}", name, value));
  }
  for (const auto& locale : server.locales)
    changes.push_back("before other hosts join, they need the locale " + locale);
  for (const auto& directory : server.tablespaces)
    changes.push_back(fmt::format(
        "before other hosts join, they need this tablespace directory, empty and owned by postgres: {}", directory));
  return changes;
}

std::string founding_permit(const std::string& store_directory) {
  return store_directory + "/form-new-cluster";
}

}  // namespace matriarch::node_files
