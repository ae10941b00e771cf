#include "rules/modes/failsafe.hpp"

#include <algorithm>
#include <memory>

#include "rules/engine/facts.hpp"

namespace matriarch::rules {

using model::Instant;
using model::Memory;
using model::Milliseconds;

std::optional<model::Observation> view_with_failsafe_leader(const model::Observation& seen) {
  if (!seen.store.cluster || !seen.failsafe) return std::nullopt;
  const model::FailsafeRecord& record = *seen.failsafe;
  if (!record.active(seen.now, seen.dynamic().timing.ttl) || record.name.empty() || record.name == seen.me()) return std::nullopt;
  // The last view of a store that is away: the leader is right, and positions have moved on. A standby may learn only from
  // these that its store is silent.
  const auto is_ahead = [&](const auto& slot) {
    const auto stored = seen.cluster().status.slots.find(slot.first);
    return stored != seen.cluster().status.slots.end() && slot.second > stored->second;
  };
  const bool is_outdated = seen.cluster().is_led_by(record.name) && (!seen.store.reachable || std::ranges::any_of(record.slots, is_ahead));
  if (!seen.cluster().is_unlocked() && !is_outdated) return std::nullopt;
  auto led = std::make_shared<model::Cluster>(seen.cluster());
  if (!is_outdated) led->leader = model::LeaderKey{.name = record.name};
  if (is_outdated && seen.store.reachable) {
    for (const auto& slot : record.slots) {
      if (is_ahead(slot)) led->status.slots[slot.first] = slot.second;
    }
  } else if (!record.slots.empty()) {
    led->status.slots = record.slots;
  }
  model::Member& leader = led->members[record.name];
  leader.name = record.name;
  leader.conn_url = record.conn_url;
  leader.api_url = record.api_url;
  for (auto& [name, member] : led->members) {
    if (!member.tags.replicatefrom()) continue;
    const auto position = record.slots.find(model::slot_name_of(name));
    if (position != record.slots.end()) member.lsn = position->second;
  }
  model::Observation with_leader = seen;
  with_leader.store.cluster = std::move(led);
  return with_leader;
}

std::shared_ptr<const model::Cluster> view_with_exchanged_positions(const Situation& s) {
  const auto& round = s.seen.failsafe_round;
  if (s.seen.store.reachable || !round || !round->accepted || round->positions.empty()) return s.seen.store.cluster;
  auto moved = std::make_shared<model::Cluster>(cluster(s));
  for (const auto& [name, position] : round->positions) {
    if (const auto member = moved->members.find(name); member != moved->members.end()) member->second.lsn = std::max(member->second.lsn, position);
  }
  return moved;
}

bool may_be_bound_by_consent(const Situation& s) {
  if (s.seen.failsafe && s.seen.failsafe->active(s.seen.now, s.seen.dynamic().timing.ttl)) return true;
  return s.seen.dynamic().failsafe_mode && s.seen.now < s.seen.started_at + ttl(s);
}

// Nobody takes the lock while another counts on consent. So once a holder was seen, only the last one matters.
Names may_count_on_forgotten_consent(const Situation& s) {
  const auto& listed = cluster(s).failsafe;
  if (!s.seen.dynamic().failsafe_mode || !listed || s.seen.now >= s.seen.started_at + ttl(s)) return {};
  Names names;
  if (const auto& before = s.memory.evidence.last_locked_view; before && before->leader) {
    // Only a Matriarch puts its timeline on record before it promotes.
    const model::Member* holder = before->leader_member();
    const bool has_stopped = holder != nullptr && holder->runs_matriarch() &&
                             cluster(s).status.planned_ends.contains(cluster(s).newest_timeline());
    if (!has_stopped) names.insert(before->leader->name);
  } else {
    for (const auto& [name, url] : *listed) names.insert(name);
  }
  std::erase_if(names, [&](const model::MemberName& name) {
    const auto* answer = answer_of(s, name, since_leaderless(s));
    return name == me(s) || (answer != nullptr && (answer->reachable || answer->has_stepped_down));
  });
  return names;
}

bool relies_on_failsafe(const Situation& s) { return s.seen.dynamic().failsafe_mode && may_write(s) && holds_lease(s); }

std::optional<Instant> members_are_bound_until(const Situation& s) {
  const model::Moment until = s.memory.primary.failsafe_asked_at + ttl(s);
  if (s.seen.now >= until) return std::nullopt;
  return until;
}

Milliseconds failsafe_interval(const Situation& s) { return std::clamp(ttl(s) / 4, Milliseconds(100), loop_wait(s)); }

namespace {

// A lease that is renewed in time never comes to its half. A store may answer everything but that: one that takes seconds for a write, or
// has elected a leader just now.
Instant lease_runs_short(const Situation& s) { return s.seen.lease.valid_until - ttl(s) / 2; }
bool needs_consent(const Situation& s) {
  return relies_on_failsafe(s) && (store_is_unreachable(s) || unlocked(s) || s.seen.now >= lease_runs_short(s));
}

bool may_need_consent(const Situation& s) { return relies_on_failsafe(s) && !needs_consent(s); }
Plan look_in_time(const Situation& s) { return {.wake_at = lease_runs_short(s)}; }

bool round_is_due(const Situation& s) { return needs_consent(s) && s.seen.now >= s.memory.primary.failsafe_asked_at + failsafe_interval(s); }
Plan ask_everybody(const Situation& s) {
  return {.needs = {.fresh_positions = true, .failsafe_round = true},
          .wake_at = s.seen.now + failsafe_interval(s),
          .memory = remembering(s, [&](Memory& memory) { memory.primary.failsafe_asked_at = s.seen.now; })};
}

bool all_agreed(const Situation& s) {
  const auto& round = s.seen.failsafe_round;
  return relies_on_failsafe(s) && round && round->accepted && round->sent_at > s.memory.primary.failsafe_extended_from;
}
Plan extend_by_consent(const Situation& s) {
  const Instant sent_at = s.seen.failsafe_round->sent_at;
  return {.actions = {model::ExtendLease{sent_at}},
          .memory = remembering(s, [&](Memory& memory) { memory.primary.failsafe_extended_from = sent_at; })};
}

}  // namespace

std::vector<Rule> failsafe_duties() {
  return {
      {"failsafe-in-time", may_need_consent, look_in_time, "failsafe_mode is on: check again when half of the lease has passed without a renewal."},
      {"failsafe-round-due", round_is_due, ask_everybody, "The lease is running short: ask every member to accept that this primary keeps running."},
      {"failsafe-agreed", all_agreed, extend_by_consent, "Every member has accepted: extend the lease, counting from when the requests were sent (S14)."},
  };
}

}  // namespace matriarch::rules
