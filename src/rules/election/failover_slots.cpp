#include "rules/election/failover_slots.hpp"

#include "model/slots.hpp"

namespace matriarch::rules {
namespace {

bool must_be_kept(const Situation& s, const model::PhysicalOrLogicalSlot& slot) {
  return slot.failover && !model::copies_a_table(slot) && !model::is_ignored(slot, s.seen.dynamic());
}

}  // namespace

std::set<std::string> failover_slots(const Situation& s) {
  std::set<std::string> names;
  for (const auto& slot : s.seen.postgres.slots) {
    if (slot.is_lasting && must_be_kept(s, slot)) names.insert(slot.name);
  }
  return names;
}

std::vector<std::string> unkept_slots(const Situation& s) {
  const model::DynamicSettings& dynamic = s.seen.dynamic();
  std::vector<std::string> names;
  for (const auto& slot : s.seen.postgres.slots) {
    const bool is_copied = slot.failover || (dynamic.use_slots && dynamic.slots.contains(slot.name));
    if (slot.logical && slot.is_lasting && !is_copied && !model::is_ignored(slot, dynamic) &&
        !model::copies_a_table(slot))
      names.push_back(slot.name);
  }
  return names;
}

// A slot whose copy has not even begun is known only from the primary's member key.
std::set<std::string> unfinished_slots(const Situation& s) {
  std::set<std::string> names;
  if (!is_standby(s) || !s.seen.postgres.syncs_slots || in_standby_cluster(s)) return names;
  const model::Member* leader = cluster(s).leader_member();
  if (leader != nullptr) names = leader->notes.failover_slots;
  for (const auto& slot : s.seen.postgres.slots) {
    if (slot.is_lasting)
      names.erase(slot.name);
    else if (leader == nullptr && must_be_kept(s, slot))
      names.insert(slot.name);
  }
  return names;
}

}  // namespace matriarch::rules
