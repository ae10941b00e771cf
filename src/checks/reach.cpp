#include "checks/reach.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace matriarch::checks {

std::string sign_of_another_primary(const Facts& facts, const std::string& candidate) {
  for (const MemberFacts* member : facts.members_and_strays()) {
    if (member->name != candidate && member->live.runs_as_primary()) return member->name + " is running as a primary";
  }
  for (const MemberFacts& stray : facts.strays) {
    if (stray.live.knows_a_leader())
      return fmt::format("{} is connected to a store in which {} is the leader", stray.name, stray.live.leader);
  }
  for (const std::string& name : facts.unattended) {
    if (name != candidate)
      return fmt::format("PostgreSQL on {} is running without its agent, and may be a primary", name);
  }
  if (!facts.store_members || facts.store_members->other_cluster.empty()) return {};
  return fmt::format("{} belongs to a second store of this cluster, which may have a primary",
                     facts.store_members->other_cluster.front());
}

std::string primary_without_key(const Facts& facts) {
  const model::Cluster& cluster = facts.cluster;
  if (!model::modes_of(cluster).paused || (!cluster.leader && !cluster.sync.active())) return {};
  const model::MemberName& rightful = cluster.leader ? cluster.leader->name : cluster.sync.leader;
  for (const MemberFacts& member : facts.members) {
    if (member.live.runs_as_primary() && member.stored.name != rightful) return member.name;
  }
  return {};
}

std::string caution_before_failover(const Facts& facts) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  if (facts.cluster.leader || (!dynamic.pause && dynamic.paused_primary.empty())) return {};
  return "make sure that the old primary's PostgreSQL is stopped, because a pause leaves an isolated primary running "
         "and accepting writes";
}

std::vector<std::string> voters_to_start(const Facts& facts) {
  const auto& store = facts.store_members;
  if (facts.store_answered() || !store || store->has_leader || !facts.life_elsewhere().empty()) return {};
  std::vector<std::string> names;
  for (const StoreMember& voter : store->all) {
    const MemberFacts* member = facts.find(voter.name);
    if (voter.votes && !voter.is_alive && !voter.name.empty() && (member == nullptr || !member->live.there))
      names.push_back(voter.name);
  }
  // With a majority running, the store is only electing a leader, and starting more members would not help.
  return 2 * store->silent_voters.size() >= store->voters ? names : std::vector<std::string>();
}

std::vector<std::string> standbys_shut_out(const Facts& facts) {
  const MemberFacts* leader = facts.leader();
  if (leader == nullptr || !leader->live.runs_as_primary()) return {};
  std::vector<std::string> names;
  for (const MemberFacts& member : facts.members) {
    const Answered& live = member.live;
    if (&member == leader || !live.has_positions || member.is_late_on_purpose() || member.stored.tags.replicatefrom())
      continue;
    const bool hears_nothing = !live.streams() && live.has(model::TroubleKind::kUpstreamSilent);
    const bool cannot_log_in = std::ranges::any_of(live.found_by("replication_login"), [&](const auto& tried) {
      return tried.if_serving == leader->name && tried.unreached;
    });
    if (!hears_nothing && !cannot_log_in) return {};
    names.push_back(member.name);
  }
  return names.size() > 1 ? names : std::vector<std::string>();
}

std::optional<double> seconds_commits_wait(const Facts& facts) {
  constexpr double kBusyMoment = 2;
  const auto waited = facts.leader() != nullptr ? facts.leader()->live.commits_wait_for : std::nullopt;
  return waited >= kBusyMoment ? waited : std::nullopt;
}

}  // namespace matriarch::checks
