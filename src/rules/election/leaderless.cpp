// Nobody holds the leader lock: who may take it.
//
// A primary that still runs is judged first; then the standbys race. Every reason not to take the lock is a row, so that
// an operator can ask which one it was.
#include <algorithm>
#include <fmt/format.h>

#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/modes/failsafe.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::Milliseconds;

constexpr const char* kDemotedAsNotHealthiest = "demoting self because i am not the healthiest node";
constexpr const char* kAcquired = "acquired session lock as a leader";

// ---- an acquisition that is under way ------------------------------------------------------------------------------

bool acquiring(const Situation& s) { return s.seen.lease.acquiring; }
Plan await_acquisition(const Situation&) { return {.says = "trying to acquire the leader lock", .keep_lease = true}; }

Plan read_the_store_again(const Situation&) {
  return {.says = "acquired the leader lock; reading the store again", .keep_lease = true, .needs = {.linearizable_view = true}};
}

Plan await_newer_view(const Situation& s) {
  return {.says = "following new leader after trying and failing to obtain lock", .keep_lease = s.seen.is_leader(),
          .needs = {.linearizable_view = true}, .wake_at = s.memory.candidacy.asked_at + kAskAgainAfter};
}

// ---- pause ---------------------------------------------------------------------------------------------------------

bool primary_in_pause(const Situation& s) {
  return paused(s) && may_write(s) && (!cluster(s).initialize || *cluster(s).initialize == s.seen.postgres.system_id->text);
}

// Somebody started an old primary by hand, or promoted another while this one was cut off: what was confirmed since may be missing on it. Not so
// the one that led last: if /sync names another then, and nobody began a newer timeline, the store was brought back from a backup.
bool replaced_primary_in_pause(const Situation& s) {
  const auto& last = s.memory.evidence.last_locked_view;
  const bool led_last = last && last->leader && last->leader->name == me(s) && s.seen.postgres.timeline >= cluster(s).timeline() && !is_deposed(s);
  const bool was_renamed = !s.seen.former_name.empty() && cluster(s).sync.leader == s.seen.former_name;
  const bool is_asked_for = cluster(s).failover && cluster(s).failover->candidate == me(s);
  const bool is_behind = cluster(s).initialize && s.seen.postgres.timeline.known() && s.seen.postgres.timeline < cluster(s).timeline();
  const bool was_replaced = sync_active(s) ? cluster(s).sync.leader != me(s) && !was_renamed && !led_last : is_behind;
  return primary_in_pause(s) && was_replaced && !is_asked_for;
}
Plan leave_lock_free(const Situation& s) {
  const std::string since = sync_active(s) ? fmt::format("/sync names {} as the leader", cluster(s).sync.leader)
                                           : fmt::format("another primary has started timeline {}", cluster(s).timeline());
  return {.says = fmt::format("continue to run as primary without lock: {}, and commits acknowledged there may be missing here; to make this node the leader anyway, request a failover to it", since)};
}

bool requested_in_pause(const Situation& s) {
  const auto expected = cluster(s).system_id();
  const bool is_of_this_cluster = !expected || *expected == *s.seen.postgres.system_id;
  return paused(s) && is_of_this_cluster && !my_tags(s).nofailover() && cluster(s).failover && !cluster(s).failover->scheduled_at;
}

model::MemberName old_primary(const Situation& s) {
  const auto& last = s.memory.evidence.last_locked_view;
  return last && last->leader ? last->leader->name : s.seen.dynamic().paused_primary;
}

// A stream from another standby never ends. So the first standby of the cascade tells whether WAL comes from the old primary.
bool cascade_is_dry(const Situation& s) {
  const auto& upstream = s.seen.postgres.upstream;
  if (!upstream || upstream->name.empty() || upstream->name == old_primary(s)) return false;
  const model::Member* above = cluster(s).find(upstream->name);
  for (std::size_t steps = 0; above && steps < cluster(s).members.size(); ++steps) {
    const auto next = above->tags.replicatefrom();
    if (!next || *next == old_primary(s)) return above->replication_state != "streaming";
    above = cluster(s).find(*next);
  }
  return true;
}

// The end of the pause stops no server either.
bool requested_after_pause(const Situation& s) {
  const bool lost_in_pause = s.memory.leaderless_since() <= s.memory.evidence.pause.ended_at || pause_may_go_on(s);
  return !paused(s) && request_is_in_force(s) && lost_in_pause && !cascade_is_dry(s) && !takes_over(s);
}

// In pause nobody stops a primary whose agent is gone. While it streams to this node it runs, and clients may write to it.
bool old_primary_still_runs(const Situation& s) {
  if (s.seen.postgres.replication_state != model::ReplicationState::kStreaming) return false;
  if (!requested_in_pause(s) && !requested_after_pause(s)) return false;
  const auto* answer = answer_of(s, old_primary(s), since_leaderless(s));
  return !answer || !answer->reachable || !answer->in_recovery.value_or(false);
}
Plan leave_one_primary(const Situation& s) {
  Plan plan{.says = "not promoting: the old primary is still running and streaming to this node; stop its PostgreSQL, or start its agent again",
            .needs = {.fresh_positions = true}, .wake_at = s.seen.now + kAskAgainAfter};
  const model::MemberName old = old_primary(s);
  if (!old.empty() && old != me(s) && must_ask(s, {old}, since_leaderless(s))) plan.needs.poll_peers = {old};
  return plan;
}

Plan stay_as_is(const Situation&) { return {.says = kNotHealthiest}; }

// ---- an operator's request ------------------------------------------------------------------------------------------

bool standby_is_asked_for(const Situation& s) { return is_standby(s) && server_is_asked_for(s); }

// ---- a primary that runs -------------------------------------------------------------------------------------------

bool primary(const Situation& s) { return may_write(s); }

Plan demote(std::string reason, std::string says) {
  return {.actions = {model::FencePostgres{std::move(reason)}}, .says = std::move(says)};
}

// It may have acknowledged nothing since, but somebody else may lead by now.
bool primary_without_lease(const Situation& s) {
  return !paused(s) && primary(s) && !s.seen.is_leader() && had_a_lease(s);
}
Plan demote_without_lease(const Situation&) {
  return demote("the lease was lost", "demoted self because failed to update leader lock in DCS");
}

bool primary_of_old_timeline(const Situation& s) { return primary(s) && s.seen.postgres.timeline < cluster(s).timeline(); }
Plan demote_old_timeline(const Situation& s) {
  Plan plan = demote("another primary has been promoted since", kDemotedAsNotHealthiest);
  plan.notes.push_back(fmt::format("My timeline {} is behind last known cluster timeline {}", s.seen.postgres.timeline, cluster(s).timeline()));
  return plan;
}

// Somebody else was made the leader of the synchronous set: commits may have been confirmed there.
bool primary_replaced_in_sync(const Situation& s) {
  return primary(s) && sync_active(s) && cluster(s).sync.leader != me(s);
}
Plan demote_replaced(const Situation& s) {
  return demote(fmt::format("/sync names {} as the leader", cluster(s).sync.leader), kDemotedAsNotHealthiest);
}

bool primary_outside_failsafe(const Situation& s) { return primary(s) && has<Reason::kOutsideFailsafe>(s); }
Plan demote_outside_failsafe(const Situation&) { return demote("this node is not in the failsafe topology", kDemotedAsNotHealthiest); }

bool peer_on_higher_timeline(const Situation& s) {
  return primary(s) && std::any_of(s.seen.peers.begin(), s.seen.peers.end(), [&](const auto& peer) {
    const auto* answer = answer_of(s, peer.first, since_leaderless(s));
    return answer && answer->reachable && succession::is_beyond(succession::position_of(*answer), s.seen.postgres.timeline);
  });
}
Plan demote_overtaken(const Situation&) { return demote("a member is on a higher timeline", kDemotedAsNotHealthiest); }

bool primary_must_ask(const Situation& s) { return primary(s) && must_ask(s, contest(s).all.asked, since_leaderless(s)); }
Plan ask_everybody(const Situation& s) {
  return {.says = "polling the other members before acquiring the leader lock",
          .keep_lease = s.seen.is_leader(),
          .needs = {.poll_peers = contest(s).all.asked},
          .wake_at = s.seen.now + kPatienceWithTheSilent};
}
bool primary_must_wait(const Situation& s) {
  return primary(s) && !without_answer(s, contest(s).all.asked, since_leaderless(s)).empty() && s.seen.now < s.seen.peers_asked_at + kPatienceWithTheSilent;
}
Plan await_answers(const Situation& s) {
  return {.says = "polling the other members before acquiring the leader lock", .keep_lease = s.seen.is_leader(),
          .wake_at = s.seen.peers_asked_at + kPatienceWithTheSilent};
}
Plan take_lock_as_primary(const Situation& s) { return acquire(s, kAcquired); }

// ---- a standby -----------------------------------------------------------------------------------------------------

bool still_starting(const Situation& s) { return s.seen.postgres.is_starting(); }
Plan let_it_start(const Situation& s) { return {.says = kNotHealthiest, .needs = {.fresh_positions = true}, .wake_at = s.seen.now + Milliseconds(500)}; }

bool abstaining(const Situation& s) { return s.seen.now < s.memory.candidacy.abstain_until; }
Plan abstain(const Situation& s) {
  Plan plan = stand_back(s, kNotHealthiest, "backoff: skip leader race after pre_promote script failure and releasing the lock voluntarily");
  plan.wake_at = earliest(plan.wake_at, s.memory.candidacy.abstain_until);
  return plan;
}

Plan leave_it_to_faster_standby(const Situation& s) { return stand_back(s, "leaving the leader lock to a standby that can be promoted sooner"); }

Plan stand_back_as_not_allowed(const Situation& s) {
  return stand_back(s, "following a different leader because I am not allowed to promote");
}

Instant backoff_end(const Situation& s) { return *s.memory.leaderless_since() + s.seen.dynamic().primary_race_backoff; }
bool wal_still_moves(const Situation& s) {
  const auto backoff = s.seen.dynamic().primary_race_backoff;
  return backoff.count() > 0 && !in_standby_cluster(s) && s.memory.standby.last_lsn.known() && s.seen.now < backoff_end(s) &&
         s.seen.postgres.replication_state == model::ReplicationState::kStreaming && s.seen.postgres.lsn > s.memory.standby.last_lsn;
}
Plan postpone_race(const Situation& s) {
  const auto left = std::chrono::ceil<std::chrono::seconds>(backoff_end(s) - s.seen.now);
  return {.says = fmt::format("My ({}) wal position moved since last heart beat loop, {} seconds until leader race", me(s), left.count()),
          .needs = {.fresh_positions = true},
          .wake_at = std::min(backoff_end(s), s.seen.now + Milliseconds(500))};
}

// Disks fill up together, and whoever has more WAL leads all the same, so that the others receive it.
bool another_is_fitter(const Situation& s) {
  return !contest(s).me.handicaps.empty() && time_without_leader(s) < succession::kFitterStandby.after(ttl(s)) &&
         somebody_can_go_on_from_here(s);
}
Plan stand_back_as_unfit(const Situation& s) {
  const model::Troubles& handicaps = contest(s).me.handicaps;
  const bool is_of_disks = troubles_of(handicaps, model::Topic::kDisks) == handicaps;
  return stand_back(s, kNotHealthiest, (is_of_disks ? "disk: " : "") + to_text(handicaps));
}

// A consent that was given before this agent was restarted is forgotten here, but the primary that has it counts on it.
bool consent_may_be_forgotten(const Situation& s) { return !may_count_on_forgotten_consent(s).empty(); }
Plan await_end_of_consent(const Situation& s) {
  Plan plan = stand_back(s, kNotHealthiest, "this agent has just started, and an unreachable member may still be the primary in failsafe mode");
  Names whom = may_count_on_forgotten_consent(s);  // a switchover does not ask the former leader by itself
  whom.insert(contest(s).all.asked.begin(), contest(s).all.asked.end());
  const bool answers_are_old = s.seen.peers_complete && s.seen.now >= s.seen.peers_asked_at + kAskAgainAfter;
  if (answers_are_old || must_ask(s, whom, since_leaderless(s))) plan.needs.poll_peers = std::move(whom);
  plan.wake_at = earliest(plan.wake_at, s.seen.started_at + ttl(s));
  return plan;
}

bool own_cut_is_missing(const Situation& s) { return contest(s).all.needs_cuts() && !contest(s).me.has_cut && !was_asked_for(s); }
// The others are asked meanwhile, so that the connections are there for the votes.
Plan await_own_cut(const Situation& s) {
  Plan plan =
      stand_back(s, s.seen.now < end_of_grace(s)
                        ? fmt::format("{} is unreachable: a fast failover has started, which that member can still veto", former_leader(s))
                        : "stopping replication: this node votes once its WAL receiver is confirmed to have stopped");
  if (must_ask(s, contest(s).all.asked, since_leaderless(s))) plan.needs.poll_peers = contest(s).all.asked;
  return plan;
}

// The answers may show that it is the furthest.
Plan stand_back_outside_sync(const Situation& s) {
  Plan plan = stand_back_for<Reason::kOutsideSyncSet>(s);
  plan.needs.fresh_positions = s.seen.postgres.observed_at < s.memory.leaderless_since() && !s.seen.postgres.query_failed;
  if (must_ask(s, contest(s).all.asked, since_leaderless(s))) plan.needs.poll_peers = contest(s).all.asked;
  return plan;
}

}  // namespace

Table leaderless_table() {
  return {
      .name = "leaderless",
      .about = "No member holds the leader lock. These rules decide whether this node may try to acquire it.",
      .verdicts =
          {
              {"primary-without-lease", primary_without_lease, demote_without_lease, "This primary has lost its lease: kill it. It may come back as a standby (S15)."},
              {"acquiring", acquiring, await_acquisition, "This node's request for the lock is in progress."},
              {"won-but-not-seen", view_predates_lease, read_the_store_again, "This node has acquired the lock, but its view of the store is older: read the store again."},
              {"asked-already", asked_for_the_lock_already, await_newer_view, "This node has already requested the lock based on this view: read the store again before the next attempt."},
              {"replaced-primary-in-pause", replaced_primary_in_pause, leave_lock_free,
               "The cluster is paused, and an old primary was started manually although another node has been the primary since: it does not acquire the lock (S11')."},
              {"primary-in-pause", primary_in_pause, take_lock_as_primary, "The cluster is paused, and this node runs as its primary: acquire the free lock."},
              {"wishes-without-leader", standby_is_asked_for, hand_over, "An operator requested a restart of this standby, or a reinitialization although there is no leader.", "wishes"},
              {"old-primary-still-runs", old_primary_still_runs, leave_one_primary,
               "An operator requested a failover, but the old primary only lost its agent during a pause and is still running: there would be two primaries (S13)."},
              {"requested-in-pause", requested_in_pause, hand_over, "The cluster is paused, and an operator requested a failover.", "requested-race"},
              {"nobody-races-in-pause", paused, stay_as_is, "While the cluster is paused, no other node acquires the lock.", "following"},
              {"primary-of-old-timeline", primary_of_old_timeline, demote_old_timeline, "This primary's timeline is behind the cluster's, so it has been replaced: kill it (S11)."},
              {"primary-replaced-in-sync", primary_replaced_in_sync, demote_replaced, "/sync names another node as the leader: kill this primary (S11')."},
              {"primary-outside-failsafe", primary_outside_failsafe, demote_outside_failsafe, "This primary is not in the failsafe topology: kill it (S14)."},
              {"peer-on-higher-timeline", peer_on_higher_timeline, demote_overtaken, "A member is on a higher timeline than this primary: kill it (S11')."},
              {"primary-asks-members", primary_must_ask, ask_everybody, "This node runs as a primary: poll the other members for their timelines before acquiring the lock."},
              {"primary-awaits-members", primary_must_wait, await_answers, "This node runs as a primary: wait briefly for the other members' answers."},
              {"primary-takes-lock", primary, take_lock_as_primary, "This node runs as a primary and has not been replaced: acquire the free lock."},
              {"standby-still-starting", still_starting, let_it_start, "This standby is still starting, and does not take part in the election."},
              {"take-over-committed", has_committed, hand_over, "This node has made itself the leader in /sync: acquire the leader key next.", "take-over"},
              {"wal-still-moves", wal_still_moves, postpone_race, "WAL still arrives from the old primary, and primary_race_backoff is set: wait for the WAL to end."},
              {"abstaining", abstaining, abstain, "This node released the lock because it could not be promoted: let the other members go first.", "following"},
              {"has-yielded", has_just_yielded, leave_it_to_faster_standby, "This node released the lock for a standby that can be promoted sooner: leave the lock to that standby for 3 s.", "following"},
              {"not-allowed-to-promote", has<Reason::kNotAllowed>, stand_back_as_not_allowed, "This node is tagged nofailover, and is never promoted (S10).", "following"},
              {"consent-may-be-forgotten", consent_may_be_forgotten, await_end_of_consent,
               "This agent has just started, and may have accepted a primary in failsafe mode before. Until a ttl has passed, the last leader, or else every member, must be known to have stopped (S14).", "following"},
              {"outside-failsafe", has<Reason::kOutsideFailsafe>, stand_back_for<Reason::kOutsideFailsafe>, "This node is not in the failsafe topology, so a primary in failsafe mode would not know about it (S14).", "following"},
              {"await-own-cut", own_cut_is_missing, await_own_cut, "A fenced member may still run as a primary: this standby may be elected only after it has stopped replication (S32).", "following"},
              {"requested-race", request_is_in_force, hand_over, "An operator requested a switchover or failover: the request governs the election.", "requested-race"},
              {"watchdog-unusable", has<Reason::kNoWatchdog>, stand_back_for<Reason::kNoWatchdog>, "The watchdog is required but unusable: do not promote this node (S10).", "following"},
              {"disk-in-trouble", another_is_fitter, stand_back_as_unfit, "This node has a fault, such as a full disk, and a healthy member has as much WAL: leave the lock to that member, for at most a ttl.", "following"},
              {"outside-sync", has<Reason::kOutsideSyncSet>, stand_back_outside_sync, "This node is not in the synchronous set, so it may lack acknowledged commits (S10).", "following"},
              {"race", always, hand_over, "Compare this node with the other members.", "race"},
          },
  };
}

}  // namespace matriarch::rules
