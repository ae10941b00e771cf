#include "rules/takeover/suspicion.hpp"

#include "rules/election/contest.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/modes/failsafe.hpp"
#include "rules/modes/maintenance.hpp"
#include "rules/sync/record.hpp"
#include "succession/patience.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::WriteKind;

const std::optional<model::LeaderKey>& key(const Situation& s) {
  return s.seen.store.void_key ? s.seen.store.void_key : cluster(s).leader;
}
bool is_voter(const Situation& s) {
  return s.seen.dynamic().takeover && sync_active(s) && cluster(s).sync.is_voter(me(s));
}
bool has_fence_command(const Situation& s) {
  return !s.seen.settings->fence_command.empty() && !sync_requested(s) && !in_standby_cluster(s) &&
         !my_tags(s).nofailover();
}

// ---- probes ----

bool watches_leader(const Situation& s) {
  return (is_voter(s) || has_fence_command(s)) && key(s) && !has_lock(s);
}
Plan probe_leader(const Situation& s) {
  return {.needs = {.probing = {{key(s)->name}, succession::probe_interval(s.seen.dynamic())}}};
}

bool streams(const Situation& s) {
  return s.seen.postgres.replication_state == model::ReplicationState::kStreaming;
}
// A host that refuses connections is up, and perhaps only its agent is restarting (docs/reference/invariants.md L7).
int missed_probes(const Situation& s) {
  const auto host = watches_leader(s) ? s.seen.hosts.find(key(s)->name) : s.seen.hosts.end();
  if (host == s.seen.hosts.end() || !host->second.was_reached) return 0;
  return host->second.refuses && !processes_are_gone(s, key(s)->name) ? 0 : host->second.missed;
}

bool suspicion_changed(const Situation& s) {
  return (missed_probes(s) > 0) != s.memory.suspicion.since.has_value();
}
Plan note_suspicion(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            memory.suspicion.since = missed_probes(s) > 0 ? model::Moment(s.seen.now) : std::nullopt;
            memory.suspicion.store_was_told = false;
            memory.suspicion.missed_at_seal = 0;
          })};
}

bool may_fence(const Situation& s) {
  return is_standby(s) && !paused(s) && !s.seen.shutting_down && s.seen.store.reachable &&
         !may_be_bound_by_consent(s) && changes_too_many(s) == 0;
}

// ---- the seal ----

int false_alarms(const Situation& s) {
  return succession::false_alarms(s.memory.suspicion, s.seen.dynamic(), s.seen.now);
}

// How many probes may be missed. fence_command switches a host off, with no time for a veto afterwards, so it waits for
// the whole of takeover_after.
int probes_borne(const Situation& s) {
  const model::DynamicSettings& settings = s.seen.dynamic();
  if (has_fence_command(s)) return static_cast<int>(settings.takeover_after / succession::probe_interval(settings));
  const int borne = needs_no_patience(s, key(s)->name) ? 1 : succession::probes_borne(settings, false_alarms(s));
  return std::max(borne, 2 * s.memory.suspicion.missed_at_seal);
}
bool patience_is_over(const Situation& s) {
  return missed_probes(s) > 0 && missed_probes(s) >= probes_borne(s);
}

// The store is told early enough for its own election to be over when the fence has to be written.
bool store_must_be_told(const Situation& s) {
  constexpr int kProbesForAnElection = 3;
  return missed_probes(s) > 0 && missed_probes(s) + kProbesForAnElection >= probes_borne(s) &&
         !s.memory.suspicion.store_was_told && may_fence(s);
}
Plan tell_store(const Situation& s) {
  return {.actions = {model::SuspectHost{key(s)->name}},
          .memory = remembering(s, [](Memory& memory) { memory.suspicion.store_was_told = true; })};
}

bool may_seal(const Situation& s) {
  return is_voter(s) && !cluster(s).sync.is_sealed() && !under_way(s, WriteKind::kSync) && !may_be_older_copy(s) &&
         may_fence(s) && succession::why_no_offer(cluster(s), s.seen.dynamic()).empty();
}
bool leader_is_silent(const Situation& s) {
  return patience_is_over(s) && succession::is_offered(cluster(s)) && may_seal(s);
}
// The primary of a pause has no key, and no lease stops it. Its stream must have ended too, because a primary that has
// only lost its agent keeps serving its clients.
bool primary_of_pause_is_silent(const Situation& s) {
  const model::SyncKey& record = cluster(s).sync;
  if (record.offer == 0 || record.revision.absent() || !unlocked(s) || primary_of_the_pause(s) != record.leader)
    return false;
  const auto* answer = answer_of(s, record.leader, since_resumed(s));
  return answer && !answer->reachable && !streams(s) && pause_may_go_on(s) && may_seal(s);
}
Plan seal(const Situation& s) {
  const model::MemberName& leader = cluster(s).sync.leader;
  return {
      .actions = {record_with_fence(s, leader, true)},
      .memory = remembering(s,
                            [&](Memory& memory) {
                              memory.suspicion.sealed_on = cluster(s).sync.revision;
                              memory.suspicion.sealed_for = memory.suspicion.since;
                            }),
      .warnings = {fmt::format("{} is unreachable: starting a fast failover, unless that member vetoes it", leader)}};
}

bool leader_answers_again(const Situation& s) {
  return s.memory.suspicion.sealed_on && cluster(s).sync.is_sealed() && cluster(s).sync.is_voter(me(s)) && key(s) &&
         missed_probes(s) == 0 && !under_way(s, WriteKind::kSync);
}
Plan withdraw_seal(const Situation& s) {
  return {.actions = {record_with_fence(s, cluster(s).sync.leader, false)}};
}

bool seal_is_gone(const Situation& s) {
  const auto& sealed_on = s.memory.suspicion.sealed_on;
  return sealed_on && *sealed_on != cluster(s).sync.revision && !cluster(s).sync.is_sealed();
}
Plan note_outcome(const Situation& s) {
  Plan plan{.memory = s.memory};
  model::Suspicion& suspicion = plan.memory->suspicion;
  suspicion.sealed_on.reset();
  if (!succession::is_offered(cluster(s))) return plan;  // a successor's first record has no offer
  suspicion.missed_at_seal = missed_probes(s);
  if (std::exchange(suspicion.false_alarm_for, suspicion.sealed_for) == suspicion.sealed_for) return plan;
  const bool outlasts_lease = succession::patience(s.seen.dynamic(), false_alarms(s)) >= ttl(s);
  suspicion.false_alarms = false_alarms(s) + (outlasts_lease ? 0 : 1);
  suspicion.false_alarm_at = s.seen.now;
  const auto patience = succession::patience(s.seen.dynamic(), suspicion.false_alarms);
  plan.actions = {
      model::RecordEvent{"takeover_called_off", {{"primary", leader_name(s)}, {"patience_ms", patience.count()}}}};
  plan.notes = {
      fmt::format("{} is alive: fast failover cancelled; the next one starts only after {} ms without a reply",
                  leader_name(s), patience.count())};
  return plan;
}

// ---- the operator's command ----

bool command_is_due(const Situation& s) {
  return has_fence_command(s) && !unlocked(s) && !key(s)->revision.absent() && patience_is_over(s) && may_fence(s) &&
         !has<Reason::kLagging>(s) && s.seen.now >= s.memory.suspicion.command_run_at + ttl(s);
}
// A standby that is isolated itself gets no answers either, and its probes succeed only some time after it is
// reconnected. So the primary is polled once more, after the store has answered.
Plan run_command(const Situation& s) {
  if (!s.seen.store.read_at || s.seen.store.read_at < s.memory.suspicion.since)
    return {.needs = {.linearizable_view = true}};
  const auto* answer = answer_of(s, key(s)->name, *s.seen.store.read_at);
  if (!answer) return {.needs = {.poll_peers = {key(s)->name}}};
  if (answer->reachable) return {};
  return {.needs = {.fence_command = key(s)},
          .memory = remembering(s, [&](Memory& memory) { memory.suspicion.command_run_at = s.seen.now; }),
          .warnings = {fmt::format("{} is unreachable: running fence_command", leader_name(s))}};
}

}  // namespace

std::vector<Rule> suspicion_duties() {
  return {
      {"probe-leader", watches_leader, probe_leader, "This standby could fence the primary: probe the primary's host."},
      {"suspicion-changed", suspicion_changed, note_suspicion,
       "The primary's host has stopped answering probes, or answers again."},
      {"seal-gone", seal_is_gone, note_outcome,
       "The fence that this node set is gone. If the primary is still the leader, it was a false alarm: wait twice as "
       "long next time."},
      {"suspect-host", store_must_be_told, tell_store,
       "A server of the store may have failed with the primary's host: do not wait for that server."},
      {"seal", leader_is_silent, seal,
       "The primary allows a fast failover, and its host is unreachable: fence it in /sync (S32)."},
      {"seal-after-pause", primary_of_pause_is_silent, seal,
       "A pause has ended, and the member that was its primary neither answers nor streams: fence it in /sync (S32)."},
      {"withdraw-seal", leader_answers_again, withdraw_seal, "The primary's host answers again: lift the fence."},
      {"run-fence-command", command_is_due, run_command,
       "Replication is asynchronous, and the primary's host is unreachable while the store is reachable: run "
       "fence_command."},
  };
}

}  // namespace matriarch::rules
