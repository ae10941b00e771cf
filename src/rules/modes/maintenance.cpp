#include "rules/modes/maintenance.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/member_view.hpp"
#include "model/timestamp.hpp"
#include "rules/engine/facts.hpp"

namespace matriarch::rules {
namespace {

using model::MaintenanceNote;
using model::MemberName;
using model::WallTime;

// The leader does it; the others only when nobody did.
WallTime judged_at(const Situation& s) {
  const model::Milliseconds grace = has_lock(s) ? model::Milliseconds(0) : 2 * loop_wait(s);
  return s.seen.wall_now - std::chrono::duration_cast<WallTime::duration>(grace);
}

// Patroni's tool ended the pause: its note must not end the next one.
bool pause_note_is_left_over(const Situation& s) { return !s.seen.dynamic().pause && s.seen.dynamic().pause_note != MaintenanceNote{}; }

// `drain` notes when this host booted. A clock that is set moves that a little, a reboot by the whole uptime.
bool drained_host_has_booted(const Situation& s) {
  constexpr std::chrono::seconds kClockMayBeSet{30};
  if (!is_in_maintenance(s)) return false;
  const auto& note = model::object_at(
      model::object_at(model::object_at(s.seen.dynamic().document, "matriarch"), "maintenance"), me(s).text);
  const auto noted = model::parse_timestamp(model::text_at(note, "booted_at"));
  return noted && s.seen.wall_now - s.seen.now.time_since_epoch() > *noted + kClockMayBeSet;
}

bool something_is_over(const Situation& s) {
  const auto& settings = s.seen.dynamic();
  const WallTime now = judged_at(s);
  return (settings.pause && settings.pause_note.is_over(now)) || pause_note_is_left_over(s) || drained_host_has_booted(s) ||
         std::any_of(settings.maintenance.begin(), settings.maintenance.end(), [&](const auto& member) { return member.second.is_over(now); });
}

bool can_be_written(const Situation& s) {
  const auto& config = cluster(s).config;
  return s.seen.store.reachable && config && config->valid && config->document == s.seen.dynamic().document && !under_way(s, model::WriteKind::kConfig);
}

bool maintenance_is_over(const Situation& s) { return something_is_over(s) && can_be_written(s); }

void put_back(boost::json::object& in, std::string_view key, boost::json::object section) {
  if (section.empty()) in.erase(key);
  else in[key] = std::move(section);
}

Plan end_maintenance(const Situation& s) {
  const auto& settings = s.seen.dynamic();
  const WallTime now = judged_at(s);
  boost::json::object document = settings.document;
  // Copies: erasing from an object moves what else is in it.
  boost::json::object ours = model::object_at(document, "matriarch");
  boost::json::object members = model::object_at(ours, "maintenance");
  Plan plan;
  if (pause_note_is_left_over(s)) ours.erase("pause");
  if (settings.pause && settings.pause_note.is_over(now)) {
    document.erase("pause");
    ours.erase("pause");
    plan.notes.push_back("automatic failover is on again after the pause" + to_text(settings.pause_note));
  }
  for (const auto& [name, note] : settings.maintenance) {
    if (!note.is_over(now) && !(name == me(s) && drained_host_has_booted(s))) continue;
    members.erase(name.text);
    plan.notes.push_back(fmt::format("ended the maintenance of {}{}", name, to_text(note)));
  }
  put_back(ours, "maintenance", std::move(members));
  put_back(document, "matriarch", std::move(ours));
  plan.actions.emplace_back(model::WriteConfig{.document = std::move(document), .expected = cluster(s).config->revision});
  return plan;
}

// ---- the primary of a pause ----------------------------------------------------------------------------------------

// What the member wrote itself, as opposed to what stands in for a leader that is known from its failsafe rounds alone.
const model::Member* own_key_of(const model::Cluster& view, const MemberName& name) {
  const model::Member* member = view.find(name);
  return member && !member->revision.absent() ? member : nullptr;
}

// Whoever says itself that the pause is over fences itself again. A key from before the pause does not say so.
bool may_believe_in_pause(const Situation& s, const MemberName& name) {
  if (name.empty() || name == me(s)) return false;
  const model::Member* key = own_key_of(cluster(s), name);
  if (!key || key->paused) return true;
  const auto& last = s.memory.evidence.last_locked_view;
  const model::Member* in_pause = last && model::modes_of(*last).paused ? last->find(name) : nullptr;
  return in_pause && in_pause->revision == key->revision;
}
MemberName lost_in_pause(const Situation& s) {
  const auto& last = s.memory.evidence.last_locked_view;
  if (!last || !last->leader) return {};
  const MemberName& leader = last->leader->name;
  const model::Member* key = own_key_of(*last, leader);
  // It may have heard of the pause and been cut off before it could say so.
  const bool may_have_heard = (key && key->paused) || model::modes_of(*last).paused;
  if (!may_have_heard || !may_believe_in_pause(s, leader)) return {};
  // A key that was written by hand may name a standby: the primary on record is still the one.
  const bool was_asked_for = last->failover && last->failover->candidate == leader;  // it may be a primary without having said so
  return (key && key->role == "primary") || was_asked_for || s.seen.dynamic().paused_primary.empty() ? leader : MemberName();
}

Plan write_paused_primary(const Situation& s, const boost::json::value& name) {
  boost::json::object document = s.seen.dynamic().document;
  boost::json::object ours = model::object_at(document, "matriarch");
  if (name.is_null())
    ours.erase("paused_primary");
  else
    ours["paused_primary"] = name;
  put_back(document, "matriarch", std::move(ours));
  return {.actions = {model::WriteConfig{.document = std::move(document), .expected = cluster(s).config->revision}}};
}
bool primary_is_lost_in_pause(const Situation& s) {
  const bool holds_no_lock = unlocked(s) || cluster(s).leader->revision.absent();  // or leads by consent alone
  return holds_no_lock && !lost_in_pause(s).empty() && s.seen.dynamic().paused_primary != lost_in_pause(s) && can_be_written(s);
}
Plan remember_paused_primary(const Situation& s) { return write_paused_primary(s, boost::json::value(lost_in_pause(s).text)); }
// Patroni does not know the entry, and would leave it for ever.
bool patroni_leads_without_pause(const Situation& s) {
  if (paused(s) || unlocked(s) || cluster(s).leader->revision.absent()) return false;
  const model::Member* key = own_key_of(cluster(s), cluster(s).leader->name);
  return key && !key->runs_matriarch() && key->role == "primary" && !may_believe_in_pause(s, key->name);
}
bool somebody_leads_again(const Situation& s) {
  const bool leads = has_lock(s) ? holds_lease(s) && (s.seen.postgres.is_primary || in_standby_cluster(s)) : patroni_leads_without_pause(s);
  return leads && !s.seen.dynamic().paused_primary.empty() && can_be_written(s);
}
Plan forget_paused_primary(const Situation& s) { return write_paused_primary(s, nullptr); }

// ---- who stopped the server ----------------------------------------------------------------------------------------

// What fails for good is not tried again in a pause: the operator may be mending it.
bool owes_a_start(const Situation& s) {
  using model::TaskKind;
  const auto& task = s.seen.finished;
  if (s.seen.postgres.is_running && !s.seen.task) return false;
  if (!task) return s.memory.starts.is_owed;
  const TaskKind kind = task->request.kind;
  const bool succeeded = task->result == model::TaskResult::kSucceeded;
  if (kind == TaskKind::kDemote) return task->request.demote == model::DemoteMode::kGraceful;
  if (kind == TaskKind::kRewind) return succeeded || (paused(s) && !task->rewind_impossible);
  return succeeded && s.memory.starts.is_owed;
}
bool owed_start_changed(const Situation& s) { return owes_a_start(s) != s.memory.starts.is_owed; }
Plan note_owed_start(const Situation& s) {
  return {.memory = remembering(s, [&](model::Memory& memory) { memory.starts.is_owed = owes_a_start(s); })};
}

}  // namespace

MemberName primary_of_the_pause(const Situation& s) {
  if (const MemberName lost = lost_in_pause(s); !lost.empty()) return lost;
  return may_believe_in_pause(s, s.seen.dynamic().paused_primary) ? s.seen.dynamic().paused_primary : MemberName();
}

// A leader can outlast its own key, by the members' consent or by a moment; and a short pause can end before it has said that it heard of it. If
// it keeps its lock for long after that, it is in touch with the store.
bool would_forget_a_pause(const Situation& s) {
  const auto& last = s.memory.evidence.last_locked_view;
  const MemberName& leader = cluster(s).leader->name;
  if (!last || !last->is_led_by(leader) || primary_of_the_pause(s) != leader) return false;
  const model::Member* key = own_key_of(cluster(s), leader);
  if (!key) return !paused(s) || (model::modes_of(*last).paused && own_key_of(*last, leader));
  const bool ended_lately = !paused(s) && (s.memory.evidence.pause.is_on || s.seen.now < s.memory.evidence.pause.ended_at + 2 * ttl(s));
  return !key->paused && ended_lately;
}

bool is_in_maintenance(const Situation& s) { return s.seen.dynamic().maintenance.contains(me(s)); }

bool stays_down_in_pause(const Situation& s) { return paused(s) && !s.memory.starts.is_owed; }
bool stays_down_in_maintenance(const Situation& s) { return is_in_maintenance(s) && !holds_lease(s) && !has_lock(s); }
bool stays_down_for_manual_work(const Situation& s) {
  const auto& work = s.seen.postgres.manual_work;
  return work && !(work->may_follow && another_holds_the_lock(s));
}
bool stays_down(const Situation& s) { return stays_down_in_pause(s) || stays_down_in_maintenance(s) || stays_down_for_manual_work(s); }

std::vector<Rule> maintenance_duties() {
  return {{"maintenance-over", maintenance_is_over, end_maintenance, "A pause or maintenance has reached its announced end, or this host has rebooted since `drain`: end it in the configuration."},
          {"start-owed", owed_start_changed, note_owed_start, "Remember whether the agent itself stopped the server, for a switchover or a rewind. Only such a server is started while the cluster is paused."},
          {"primary-lost-in-pause", primary_is_lost_in_pause, remember_paused_primary, "The leader disappeared during a pause: record its name in the configuration, for agents that are restarted (S13)."},
          {"paused-primary-replaced", somebody_leads_again, forget_paused_primary, "There is a serving primary again: forget the one that disappeared during a pause."}};
}

}  // namespace matriarch::rules
