// A member's part in `rotate-secrets`, except for the CA: the secrets in its file, and sessions that outlive them.
#include <boost/asio/ip/tcp.hpp>
#include <set>

#include "model/host_port.hpp"
#include "model/secrets.hpp"
#include "node_files/backup_repository.hpp"
#include "node_files/passwords.hpp"
#include "node_files/shared_secrets.hpp"
#include "operations/steps/authority_steps.hpp"
#include "operations/steps/router_steps.hpp"
#include "operations/steps/steps.hpp"

namespace matriarch::operations {
namespace {

constexpr node_files::SecretPlace kConsolePassword{"matriarch.pgbouncer", "password", "second_password"};

// Lists the other secrets on this host, since a removed host has the same files.
void name_other_secrets(const Node& node, const json::object& configuration, Words& names) {
  if (const auto file = node_files::read_backup_file(node.source.environment); file && file->has_stanza) {
    Words keys;
    for (const auto& entry : file->options) {
      const std::string name(entry.key());
      if (model::names_a_secret(name) || mentions(name, "-key")) keys.push_back(name);
      if (name.ends_with("-host")) keys.push_back("the credentials for " + text_at(file->options, name));
    }
    if (!keys.empty())
      names.push_back(fmt::format("the keys of the backup repository in {}: {}", file->path, fmt::join(keys, ", ")));
  } else if (!file) {
    names.push_back("the keys of the backup repository, if there is one: " + file.error());
  }
  for (const char* key : {"embedded.client_password", "raft.password", "etcd.password", "etcd3.password",
                          "consul.token", "zookeeper.auth_data"}) {
    if (model::find_by_path(configuration, key) != nullptr) names.push_back(fmt::format("the store's {}", key));
  }
  if (!node.settings.uses_embedded_store() && node.settings.store_tls().enabled())
    names.push_back("the key of " + node.settings.store_tls().certfile + ", for the store");
  if (!node.settings.restapi.users.empty()) names.emplace_back("the password hashes in matriarch.users");
}

// The edit is tested now, so that a rotation that starts can also finish.
SecretMarks try_secret(const Node& node, const json::object& configuration, const node_files::SecretPlace& place,
                       Words& obstacles) {
  const node_files::SecretPair present = node_files::secrets_at(place, configuration);
  if (present.first.empty()) return {};
  const auto tried = node_files::files_with_secrets(node.source, place, {"a trial", "another"});
  if (!tried && !has(obstacles, tried.error())) obstacles.push_back(tried.error());
  return {node_files::mark_of(present.first), node_files::mark_of(present.second)};
}

MemberSecrets describe_secrets(const Node& node) {
  const json::object configuration = settings::load(node.source).raw;
  MemberSecrets told;
  told.api = try_secret(node, configuration, node_files::kApiPassword, told.obstacles);
  // A store that has certificates ignores its secret.
  if (node.settings.uses_embedded_store() && !node.settings.store_tls().enabled())
    told.store = try_secret(node, configuration, node_files::kStoreSecret, told.obstacles);
  if (!try_secret(node, configuration, kConsolePassword, told.obstacles).first.empty()) {
    for (const model::HostPort& one : node.settings.pgbouncer.hosts) told.poolers.push_back(model::host_and_port(one));
  }
  describe_authority(node, told);
  name_other_secrets(node, configuration, told.unrenewed);
  return told;
}

FilesChanged change_secret(const Node& node, const SecretChange& change) {
  const node_files::SecretPlace& place =
      change.which == SharedSecret::kApi ? node_files::kApiPassword : node_files::kStoreSecret;
  const node_files::SecretPair present = node_files::secrets_at(place, settings::load(node.source).raw);
  node_files::SecretPair wanted = present;
  if (node_files::mark_of(wanted.first) != change.first) std::swap(wanted.first, wanted.second);
  if (change.first.empty() || node_files::mark_of(wanted.first) != change.first)
    throw Failure(
        fmt::format("{}.{} was changed in the configuration file during the rotation", place.section, place.first));
  if (!change.offer.empty() || change.drops_second) wanted.second = change.offer;
  if (wanted != present) must(node_files::rewrite(must(node_files::files_with_secrets(node.source, place, wanted))));
  if (change.which == SharedSecret::kStore) call_own_store(node, "/matriarch/store/reload");
  return {};
}

FilesChanged change_console_password(const Node& node, const NewPassword& next) {
  if (!node.settings.pgbouncer.password.empty())
    must(node_files::rewrite(must(node_files::files_with_secrets(node.source, kConsolePassword, {next.password, ""}))));
  return {};
}

std::string array_of_texts(const Words& texts) {
  Words literals;
  std::ranges::transform(texts, std::back_inserter(literals), sql_literal);
  return fmt::format("ARRAY[{}]::text[]", fmt::join(literals, ", "));
}

// A session outlives the password that opened it. A member that is disconnected for an unknown address reconnects.
Named end_own_sessions(const Node& node, const OwnSessions& own) {
  boost::asio::io_context io;
  boost::asio::ip::tcp::resolver resolver(io);
  Words addresses;
  for (const std::string& host : own.hosts) {
    boost::system::error_code is_unknown;
    for (const auto& found : resolver.resolve(host, "", is_unknown))
      addresses.push_back(found.endpoint().address().to_string());
  }
  const Words ended = ask_column(node.login(), fmt::format(R"(SET search_path = pg_catalog;
SELECT usename || ' from ' || host(client_addr), pg_terminate_backend(pid) FROM pg_stat_activity
WHERE usename = ANY ({}) AND pid <> pg_backend_pid() AND NOT (client_addr << '127.0.0.0/8' OR client_addr = '::1')
  AND NOT (host(client_addr) = ANY ({}) AND (backend_type = 'walsender' OR application_name LIKE 'Matriarch%')))",
                                                           array_of_texts(own.users), array_of_texts(addresses)));
  const std::set<std::string> each_once(ended.begin(), ended.end());
  return {{each_once.begin(), each_once.end()}};
}

Named ask_stores(const Node& node) {
  return {model::field_at<Words>(call_own_store(node, "/matriarch/store/proofs"), "lacking")};
}

}  // namespace

std::vector<StepWork> secret_steps() {
  return {{step::kDescribeSecrets, describe_secrets},      {step::kChangeSecret, change_secret},
          {step::kChangeConsole, change_console_password}, {step::kTellConsole, tell_console_to_poolers},
          {step::kEndOwnSessions, end_own_sessions},       {step::kAskStores, ask_stores}};
}

}  // namespace matriarch::operations
