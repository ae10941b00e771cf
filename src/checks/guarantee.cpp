#include "checks/guarantee.hpp"

#include <fmt/format.h>

#include "checks/words.hpp"
#include "model/json_text.hpp"
#include "settings/reader.hpp"

namespace matriarch::checks {
namespace {

using model::SynchronousMode;

// As the primary has it, wherever it was set; else as the shared configuration says.
std::string synchronous_commit_of(const Facts& facts) {
  if (const MemberFacts* leader = facts.leader(); leader != nullptr && !leader->live.synchronous_commit.empty())
    return leader->live.synchronous_commit;
  return model::text_at(settings::mapping_at(settings::mapping_at(facts.configuration(), "postgresql"), "parameters"),
                        "synchronous_commit");
}

}  // namespace

std::string guarantee_of(const Facts& facts, const model::DynamicSettings& dynamic) {
  const auto modes = model::modes_of(facts.cluster);
  std::vector<std::string> voters;
  voters.reserve(facts.cluster.sync.voters.size());
  for (const auto& name : facts.cluster.sync.voters) voters.push_back(name.text);
  if (modes.synchronous == SynchronousMode::kOff) {
    return fmt::format(
        "asynchronous: a failover may lose what the new primary has not received, at most {}",
        bytes_text(static_cast<std::uint64_t>(std::max<std::int64_t>(dynamic.maximum_lag_on_failover, 0))));
  }
  const std::string commit = synchronous_commit_of(facts);
  if (commit == "local" || commit == "off") {
    return fmt::format("synchronous_commit is {}: commits wait for no standby, and a failover may lose them", commit);
  }
  if (voters.empty())
    return "synchronous replication is on, but no standby confirms commits now: a failover may lose commits";
  const std::string names = fmt::format("{}", fmt::join(voters, ", "));
  if (!facts.cluster.leader)
    return fmt::format("the last primary was {}; its synchronous standbys: {}", facts.cluster.sync.leader, names);
  if (modes.synchronous == SynchronousMode::kOn) {
    return voters.size() == 1
               ? fmt::format("every commit is on the primary and on {}: either may be lost without losing a commit",
                             names)
               : fmt::format(
                     "every commit is on the primary and on {}: all but one of them may be lost without losing a "
                     "commit",
                     names);
  }
  const auto confirmations = static_cast<int>(voters.size()) - facts.cluster.sync.quorum;
  return fmt::format("every commit is on the primary and on {} of {}: {} may be lost without losing a commit",
                     confirmations, names, confirmations == 1 ? "one node" : fmt::format("{} nodes", confirmations));
}

}  // namespace matriarch::checks
