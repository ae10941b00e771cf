// `matriarch store ...`: the command line's words, the store's deeds.
#include "main/store_operator.hpp"

#include <filesystem>
#include <memory>

#include "consensus/admin.hpp"
#include "main/member_settings.hpp"
#include "node/configuration/configuration.hpp"
#include "node/stores/store_access.hpp"
#include "runtime/endings.hpp"
#include "store/layout/restore.hpp"
#include "pod/membership.hpp"

namespace matriarch::main {

using namespace node;

namespace {

namespace admin = consensus::admin;
using client::StoreAnswer;

// A change of members waits for the others; a member that was let in copies the log first.
constexpr std::chrono::milliseconds kPatience{30'000};
constexpr std::chrono::milliseconds kPatienceToLook{5'000};

// The store of this node: its socket, which needs no certificates, else its client port.
std::expected<admin::Target, std::string> find_store(const model::Settings& settings) {
  std::vector<admin::Target> targets;
  for (const auto& directory : run_directories(settings)) {
    const auto socket = store_socket(directory);
    std::error_code failed;
    if (std::filesystem::exists(socket, failed)) targets.push_back({.endpoint = net::UnixEndpoint{socket}, .patience = kPatience});
  }
  const auto client = store_client_settings(settings, "");
  if (!client) return std::unexpected(client.error());
  std::optional<consensus::server::ClientUser> user;
  if (!client->username.empty()) user = {.name = client->username, .password = client->password};
  for (const auto& endpoint : client->endpoints) targets.push_back({.endpoint = endpoint, .user = user, .patience = kPatience});
  if (targets.empty()) return std::unexpected(std::string("this node's store has neither a socket nor a client port (embedded.client_listen). Is the service running?"));
  return admin::find_listening(targets);
}

std::string why_ended(const model::Settings& settings) {
  for (const auto& directory : run_directories(settings)) {
    for (const std::string process : {"store", "agent"}) {
      if (const std::string reason = runtime::reason_of_end(directory, process); !reason.empty()) return "the " + process + " of this node has exited: " + reason;
    }
  }
  return {};
}

template <typename T, typename Ask>
StoreAnswer<T> with_store(const std::shared_ptr<const model::Settings>& settings, const Ask& ask) {
  const auto target = find_store(*settings);
  if (!target) return std::unexpected(target.error());
  return ask(*target);
}

}  // namespace

client::StoreOperations store_operations(const model::Settings& settings) {
  const auto kept = std::make_shared<const model::Settings>(settings);
  client::StoreOperations store;
  store.status = [kept] {
    return with_store<boost::json::value>(kept, [](admin::Target target) {
      target.patience = kPatienceToLook;
      return admin::status(target);
    });
  };
  store.render_status = admin::render_status;
  store.add = [kept](const std::string& address) {
    return with_store<void>(kept, [&](const auto& target) { return admin::add(target, address); });
  };
  store.remove = [kept](const std::string& member) {
    return with_store<void>(kept, [&](const auto& target) { return admin::remove(target, member); });
  };
  store.snapshot = [kept](const std::string& file) {
    return with_store<std::size_t>(kept, [&](const auto& target) { return admin::snapshot(target, file); });
  };
  store.check_snapshot = admin::check_snapshot;
  store.restore = [kept](const std::string& file, bool all_keys) {
    const auto choose = all_keys ? admin::ChooseKeys() : store::layout::keys_after_restore;
    return with_store<void>(kept, [&](const auto& target) { return admin::restore(target, file, choose); });
  };
  store.check_recovery = [kept] { return admin::check_recovery(member_settings(*kept)); };
  store.objection_to_recovery = [kept] { return admin::objection_to_recovery(member_settings(*kept)); };
  store.why_ended = [kept] { return why_ended(*kept); };
  store.recover = [kept] { return admin::recover(member_settings(*kept)); };
  store.request_recovery = [](bool risks_two_primaries) -> StoreAnswer<void> {
    const std::string failure = model::failure_of([&] { pod::request_recovery(risks_two_primaries); });
    return failure.empty() ? StoreAnswer<void>() : std::unexpected(failure);
  };
  return store;
}

}  // namespace matriarch::main
