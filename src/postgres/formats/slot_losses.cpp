#include "postgres/formats/slot_losses.hpp"

#include <algorithm>

#include "model/slots.hpp"

namespace matriarch::postgres {
namespace {

const SlotRow* slot_named(const std::string& name, const Status& status) {
  const auto found = std::ranges::find(status.slots, name, &SlotRow::name);
  return found == status.slots.end() ? nullptr : &*found;
}

// Whether the alert is over. That a dropped slot exists again proves nothing: its consumer may continue from there, and
// miss the changes in between.
bool is_over(const model::Harm& harm, const SlotRow* slot) {
  if (harm.check == model::kConsumerAhead) return slot == nullptr || slot->has_new_consumer;
  return harm.check == model::kSlotLost && slot != nullptr && slot->is_lasting;
}

}  // namespace

SlotLosses::News SlotLosses::look(const Status& status, const model::Cluster& cluster,
                                  const model::DynamicSettings& dynamic) {
  News news;
  follow_configuration(status, dynamic);
  follow_record(cluster, news);
  if (status.in_recovery) {
    note_what_the_primary_has(cluster, dynamic);
  } else {
    find_losses(status, cluster, news);
    find_ends(status, news);
  }
  invalidated_.clear();
  for (const SlotRow& slot : status.slots) {
    if (slot.logical && slot.wal_status == "lost" && !status.in_recovery) invalidated_.insert(slot.name);
  }
  return news;
}

std::set<std::string> SlotLosses::withheld() const {
  std::set<std::string> names = unrecorded_;
  for (const model::Harm& harm : recorded_) {
    if (harm.check == model::kSlotLost) names.insert(harm.subject);
  }
  return names;
}

void SlotLosses::follow_configuration(const Status& status, const model::DynamicSettings& dynamic) {
  retired_.merge(permanent_);
  permanent_.clear();
  for (const auto& entry : dynamic.slots) {
    const auto slot = model::read_permanent_slot(entry.value());
    if (slot && slot->logical && slot->cluster_type != "standby" && dynamic.use_slots) permanent_.emplace(entry.key());
  }
  std::erase_if(retired_, [&](const auto& name) { return permanent_.contains(name) || !slot_named(name, status); });
}

void SlotLosses::follow_record(const model::Cluster& cluster, News& news) {
  for (model::Harm& harm : std::exchange(recorded_, model::harms_in(cluster.harms.document))) {
    if (model::has_harm(cluster.harms.document, harm)) continue;
    told_as_ended_.erase(harm.key());
    news.cleared.push_back(std::move(harm));
  }
  std::erase_if(unrecorded_,
                [&](const auto& name) { return model::has_harm(cluster.harms.document, {model::kSlotLost, name}); });
}

// Without protect_commits a permanent slot is recreated after a failover, as under Patroni.
void SlotLosses::note_what_the_primary_has(const model::Cluster& cluster, const model::DynamicSettings& dynamic) {
  to_inherit_.clear();
  for (const std::string& name : permanent_) {
    const auto published = cluster.status.slots.find(name);
    const bool is_there = published != cluster.status.slots.end() && published->second.known();
    if (is_there && dynamic.protect_commits && !dynamic.standby_cluster) to_inherit_.insert(name);
  }
  const model::Member* leader = cluster.leader_member();
  if (leader == nullptr || leader->role != "primary") return;
  never_copied_ = {leader->notes.unkept_slots.begin(), leader->notes.unkept_slots.end()};
  copied_by_postgres_ = leader->notes.failover_slots;
  std::erase_if(copied_by_postgres_, [&](const auto& name) { return permanent_.contains(name); });
}

void SlotLosses::tell_of_loss(const std::string& slot, const char* reason, News& news) {
  if (withheld().contains(slot)) return;
  unrecorded_.insert(slot);
  news.events.push_back({.kind = model::kSlotLost, .details = {{"slot", slot}, {"reason", reason}}});
}

void SlotLosses::find_losses(const Status& status, const model::Cluster& cluster, News& news) {
  to_inherit_.merge(std::exchange(copied_by_postgres_, {}));
  for (const std::string& name : std::exchange(to_inherit_, {})) {
    if (slot_named(name, status) == nullptr) tell_of_loss(name, "the new primary had no copy of the slot", news);
  }
  for (const std::string& name : std::exchange(never_copied_, {})) {
    // The former primary may have dropped it after it last published its slots.
    const bool is_on_record = model::has_harm(cluster.harms.document, {model::kSlotDropped, name});
    if (slot_named(name, status) != nullptr || is_on_record) continue;
    news.events.push_back(
        {.kind = model::kSlotDropped,
         .details = {{"slot", name}, {"reason", "the primary changed, and the slot was not permanent"}}});
  }
  for (const SlotRow& slot : status.slots) {
    if (slot.logical && slot.wal_status == "lost" && !model::copies_a_table(slot))
      tell_of_loss(slot.name, "PostgreSQL invalidated the slot", news);
  }
}

// An operator who drops an invalidated slot knows that it was lost, so its alert ends.
void SlotLosses::find_ends(const Status& status, News& news) {
  const auto tell = [&](const model::Harm& harm) {
    news.events.push_back({.kind = model::kFindingEnded, .details = {{"finding", harm.key()}}});
  };
  for (const std::string& name : invalidated_) {
    if (slot_named(name, status) != nullptr || !withheld().contains(name)) continue;
    unrecorded_.erase(name);
    tell({model::kSlotLost, name});
  }
  for (const model::Harm& harm : recorded_) {
    if (is_over(harm, slot_named(harm.subject, status)) && told_as_ended_.insert(harm.key()).second) tell(harm);
  }
}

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
