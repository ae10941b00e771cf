// The package runs this check before it stops a running store, witness or agent. The process must be able to start
// again, and the cluster must be able to do without it meanwhile.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "checks/store_members.hpp"
#include "host/patroni_unit.hpp"
#include "main/programs.hpp"
#include "main/store_operator.hpp"
#include "net/tls.hpp"
#include "node/configuration/configuration.hpp"
#include "node/examination/preflight.hpp"
#include "rest/certificates.hpp"
#include "system/as_user.hpp"
#include "system/proc.hpp"
#include "system/wait.hpp"

namespace matriarch::main {
namespace {

// Another host may be replacing its store just now.
constexpr std::chrono::seconds kPatienceForVoters{30};

bool can_spare(const checks::StoreMembers& members, const std::string& name) {
  const checks::StoreMember* self = members.find(name);
  if (members.silent_voters.empty() || self == nullptr || !self->votes) return true;
  return 2 * (members.voters - members.silent_voters.size() - 1) > members.voters;
}

std::string why_store_is_needed(const model::Settings& settings) {
  checks::StoreMembers members;
  for (system::Wait wait(kPatienceForVoters, std::chrono::milliseconds(500)); wait.again();) {
    const auto status = store_operations(settings).status();
    members = status ? checks::read_store_status(*status) : checks::StoreMembers();
    if (members.has_leader && can_spare(members, settings.name.text)) return {};
  }
  if (members.has_leader) {
    return fmt::format("the store would lose its quorum, because there is no response from {}",
                       fmt::join(members.silent_voters, ", "));
  }
  // Proceed, because the new version may fix the problem.
  fmt::print(
      stderr,
      "matriarch: this node's store is unreachable or has no leader; restarting it with the new version anyway\n");
  return {};
}

// The running process may hide a problem: open connections outlive a certificate, and the key is already in memory.
std::optional<std::string> why_no_tls(const model::Settings& settings) {
  for (const model::TlsFiles& files : {settings.restapi.tls, settings.store_tls()}) {
    const auto context = net::make_client_context({.cafile = files.cafile,
                                                   .certfile = files.certfile,
                                                   .keyfile = files.keyfile,
                                                   .keyfile_password = files.keyfile_password});
    if (!context) return context.error().what;
  }
  for (const rest::Certificate& certificate : rest::certificates_of(settings)) {
    if (certificate.ends < std::chrono::system_clock::now()) return certificate.file + " has expired";
  }
  return std::nullopt;
}

// The reason why a new store or agent could not continue where the old one stops.
std::optional<std::string> why_no_successor(const model::Settings& settings, const std::string& run_directory) {
  const std::vector<std::string> places = node::run_directories(settings);
  if (!std::ranges::contains(places, run_directory))
    return "its name, scope or directories have changed since it started: revert the change, or restart the service";
  if (auto why = node::server_runs_elsewhere(settings, run_directory)) return why;
  return node::missing_programs(settings);
}

std::string why_not_replace(const std::string& role, const settings::LocalSource& source,
                            const std::string& run_directory) {
  if (const auto why = node::why_unusable(source.path, source.environment)) return *why;
  const bool is_witness = role == "witness";
  const auto configuration =
      node::Configuration::read(source, is_witness ? settings::Purpose::kWitness : settings::Purpose::kNode);
  // The error itself is not shown, because it may quote a line with a password.
  if (!configuration)
    return "its configuration file has an error. For details, run: matriarch --validate-config " + source.path;
  if (const auto why = why_no_tls(*configuration->settings())) return *why;
  if (const auto why = is_witness ? std::nullopt : why_no_successor(*configuration->settings(), run_directory))
    return *why;
  const auto with_store = configuration->with_embedded_store();
  return with_store && role != "agent" ? why_store_is_needed(*with_store) : "";
}

}  // namespace

int run_replacement_check(const std::string& pid, const std::string& user) {
  const pid_t process = std::atoi(pid.c_str());
  std::vector<std::string> words = system::process_arguments(process).value_or(std::vector<std::string>());
  if (words.empty()) return 0;  // the process has already exited
  if (words.front().ends_with("patroni_raft_controller")) words.insert(words.begin() + 1, "witness");
  words.resize(4);
  const settings::LocalSource source{.path = words[2] == node::kEnvironment ? "" : words[2],
                                     .environment = host::environment_of(pid)};
  const std::string directory = system::process_directory(process).value_or("/");
  const auto look = [&] {
    return ::chdir(directory.c_str()) == 0 ? why_not_replace(words[1], source, words[3])
                                           : "its working directory no longer exists";
  };
  const auto why = system::as_user(user, 2 * kPatienceForVoters, look, system::groups_of_process(process));
  if (why && why->empty()) return 0;
  fmt::print(stderr, "matriarch: {}\n", why ? *why : why.error());
  return 1;
}

}  // namespace matriarch::main
