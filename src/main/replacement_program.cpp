// The package asks before it ends a running store, witness or agent: what it ends must come back, and not be missed.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cstdlib>
#include <thread>

#include "checks/store_members.hpp"
#include "main/programs.hpp"
#include "main/store_operator.hpp"
#include "node/host/configuration.hpp"
#include "setup/patroni_unit.hpp"
#include "system/as_user.hpp"
#include "system/proc.hpp"

namespace matriarch::main {
namespace {

// Another host may be replacing its store just now.
constexpr std::chrono::seconds kPatienceForVoters{30};

std::string why_store_is_needed(const model::Settings& settings) {
  const auto deadline = std::chrono::steady_clock::now() + kPatienceForVoters;
  for (;;) {
    const auto status = store_operations(settings).status();
    const checks::StoreMembers members = status ? checks::read_store_status(*status) : checks::StoreMembers();
    const checks::StoreMember* self = members.find(settings.name.text);
    if (!members.has_leader || members.silent_voters.empty() || self == nullptr || !self->votes) return {};
    const std::size_t others_alive = members.voters - members.silent_voters.size() - 1;
    if (2 * others_alive > members.voters) return {};
    if (std::chrono::steady_clock::now() >= deadline) {
      return fmt::format("the store would lose its majority, for {} does not answer",
                         fmt::join(members.silent_voters, ", "));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

std::string why_not_replace(const std::string& role, const settings::LocalSource& source) {
  if (const auto why = node::why_unusable(source.path, source.environment)) return *why;
  const auto configuration =
      node::Configuration::read(source, role == "witness" ? settings::Purpose::kWitness : settings::Purpose::kNode);
  // The complaint may quote a line with a password.
  if (!configuration) return "its file has a mistake, which this names: matriarch --validate-config " + source.path;
  const auto with_store = configuration->with_embedded_store();
  return with_store && role != "agent" ? why_store_is_needed(*with_store) : "";
}

}  // namespace

int run_replacement_check(const std::string& pid, const std::string& user) {
  const pid_t process = std::atoi(pid.c_str());
  std::vector<std::string> words = system::process_arguments(process).value_or(std::vector<std::string>());
  if (words.empty()) return 0;  // it has ended by itself
  if (words.front().ends_with("patroni_raft_controller")) words.insert(words.begin() + 1, "witness");
  words.resize(3);
  const settings::LocalSource source{.path = words[2] == node::kEnvironment ? "" : words[2],
                                     .environment = setup::environment_of(pid)};
  const std::string directory = system::process_directory(process).value_or("/");
  const auto why = system::as_user(user, 2 * kPatienceForVoters, [&] {
    return ::chdir(directory.c_str()) == 0 ? why_not_replace(words[1], source) : "its working directory is gone";
  });
  if (why && why->empty()) return 0;
  fmt::print(stderr, "matriarch: {}\n", why ? *why : why.error());
  return 1;
}

}  // namespace matriarch::main
