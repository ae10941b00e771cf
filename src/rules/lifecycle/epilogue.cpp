// What every look ends with: telling the others.
#include <algorithm>
#include <array>

#include "model/slots.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/archive.hpp"
#include "rules/following/replay.hpp"
#include "rules/following/rewind.hpp"
#include "rules/lifecycle/member_document.hpp"
#include "rules/lifecycle/wishes.hpp"
#include "rules/modes/failsafe.hpp"
#include "rules/sync/standbys.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::Lsn;
using model::MemberName;
using model::Memory;
using model::StatusKey;
using model::TaskKind;
using model::WriteKind;

bool store_answers(const Situation& s) { return s.seen.store.reachable; }
bool server_is_ours(const Situation& s) {
  return s.seen.postgres.is_running && !s.seen.postgres.is_starting() && (!s.seen.task || runs_task(s, TaskKind::kPromote));
}

// ---- an adopted server ---------------------------------------------------------------------------------------------

bool adopted(const Situation& s) { return !s.memory.starts.role_event_seen && server_is_ours(s) && !s.memory.bootstrap; }
Plan welcome(const Situation& s) {
  return {.actions = {model::RunCallback{"on_start"}}, .memory = remembering(s, [&](Memory& memory) {
            memory.starts.role_event_seen = true;
            if (is_standby(s)) want_comparison(s, memory);
          })};
}

// ---- the member key ------------------------------------------------------------------------------------------------

// A write that is refused at once, as with a session that has just expired, is not repeated at once.
constexpr model::Milliseconds kPublishAgainAfter{50};
bool published_just_now(const Situation& s) { return s.seen.now < s.memory.rhythm.member_written_at + kPublishAgainAfter; }

bool member_key_differs(const Situation& s) {
  if (!store_answers(s) || under_way(s, WriteKind::kMember) || !s.seen.lease.session.valid()) return false;
  const model::Member* published = cluster(s).find(me(s));
  if (!published || (published->session != 0 && published->session != s.seen.lease.session.value)) return true;
  std::array<unsigned char, 2048> room;  // it is built at every look, and mostly thrown away
  boost::json::monotonic_resource scratch(room.data(), room.size());
  const auto document = member_document(s, &scratch);
  if (s.seen.now >= s.memory.rhythm.member_written_at + loop_wait(s)) return document != published->data;
  return !same_apart_from_positions(document, published->data);
}
bool member_key_is_outdated(const Situation& s) { return !published_just_now(s) && member_key_differs(s); }
bool member_key_must_wait(const Situation& s) { return published_just_now(s) && member_key_differs(s); }
Plan publish_soon(const Situation& s) { return {.wake_at = s.memory.rhythm.member_written_at + kPublishAgainAfter}; }
Plan publish_member(const Situation& s) {
  return {.actions = {model::PublishMember{member_document(s)}},
          .memory = remembering(s, [&](Memory& memory) { memory.rhythm.member_written_at = s.seen.now; })};
}

// ---- /status -------------------------------------------------------------------------------------------------------

bool leads(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool serves = node.is_primary || node.role == model::PostgresRole::kStandbyLeader;
  return store_answers(s) && holds_lease(s) && has_lock(s) && node.is_running && serves && !node.query_failed && node.lsn.known();
}

bool is_physical_permanent_slot(const Situation& s, const std::string& slot) {
  const auto* written = s.seen.dynamic().slots.if_contains(slot);
  const auto definition = written ? model::read_permanent_slot(*written) : std::nullopt;
  return definition && !definition->logical;
}

// The slots of members that were seen within member_slots_ttl, with the time each was last seen.
std::map<std::string, Instant> retained_slots(const Situation& s) {
  std::map<std::string, Instant> retained = s.memory.primary.retained_slots;
  const auto lifetime = s.seen.dynamic().member_slots_ttl;
  if (lifetime.count() <= 0) return {};
  for (const std::string& slot : cluster(s).status.retain_slots) retained.emplace(slot, s.seen.now);
  for (const auto& [name, entry] : cluster(s).roster.entries) {
    if (entry.is_removed()) retained.erase(model::slot_name_of(name));
  }
  for (const auto& [name, member] : cluster(s).members) {
    const std::string slot = model::slot_name_of(name);
    if (!member.tags.nostream()) retained.insert_or_assign(slot, s.seen.now);
  }
  std::erase_if(retained, [&](const auto& entry) { return entry.second + lifetime < s.seen.now || is_physical_permanent_slot(s, entry.first); });
  return retained;
}

// A voter that comes back with less than it had was set back to an older copy, and is told by this (has_gone_back): its slot follows it back,
// but what was published in this term stays for as long as it may be promoted.
void keep_published(const Situation& s, const MemberName& voter, StatusKey& status) {
  const auto published = model::published_position(cluster(s), voter);
  if (!published || !published_in_this_term(s)) return;
  Lsn& position = status.slots[model::slot_name_of(voter)];
  position = std::max(position, *published);
}

// Also where the slots of members are not published (member_slots_ttl: 0), or not used.
void publish_position_of(const Situation& s, const MemberName& voter, StatusKey& status) {
  const auto& slots = s.seen.postgres.slots;
  const std::string name = model::slot_name_of(voter);
  const auto slot = std::find_if(slots.begin(), slots.end(), [&](const auto& one) { return one.name == name; });
  const Lsn position = slot != slots.end() && s.seen.dynamic().use_slots ? slot->restart_lsn : flushed_by(s, voter);
  if (position.known()) status.slots[name] = position;
  keep_published(s, voter, status);
}

// Not by its slot, which holds a bounded amount. Until this leader has looked, the word of the one before stands.
void publish_archive_position(const Situation& s, StatusKey& status) {
  const auto& archive = s.seen.postgres.archive;
  const auto& published = cluster(s).status.slots;
  status.slots.erase(model::kArchiveSlot);
  if (archive.is_off || in_standby_cluster(s)) return;
  if (archive.complete_to.known()) status.slots[model::kArchiveSlot] = archive.complete_to;
  else if (const auto before = published.find(model::kArchiveSlot); before != published.end()) status.slots.insert(*before);
}

// A position makes the standbys restart for a copy, which would be of no use.
bool is_unfit_to_copy(const Situation& s, const model::PhysicalOrLogicalSlot& slot) {
  const auto* written = s.seen.dynamic().slots.if_contains(slot.name);
  const auto wanted = written && slot.logical ? model::read_permanent_slot(*written) : std::nullopt;
  return wanted && (!slot.is_lasting || wanted->database != slot.database || wanted->plugin != slot.plugin);
}

StatusKey status_now(const Situation& s) {
  const auto& node = s.seen.postgres;
  StatusKey status{
      .optime = node.lsn, .current_site = s.seen.settings->site, .planned_ends = cluster(s).status.planned_ends};
  if (node.is_primary && !s.seen.task && !s.seen.shutting_down) status.planned_ends.erase(node.timeline);  // it was started again by hand
  const bool all_slots = s.seen.dynamic().member_slots_ttl.count() > 0;
  for (const auto& slot : node.slots) {
    if (is_unfit_to_copy(s, slot)) continue;
    if (all_slots || s.seen.dynamic().slots.contains(slot.name)) status.slots[slot.name] = slot.logical ? slot.confirmed_flush_lsn : slot.restart_lsn;
  }
  publish_archive_position(s, status);
  status.slots[model::slot_name_of(me(s))] = node.lsn;
  for (const MemberName& voter : cluster(s).sync.voters) publish_position_of(s, voter, status);
  for (const auto& [slot, seen_at] : retained_slots(s)) {
    if (status.slots.contains(slot)) status.retain_slots.push_back(slot);
  }
  return status;
}

// The same apart from positions.
bool same_slots(const StatusKey& a, const StatusKey& b) {
  const auto same_name = [](const auto& x, const auto& y) { return x.first == y.first; };
  return a.current_site == b.current_site && a.retain_slots == b.retain_slots && std::equal(a.slots.begin(), a.slots.end(), b.slots.begin(), b.slots.end(), same_name);
}

// It may come back as an older copy of itself: how far it was is published before it is forgotten.
bool voter_has_left(const Situation& s, const StatusKey& now) {
  const auto& voters = cluster(s).sync.voters;
  return std::any_of(voters.begin(), voters.end(), [&](const MemberName& voter) {
    const auto slot = now.slots.find(model::slot_name_of(voter));
    return slot != now.slots.end() && !streams_from_here(s, voter) && slot->second > model::published_position(cluster(s), voter).value_or(Lsn{});
  });
}

bool status_is_outdated(const Situation& s) {
  if (!leads(s) || under_way(s, WriteKind::kStatus)) return false;
  const StatusKey now = status_now(s);
  if (now == cluster(s).status) return false;
  return !same_slots(now, cluster(s).status) || voter_has_left(s, now) || s.seen.now >= s.memory.rhythm.status_written_at + loop_wait(s);
}
Plan write_status(const Situation& s) {
  return {.actions = {model::WriteStatus{status_now(s)}}, .memory = remembering(s, [&](Memory& memory) {
            note_status(s, s.seen.postgres.lsn, memory);
            memory.primary.retained_slots = retained_slots(s);
          })};
}

// ---- slots ---------------------------------------------------------------------------------------------------------

std::string slots_depend_on(const Situation& s) {
  std::string text = leader_name(s) + (s.seen.postgres.is_primary ? ":primary" : ":");
  for (const auto& [name, member] : cluster(s).members) {
    text += ',' + name.text + '>';
    if (const auto from = member.tags.replicatefrom()) text += from->text;
    if (member.tags.nostream()) text += '!';
    if (member.notes.streams_as_member) text += '+';
  }
  text += ' ' + std::to_string(cluster(s).harms.revision.value);  // a lost slot may have been cleared
  // Without the store, positions come with each failsafe round.
  if (s.seen.failsafe) text += ' ' + std::to_string(s.seen.failsafe->last_update.time_since_epoch().count());
  return text;
}
bool slots_are_due(const Situation& s) {
  if (!server_is_ours(s) || s.seen.postgres.query_failed || s.memory.bootstrap) return false;
  return s.seen.now >= s.memory.rhythm.slots_synced_at + loop_wait(s) || s.memory.rhythm.slots_synced_for != slots_depend_on(s);
}
Plan sync_slots(const Situation& s) {
  return {.actions = {model::SyncSlots{view_with_exchanged_positions(s)}}, .memory = remembering(s, [&](Memory& memory) {
            memory.rhythm.slots_synced_at = s.seen.now;
            memory.rhythm.slots_synced_for = slots_depend_on(s);
          })};
}

// ---- protection ----------------------------------------------------------------------------------------------------

bool is_unprotected(const Situation& s) {
  return leads(s) && sync_requested(s) && s.seen.postgres.is_primary && cluster(s).sync.voters.empty();
}
bool became_unprotected(const Situation& s) { return is_unprotected(s) && !s.memory.primary.is_unprotected; }
Plan note_unprotected(const Situation& s) {
  return {.actions = {model::RecordEvent{"unprotected", {{"reason", "no synchronous standby: new commits exist only on this node"}}}},
          .memory = remembering(s, [&](Memory& memory) { memory.primary.is_unprotected = true; })};
}
bool became_protected(const Situation& s) { return !is_unprotected(s) && s.memory.primary.is_unprotected; }
// The lack also ends when this node stops being the primary, or the mode is turned off. That is no good news.
Plan note_protected(const Situation& s) {
  Plan plan{.memory = remembering(s, [](Memory& memory) { memory.primary.is_unprotected = false; })};
  if (leads(s) && !cluster(s).sync.voters.empty()) plan.actions.emplace_back(model::RecordEvent{"protected", {}});
  return plan;
}

}  // namespace

Table epilogue_table() {
  std::vector<Rule> duties = wish_duties();
  for (const Rule& rule : reconnecting_duties()) duties.push_back(rule);
  for (const Rule& rule : replay_duties()) duties.push_back(rule);
  for (const Rule& rule : std::vector<Rule>{
           {"adopted", adopted, welcome, "PostgreSQL was already running when the agent started: adopt it as it is."},
           {"sync-slots", slots_are_due, sync_slots, "Reconcile the replication slots with the members, once per loop_wait and whenever the members change."},
           {"publish-member", member_key_is_outdated, publish_member, "This node's member key is out of date: write it. If only WAL positions have changed, write it once per loop_wait."},
           {"publish-member-soon", member_key_must_wait, publish_soon, "This node's member key was just written, and is out of date again: write it in a moment."},
           {"write-status", status_is_outdated, write_status, "The leader publishes its WAL position and slots. If only positions have changed, it does so once per loop_wait."},
           {"unprotected", became_unprotected, note_unprotected, "Synchronous mode is on, but there is no synchronous standby: record an event."},
           {"protected-again", became_protected, note_protected, "There is a synchronous standby again."},
       }) {
    duties.push_back(rule);
  }
  return {.name = "epilogue", .about = "Every decision ends by telling the other members what has changed.", .duties = std::move(duties)};
}

}  // namespace matriarch::rules
