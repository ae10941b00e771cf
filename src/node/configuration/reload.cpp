#include "node/configuration/reload.hpp"

#include <linux/capability.h>
#include <net/if.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <set>

#include "node_files/authorities.hpp"
#include "node_files/node_certificates.hpp"
#include "node_files/shared_secrets.hpp"
#include "settings/support.hpp"

namespace matriarch::node {
namespace {

// The guardian passes these capabilities to no child, but those that the service was started with stay in the
// inheritable set.
bool service_has_network_rights() {
  constexpr unsigned kNeeded = (1U << CAP_NET_ADMIN) | (1U << CAP_NET_RAW);
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  return ::syscall(SYS_capget, &header, sets.data()) == 0 && (sets[0].inheritable & kNeeded) == kNeeded;
}

// Checks the file as the next start will read it, including the keys that a reload ignores.
std::vector<std::string> obstacles_to_a_start(const Configuration& configuration) {
  settings::DynamicSources dynamic;
  dynamic.store = configuration.settings()->dynamic.document;
  const auto next = settings::make_settings(settings::load(configuration.source()), dynamic, {});
  std::vector<std::string> found;
  for (const auto& complaint : next.complaints) {
    if (complaint.severity == settings::Severity::kError) found.push_back(settings::to_sentence(complaint));
  }
  const std::string& programs = next.settings.postgresql.bin_dir;
  if (!programs.empty() && ::access(programs.c_str(), X_OK) != 0)
    found.push_back("postgresql.bin_dir: " + programs + " does not exist or is not accessible");
  const auto& vip = next.settings.vip;
  if (vip.address.empty()) return found;
  if (::if_nametoindex(vip.interface.c_str()) == 0)
    found.push_back("matriarch.vip.interface: this host has no interface " + vip.interface + "; `ip link` lists them");
  if (!service_has_network_rights()) {
    found.emplace_back(
        "matriarch.vip needs two capabilities that this service was not started with: run `systemctl edit` for the "
        "service, and add AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW under [Service]");
  }
  return found;
}

sigset_t reload_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGHUP);
  ::sigaddset(&signals, SIGURG);
  return signals;
}

void follow_log_settings(const std::stop_token& stop, Configuration configuration, runtime::Journal& journal) {
  const sigset_t signals = reload_signals();
  for (int number = 0; ::sigwait(&signals, &number) == 0 && !stop.stop_requested();) {
    const auto made = configuration.make(std::nullopt, true);
    const auto applied = made.and_then([&](const auto& read) { return journal.apply(read->log); });
    if (!applied) journal.log(ports::Level::kError, "store: could not apply the new log settings: " + applied.error());
  }
}

}  // namespace

std::vector<std::string> finish_reload(const Configuration& configuration, runtime::Journal& journal) {
  const auto record = [&](const std::string& reason) { journal.event("reload_incomplete", {{"reason", reason}}); };
  const auto complain = [&](const std::string& reason) {
    journal.log(ports::Level::kError, reason);
    record(reason);
  };
  if (const auto applied = journal.apply(configuration.settings()->log); !applied)
    complain("could not apply the new log settings: " + applied.error());
  std::set<std::string> told;
  for (const auto& warning : configuration.warnings()) {
    if (!told.insert(warning).second) continue;
    journal.log(ports::Level::kWarning, warning);
    if (warning.ends_with(settings::kWaitsForRestart)) record(warning);
  }
  auto obstacles = obstacles_to_a_start(configuration);
  for (const auto& obstacle : obstacles) complain("a restart would fail: " + obstacle);
  return obstacles;
}

bool waits_for_restart(const Configuration& configuration, std::string_view section) {
  return std::ranges::any_of(configuration.warnings(), [&](const std::string& warning) {
    return warning.contains(section) && warning.ends_with(settings::kWaitsForRestart);
  });
}

boost::json::array unfinished_renewal(const Configuration& configuration) {
  const auto settings = configuration.settings();
  boost::json::array findings;
  if (!settings->authority_keyfile.empty() &&
      node_files::has_former_authority(node_files::read_pem(settings->restapi.tls.cafile).value_or("")))
    findings.push_back(boost::json::object{{"says", "still trusts the cluster's old CA"}});
  if (settings->uses_embedded_store() &&
      !node_files::store_secrets(configuration.source()).value_or(node_files::SecretPair()).second.empty())
    findings.push_back(boost::json::object{{"says", "still accepts two secrets for the store"}});
  return findings;
}

void LogReloader::reserve_signals() {
  const sigset_t signals = reload_signals();
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

LogReloader::LogReloader(Configuration configuration, runtime::Journal& journal)
    : thread_(follow_log_settings, std::move(configuration), std::ref(journal)) {}

LogReloader::~LogReloader() {
  thread_.request_stop();
  ::pthread_kill(thread_.native_handle(), SIGURG);
}

}  // namespace matriarch::node
