#include "checks/consumers.hpp"

#include <algorithm>

#include "model/ignored_slots.hpp"

namespace matriarch::checks {

std::vector<Consumer> consumers_of(const Facts& facts) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  std::vector<Consumer> consumers;
  for (const MemberFacts& member : facts.members) {
    const Answered& live = member.live;
    if (!live.has_positions || !live.logical_slots) continue;
    for (const auto& slot : *live.logical_slots) {
      const bool is_copy = live.in_recovery && (slot.failover || dynamic.slots.contains(slot.name));
      // Earlier versions tell no position.
      if (is_copy || model::copies_a_table(slot) || !slot.confirmed_flush_lsn.known()) continue;
      const model::Lsn end = live.in_recovery ? live.replayed : live.location;
      consumers.push_back({member.name, slot, model::bytes_behind(slot.confirmed_flush_lsn, end), live.in_recovery});
    }
  }
  std::ranges::stable_partition(consumers, [](const Consumer& one) { return !one.is_on_standby; });
  return consumers;
}

std::string consumer_guarantee_of(const Facts& facts) {
  const MemberFacts* leader = facts.leader();
  const auto consumers = consumers_of(facts);
  if (leader == nullptr || consumers.empty() || consumers.front().is_on_standby) return {};
  const model::DynamicSettings dynamic = dynamic_of(facts);
  const std::string danger = "after a failover they may keep changes that never counted, and miss later ones";
  if (!dynamic.synchronous() || (facts.cluster.sync.voters.empty() && !dynamic.synchronous_mode_strict))
    return "wait for no standby: " + danger;
  const bool postgres_holds_them =
      dynamic.manages_standby_slots() &&
      std::ranges::all_of(consumers, [](const Consumer& one) { return one.is_on_standby || one.slot.failover; });
  if (leader->live.protects_commits != true && !postgres_holds_them)
    return "may be ahead of the synchronous standbys, without matriarch.protect_commits: " + danger;
  return "get only what the synchronous standbys have: where the new primary has their slot they miss nothing, and "
         "may get changes twice";
}

}  // namespace matriarch::checks
