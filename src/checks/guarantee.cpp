#include "checks/guarantee.hpp"

#include <fmt/format.h>

#include "checks/words.hpp"

namespace matriarch::checks {
namespace {

using model::SynchronousMode;

const boost::json::value* find_parameter(const boost::json::object& document, std::string_view name) {
  const auto* postgresql = document.if_contains("postgresql");
  const auto* parameters =
      postgresql && postgresql->is_object() ? postgresql->get_object().if_contains("parameters") : nullptr;
  return parameters && parameters->is_object() ? parameters->get_object().if_contains(name) : nullptr;
}

// As the primary has it, wherever it was set; else as the shared configuration says.
const boost::json::value* synchronous_commit_of(const Facts& facts) {
  const auto* postgres = facts.leader() != nullptr ? facts.leader()->live.own.if_contains("postgres") : nullptr;
  const auto* live =
      postgres != nullptr && postgres->is_object() ? postgres->get_object().if_contains("synchronous_commit") : nullptr;
  return live != nullptr ? live : find_parameter(facts.configuration(), "synchronous_commit");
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
  const auto* commit = synchronous_commit_of(facts);
  if (commit && (*commit == "local" || *commit == "off")) {
    return fmt::format("synchronous_commit is {}: commits wait for no standby, and a failover may lose them",
                       commit->get_string().c_str());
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
