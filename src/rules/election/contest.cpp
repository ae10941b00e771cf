#include "rules/election/contest.hpp"

#include <algorithm>

#include "rules/election/failover_slots.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/modes/maintenance.hpp"
#include "succession/patience.hpp"

namespace matriarch::rules {
namespace {

using model::MemberName;
using succession::Purpose;

// Members of the last view with a leader, then the failsafe map, then the present view.
Names known_members(const Situation& s) {
  Names names;
  const auto add_reachable = [&](const auto& members) {
    for (const auto& [name, member] : members) {
      if (!member.api_url.empty()) names.insert(name);
    }
  };
  if (s.memory.evidence.last_locked_view) add_reachable(s.memory.evidence.last_locked_view->members);
  if (s.seen.dynamic().failsafe_mode && cluster(s).failsafe) {
    for (const auto& [name, url] : *cluster(s).failsafe) names.insert(name);
  }
  add_reachable(cluster(s).members);
  names.erase(me(s));
  return names;
}

// The members to poll in a requested election. The old leader does not compete, but has a vote. A member that has
// reported being a primary is polled until it reports otherwise (S13).
Names members_for_request(const Situation& s, const succession::Electorate& all) {
  Names names;
  for (const auto& [name, member] : cluster(s).members) {
    const bool is_of_use = name != all.former_leader || all.counts_votes();
    if (name != me(s) && is_of_use && !member.api_url.empty() && !all.is_outside_set(name)) names.insert(name);
  }
  for (const auto& [name, answer] : s.seen.peers) {
    if (answer.reachable && answer.in_recovery == false) names.insert(name);
  }
  return names;
}

Contest gather(const Situation& s) {
  const bool is_requested = request_is_in_force(s);
  Contest it{.me = succession::own_candidate(s.seen, s.memory),
             .all = {.cluster = cluster(s),
                     .settings = s.seen.dynamic(),
                     .purpose = !is_requested      ? Purpose::kAutomatic
                                : was_asked_for(s) ? Purpose::kForced
                                                   : Purpose::kRequested,
                     .former_leader = is_requested ? cluster(s).failover->leader : former_leader(s),
                     .waited = time_without_leader(s),
                     .waited_running = std::min(time_without_leader(s), s.seen.now - s.seen.postgres.state_since),
                     .ttl = ttl(s),
                     .now = s.seen.wall_now,
                     .is_takeover = takes_over(s)}};
  it.me.lacks_slots = !unfinished_slots(s).empty() || std::ranges::any_of(missing_slots(s), [&](const auto& slot) {
    return cluster(s).status.slots.contains(slot);
  });
  it.all.asked = is_requested ? members_for_request(s, it.all) : known_members(s);
  if (sync_active(s) && it.me.has != succession::Completeness::kComplete) it.all.asked.merge(known_members(s));
  std::erase_if(it.all.asked, [&](const MemberName& name) {
    const auto& key = s.seen.store.void_key;
    return key && (name == key->name || it.all.is_outside_set(name));
  });
  for (const MemberName& name : it.all.asked) {
    const model::PeerStatus* answer = answer_of(s, name, since_leaderless(s));
    if (answer && answer->reachable) it.all.answered.push_back(succession::candidate_of(name, *answer, cluster(s)));
  }
  const auto& witness = s.memory.evidence.witness;
  if (witness && witness->sync_revision == cluster(s).sync.revision &&
      !it.all.first([&](const auto& one) { return one.name == witness->name; }))
    it.all.answered.push_back(succession::candidate_of(witness->name, witness->answer, cluster(s)));
  return it;
}

}  // namespace

const Contest& contest(const Situation& s) {
  if (!s.contest) s.contest = std::make_shared<const Contest>(gather(s));
  return *s.contest;
}

model::Instant since_resumed(const Situation& s) {
  return latest(since_leaderless(s), s.memory.evidence.pause.ended_at);
}

// This also applies with synchronous replication, since such a primary still answers reads.
bool pause_may_go_on(const Situation& s) {
  const MemberName primary = primary_of_the_pause(s);
  if (primary.empty() || s.memory.evidence.pause.primary_has_stopped || cluster(s).sync.has_deposed(primary))
    return false;
  const auto* answer = answer_of(s, primary, since_resumed(s));
  return !answer || !answer->reachable || answer->in_recovery != true;
}

bool takes_over(const Situation& s) {
  if (s.seen.store.void_key) return !pause_may_go_on(s) || primary_of_the_pause(s) == s.seen.store.void_key->name;
  const model::SyncKey& record = cluster(s).sync;
  return record.is_sealed() && sync_active(s) && unlocked(s) && !paused(s) &&
         primary_of_the_pause(s) == record.leader && pause_may_go_on(s);
}

bool has_committed(const Situation& s) {
  const auto* electing = std::get_if<model::Electing>(&s.memory.role);
  return electing && electing->before_lease_end && electing->before_lease_end->committed_at &&
         cluster(s).sync.leader == me(s);
}

bool processes_are_gone(const Situation& s, const MemberName& primary) {
  const auto host = s.seen.hosts.find(primary);
  const model::Stream& stream = s.memory.standby.stream;
  return host != s.seen.hosts.end() && host->second.refuses &&
         s.seen.postgres.replication_state != model::ReplicationState::kStreaming &&
         (stream.is_up || s.seen.now < stream.since + ttl(s));
}

// A firewall refuses connections too. So after one false alarm, refused probes count like unanswered ones.
bool needs_no_patience(const Situation& s, const MemberName& primary) {
  return processes_are_gone(s, primary) &&
         succession::false_alarms(s.memory.suspicion, s.seen.dynamic(), s.seen.now) == 0;
}

model::Moment end_of_grace(const Situation& s) {
  if (!s.seen.store.void_key || !cluster(s).sync.is_sealed()) return std::nullopt;
  if (needs_no_patience(s, s.seen.store.void_key->name)) return std::nullopt;
  return s.memory.leaderless_since() + succession::grace(s.seen.dynamic());
}

Plan stand_back(const Situation& s, std::string says, std::string note) {
  Plan plan{.says = std::move(says), .wake_at = s.seen.now + kAskAgainAfter};
  const bool answers_are_old = s.seen.peers_complete && s.seen.now >= s.seen.peers_asked_at + kAskAgainAfter;
  if (unlocked(s) && answers_are_old) plan.needs.poll_peers = contest(s).all.asked;
  if (!note.empty()) plan.notes.push_back(std::move(note));
  return plan;
}

}  // namespace matriarch::rules
