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

}  // namespace matriarch::checks
