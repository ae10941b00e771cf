#include "checks/consumers.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "model/harms.hpp"
#include "model/shell_word.hpp"
#include "model/slots.hpp"

namespace matriarch::checks {
namespace {

using LiveSlot = model::PhysicalOrLogicalSlot;

// An idle slot counts too where the primary does not drop it: it may have a consumer that connects now and then.
bool is_in_use(const LiveSlot& slot, const model::DynamicSettings& dynamic) {
  return slot.active || slot.failover || !dynamic.use_slots || dynamic.pause || dynamic.keep_logical_slots;
}

bool is_permanent(const LiveSlot& slot, const model::DynamicSettings& dynamic) {
  const auto defines_it = [&](const NamedSlot& one) {
    return one.name == slot.name && one.database == slot.database && one.plugin == slot.plugin &&
           one.cluster_type != "standby";
  };
  return dynamic.use_slots && std::ranges::any_of(permanent_slots(dynamic), defines_it);
}

std::string options_that_keep(const LiveSlot& slot, const Facts& facts) {
  if (slot.failover) return "-p sync_replication_slots=on -p hot_standby_feedback=on";
  const std::string setting = fmt::format("{}.{}={{type: logical, database: {}, plugin: {}}}", key_of_slots(facts),
                                          slot.name, boost::json::serialize(boost::json::string(slot.database)),
                                          boost::json::serialize(boost::json::string(slot.plugin)));
  return "-s " + model::shell_word(setting);
}

// With use_slots the primary drops every slot that is not configured, so one command has to name them all.
std::string options_that_keep_all(const std::vector<LiveSlot>& slots, const Facts& facts) {
  std::string options = "-s postgresql.use_slots=true";
  for (const auto& slot : slots) options += " " + options_that_keep(slot, facts);
  return options;
}

bool would_lose(const MemberFacts& standby, const LiveSlot& slot, const model::DynamicSettings& dynamic) {
  if (!slot.failover) return !is_permanent(slot, dynamic);
  // PostgreSQL itself copies a failover slot, so only the standby's own list tells whether it has one.
  const auto& copies = standby.live.logical_slots;
  const auto is_its_copy = [&](const LiveSlot& copy) { return copy.name == slot.name && copy.is_lasting; };
  return standby.live.has_positions && copies && std::ranges::none_of(*copies, is_its_copy) &&
         !says_it_lacks(standby.stored, slot.name);
}

}  // namespace

bool says_it_lacks(const model::Member& standby, const std::string& slot) {
  return (", " + standby.notes.lacks_slots + ",").contains(" " + slot + ",");
}

std::vector<UnkeptSlot> find_unkept_slots(const Facts& facts) {
  const auto* leader = facts.leader();
  if (!leader || !leader->live.runs_as_primary() || !leader->live.logical_slots || !facts.cluster.config) return {};
  const auto accepted = accepted_configuration(facts);
  if (!accepted) return {};  // another check reports the invalid configuration
  const auto& dynamic = accepted->settings;
  auto slots = *leader->live.logical_slots;
  std::erase_if(slots, [&](const LiveSlot& slot) {
    return !slot.is_lasting || !is_in_use(slot, dynamic) || model::is_ignored(slot, dynamic) ||
           model::copies_a_table(slot);
  });

  std::vector<UnkeptSlot> unkept;
  for (const auto& slot : slots) {
    std::vector<std::string> without;
    for (const auto& member : facts.members) {
      if (&member != leader && !member.stored.tags.nofailover() && would_lose(member, slot, dynamic))
        without.push_back(member.name);
    }
    if (without.empty()) continue;
    const std::string options =
        dynamic.use_slots ? options_that_keep(slot, facts) : options_that_keep_all(slots, facts);
    unkept.push_back(
        {.name = slot.name,
         .says = fmt::format(
             "logical slot {} (database {}) would be lost if {} were promoted{}, and its consumer would miss changes",
             slot.name, slot.database, fmt::join(without, " or "),
             dynamic.use_slots && !slot.failover && !dynamic.keep_logical_slots ? " or the slot became idle" : ""),
         .remedy = model::NextStep::command(
             "{matriarch} edit-config {cluster} " + options,
             dynamic.use_slots ? "" : "list your physical slots too, because use_slots drops unlisted slots"),
         .restarts_standbys = !slot.failover});
  }
  return unkept;
}

std::vector<std::string> find_unmade_slots(const Facts& facts) {
  const auto* leader = facts.leader();
  const model::DynamicSettings dynamic = dynamic_of(facts);
  if (!leader || !leader->live.runs_as_primary() || !leader->live.logical_slots || !dynamic.use_slots || dynamic.pause)
    return {};
  std::vector<std::string> unmade;
  for (const NamedSlot& slot : permanent_slots(dynamic)) {
    const bool exists = std::ranges::count(*leader->live.logical_slots, slot.name, &LiveSlot::name) > 0;
    const bool is_withheld = model::has_harm(facts.cluster.harms.document, {model::kSlotLost, slot.name});
    if (slot.logical && slot.cluster_type != "standby" && !exists && !is_withheld) unmade.push_back(slot.name);
  }
  return unmade;
}

std::vector<Consumer> consumers_of(const Facts& facts) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  std::vector<Consumer> consumers;
  for (const MemberFacts& member : facts.members) {
    const Answered& live = member.live;
    if (!live.has_positions || !live.logical_slots) continue;
    for (const auto& slot : *live.logical_slots) {
      const bool is_copy = live.in_recovery && (slot.failover || dynamic.slots.contains(slot.name));
      if (is_copy || model::copies_a_table(slot) || !slot.confirmed_flush_lsn.known()) continue;
      const model::Lsn end = live.in_recovery ? live.replayed : live.location;
      consumers.push_back({member.name, slot, model::bytes_behind(slot.confirmed_flush_lsn, end), live.in_recovery});
    }
  }
  std::ranges::stable_partition(consumers, [](const Consumer& one) { return !one.is_on_standby; });
  return consumers;
}

}  // namespace matriarch::checks
