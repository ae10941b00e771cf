#include "postgres/formats/returning_consumers.hpp"

#include <algorithm>

namespace matriarch::postgres {

std::vector<std::string> ReturningConsumers::look(const Status& status) {
  std::erase_if(ahead_, [&](const auto& entry) {
    const auto slot = std::ranges::find(status.slots, entry.first, &SlotRow::name);
    return slot == status.slots.end() || slot->has_new_consumer;
  });
  std::vector<std::string> found;
  std::set<std::string> awaited;
  const model::Lsn promoted_at = status.replayed;  // it stays where recovery has ended
  for (const SlotRow& slot : status.slots) {
    if (const auto made = new_slots_.find(slot.name); made != new_slots_.end() && slot.requested.known()) {
      if (slot.requested < made->second) {
        ahead_[slot.name] = slot.requested;
        found.push_back(slot.name);
      }
      new_slots_.erase(made);
    }
    if (!slot.logical || (!status.in_recovery && !awaited_.contains(slot.name))) continue;
    const bool has_not_come = !slot.requested.known() && slot.confirmed_flush_lsn <= promoted_at;
    if (status.in_recovery || has_not_come) {
      awaited.insert(slot.name);
    } else if (slot.requested > promoted_at) {
      ahead_[slot.name] = slot.requested;
      found.push_back(slot.name);
    }
  }
  awaited_ = std::move(awaited);
  return found;
}

void ReturningConsumers::mark(std::vector<model::PhysicalOrLogicalSlot>& slots) const {
  for (auto& slot : slots) {
    if (const auto found = ahead_.find(slot.name); found != ahead_.end()) slot.resumed_from = found->second;
  }
}

}  // namespace matriarch::postgres
