// The race itself: every reason why this standby is not the one, then the lock.
#include <fmt/format.h>

#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/modes/maintenance.hpp"
#include "succession/proof.hpp"
#include "succession/without_votes.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::MemberName;
using model::Memory;
using model::Milliseconds;

// ---- without a request ---------------------------------------------------------------------------------------------

bool pause_is_in_the_way(const Situation& s) { return pause_may_go_on(s) && !takes_over(s); }
Plan await_primary_of_the_pause(const Situation& s) {
  const MemberName primary = primary_of_the_pause(s);
  Plan plan = stand_back(s, fmt::format("not promoting because {}, the primary during the pause, has not seen that the pause has ended", primary));
  plan.warnings.push_back(fmt::format("{} was the primary during the pause and has not seen that the pause has ended: its PostgreSQL may still accept writes. Start its agent, or restore its connection. Or make sure that its PostgreSQL is stopped, and then fail over to another member", primary));
  if (must_ask(s, {primary}, since_resumed(s))) {
    plan.needs.poll_peers = contest(s).all.asked;
    plan.needs.poll_peers.insert(primary);  // it may be known by name alone, and only its answer ends the asking
  }
  return plan;
}

// Until it stopped it confirmed commits: what the others answered before, and where this node stood, says nothing about those.
bool leader_was_lost_in_pause(const Situation& s) {
  const bool lost_it_then = s.memory.leaderless_since() <= s.memory.evidence.pause.ended_at;
  return !paused(s) && !pause_may_go_on(s) && !s.memory.evidence.pause.primary_has_stopped && (lost_it_then || !primary_of_the_pause(s).empty());
}
Plan begin_after_pause(const Situation& s) {
  return {.says = "the pause has ended: polling the other members before the election", .wake_at = s.seen.now + Milliseconds(1),
          .memory = remembering(s, [&](Memory& memory) {
            memory.evidence.pause.primary_has_stopped = true;
            std::get<model::Electing>(memory.role).since = s.seen.now;
          })};
}

bool position_is_old(const Situation& s) {
  return !s.seen.postgres.query_failed && s.seen.postgres.observed_at < s.memory.leaderless_since();
}
Plan measure(const Situation& s) {
  Plan plan{.says = "reading this node's WAL position before the election", .needs = {.fresh_positions = true}, .wake_at = s.seen.now + Milliseconds(200)};
  // The others are asked meanwhile.
  if (must_ask(s, contest(s).all.asked, since_leaderless(s))) plan.needs.poll_peers = contest(s).all.asked;
  return plan;
}

bool server_is_mute(const Situation& s) { return s.seen.postgres.query_failed; }
Plan stand_back_mute(const Situation& s) {
  Plan plan = stand_back(s, kNotHealthiest, "PostgreSQL does not respond to queries");
  plan.needs.fresh_positions = true;
  return plan;
}

bool switchover_after_pause(const Situation& s) { return !paused(s) && cluster(s).failover->is_switchover() && pause_may_go_on(s); }

bool went_back(const Situation& s) { return !position_is_old(s) && has<Reason::kWentBack>(s); }
Plan stand_back_as_replaced(const Situation& s) {
  Plan plan = stand_back(s, "not promoting because " + *contest(s).obstacle(Reason::kWentBack));
  plan.warnings.push_back(fmt::format("this node's data had reached {} and is now behind that position: it was restored from an older copy, or its WAL is still being replayed. Acknowledged commits may be missing. A manual failover to {} promotes it anyway, and loses them", contest(s).me.had, me(s)));
  plan.needs.fresh_positions = true;
  return plan;
}

template <Reason reason>
Plan leave_it_to_operator(const Situation& s) {
  Plan plan = stand_back(s, "not promoting because " + *contest(s).obstacle(reason));
  plan.warnings.push_back(fmt::format("{}. A manual failover to {} promotes it anyway, and loses those commits", *contest(s).obstacle(reason), me(s)));
  plan.needs.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kAskAgainAfter;
  return plan;
}

template <Reason reason>
Plan measure_again_for(const Situation& s) {
  Plan plan = stand_back_for<reason>(s);
  plan.needs.fresh_positions = true;
  return plan;
}

bool members_must_be_asked(const Situation& s) { return must_ask(s, contest(s).all.asked, since_leaderless(s)); }
Plan ask_members(const Situation& s) {
  return {.says = "polling the other members before the election", .needs = {.poll_peers = contest(s).all.asked}, .wake_at = s.seen.now + kPatienceWithTheSilent};
}

// Whoever it is: also a member that does not compete, such as one tagged nofailover.
std::optional<std::string> primary_still_alive(const Situation& s) {
  for (const auto& [name, unused] : s.seen.peers) {
    const auto* answer = answer_of(s, name, since_leaderless(s));
    if (answer && answer->reachable && answer->in_recovery == false) return fmt::format("Primary ({}) is still alive", name);
  }
  return std::nullopt;
}
bool primary_alive(const Situation& s) { return primary_still_alive(s).has_value(); }
Plan stand_back_for_primary(const Situation& s) { return stand_back(s, kNotHealthiest, primary_still_alive(s).value_or("")); }

// Both sides must have measured after the old leader's last WAL, or each would think the other is ahead.
template <Reason reason>
Plan stand_back_for_peer(const Situation& s) {
  Plan plan = stand_back_for<reason>(s);
  plan.needs.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kAskAgainAfter;
  return plan;
}

// They cut at about the same moment, and tell nobody.
bool cuts_are_outstanding(const Situation& s) {
  const auto& [me, all] = contest(s);
  return all.needs_cuts() && me.has == succession::Completeness::kComplete && all.is_in_set(me.name) && !is_proven(me, all) &&
         all.first([&s](const auto& other) { return !other.has_cut && contest(s).all.is_in_set(other.name); });
}
Plan ask_for_cuts(const Situation& s) {
  const auto pause = std::clamp<Instant::duration>(time_without_leader(s) / 32, Milliseconds(5), kAskAgainAfter);
  Plan plan{.says = "waiting for the other standbys to stop replication", .wake_at = s.seen.now + pause};
  if (s.seen.peers_complete && s.seen.now >= s.seen.peers_asked_at + pause)
    plan.needs.poll_peers = contest(s).all.asked;
  return plan;
}

Plan await_every_member(const Situation& s) { return stand_back(s, *contest(s).obstacle(Reason::kMembersSilent)); }

Plan stand_back_for_witness(const Situation& s, const MemberName& witness, std::string says, const std::string& warning) {
  Plan plan = stand_back(s, std::move(says));
  plan.warnings.push_back(witness.text + warning);
  plan.needs.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kAskAgainAfter;
  const auto* answer = answer_of(s, witness, since_leaderless(s));
  if (!answer || !answer->reachable) return plan;
  plan.memory = remembering(s, [&](Memory& memory) {
    memory.evidence.witness = {witness, *answer, cluster(s).sync.revision};
    memory.evidence.witness->answer.in_recovery.reset();  // a remembered answer is no vote
  });
  return plan;
}
bool is_older_copy(const Situation& s) { return witness_of_older_copy(contest(s).me, contest(s).all); }
Plan stand_back_as_older_copy(const Situation& s) {
  return stand_back_for_witness(s, witness_of_older_copy(contest(s).me, contest(s).all)->name, "not promoting because this node's data is an older copy",
                                " has more WAL than this node, which was the last primary: this node's data is an older copy, or its promotion was interrupted. If that member is not promoted automatically, remove its nofailover tag, if any, and fail over to it. A failover to this node discards that WAL");
}
bool failover_may_be_forgotten(const Situation& s) { return witness_of_forgotten_failover(contest(s).me, contest(s).all); }
Plan stand_back_for_voters(const Situation& s) {
  return stand_back_for_witness(s, witness_of_forgotten_failover(contest(s).me, contest(s).all)->name, "not promoting because the store may have been restored to a state before a failover",
                                " is on a timeline that is unknown to the store, and may have acknowledged commits that this node lacks. Fail over to the member with the most WAL on that timeline or, if the timeline began with a manual promotion, to " + me(s).text);
}

std::optional<Instant> worth_waiting_until(const Situation& s) {
  const Names silent = without_answer(s, contest(s).all.asked, since_leaderless(s));
  if (silent.empty() || !poll_is_under_way(s, since_leaderless(s))) return std::nullopt;
  const bool may_have_commits = !sync_active(s) && silent != Names{former_leader(s)};
  return s.seen.peers_asked_at + (may_have_commits ? kPatienceWithReplicas : kPatienceWithTheSilent);
}
bool answers_are_outstanding(const Situation& s) { return s.seen.now < worth_waiting_until(s); }
Plan await_answers(const Situation& s) {
  return {.says = "waiting for the other members' answers in the election", .wake_at = worth_waiting_until(s)};
}

Plan take_lock(const Situation& s) {
  Plan plan = acquire(s, "requesting the leader lock");
  plan.memory->evidence.won_as_furthest_on.reset();
  if (may_lead_as_furthest(contest(s).me, contest(s).all)) plan.memory->evidence.won_as_furthest_on = cluster(s).sync.revision;
  return plan;
}

// ---- with a request ------------------------------------------------------------------------------------------------

const model::FailoverKey& request(const Situation& s) { return *cluster(s).failover; }
bool has_candidate(const Situation& s) { return !request(s).candidate.empty(); }
bool i_am_the_candidate(const Situation& s) { return request(s).candidate == me(s); }

bool switchover_outside_sync(const Situation& s) { return request(s).is_switchover() && contest(s).all.is_outside_set(me(s)); }
Plan stand_back_outside_sync(const Situation& s) { return stand_back(s, kNotHealthiest, "only a synchronous standby can be the target of a switchover"); }

bool candidate_without_watchdog(const Situation& s) { return i_am_the_candidate(s) && !paused(s) && has<Reason::kNoWatchdog>(s); }

bool waited_long_for_the_candidate(const Situation& s) { return contest(s).all.has_waived(succession::kRequestedCandidate); }

// The old leader published where its WAL ends; the candidate of a switchover must have all of it.
bool candidate_lacks_wal(const Situation& s) {
  return i_am_the_candidate(s) && request(s).is_switchover() && !waited_long_for_the_candidate(s) && !contest(s).has_leaders_last_wal();
}
Plan receive_the_rest(const Situation& s) {
  return {.says = kNotHealthiest, .needs = {.fresh_positions = true}, .wake_at = s.seen.now + Milliseconds(100),
          .notes = {fmt::format("switchover: this node has not yet received WAL up to the old leader's last position {}", cluster(s).status.optime)}};
}

// Where any few of the standbys confirm, the published end of WAL proves nothing if the old leader died before it could give way. After a
// clean stop every standby has the same, and agrees at once.
bool candidate_lacks_votes(const Situation& s) {
  return i_am_the_candidate(s) && request(s).is_switchover() && !is_proven(contest(s).me, contest(s).all);
}
bool candidate_must_ask(const Situation& s) { return candidate_lacks_votes(s) && must_ask(s, contest(s).all.asked, since_leaderless(s)); }
bool candidate_awaits_votes(const Situation& s) { return candidate_lacks_votes(s) && !waited_long_for_the_candidate(s); }
Plan stand_back_for_votes(const Situation& s) { return stand_back(s, kNotHealthiest, "not enough votes from the synchronous set"); }

bool candidate_may_lead(const Situation& s) {
  return i_am_the_candidate(s) && (!request(s).is_switchover() || (contest(s).has_leaders_last_wal() && !candidate_lacks_votes(s)));
}

Plan leave_it_in_pause(const Situation& s) { return stand_back(s, kNotHealthiest); }

bool outside_sync_for_request(const Situation& s) { return has_candidate(s) && has<Reason::kOutsideSyncSet>(s); }

Names candidate_alone(const Situation& s) { return {request(s).candidate}; }
bool candidate_is_another_member(const Situation& s) {
  // The leader was lost before it had made the candidate synchronous: that one stands back.
  if (request(s).is_switchover() && contest(s).all.is_outside_set(request(s).candidate)) return false;
  return has_candidate(s) && !i_am_the_candidate(s) && cluster(s).find(request(s).candidate) && !waited_long_for_the_candidate(s);
}
const model::PeerStatus* answer_of_candidate(const Situation& s) { return answer_of(s, request(s).candidate, since_leaderless(s)); }

bool candidate_must_be_asked(const Situation& s) { return candidate_is_another_member(s) && must_ask(s, candidate_alone(s), since_leaderless(s)); }
Plan ask_candidate(const Situation& s) {
  return {.says = "polling the requested candidate", .needs = {.poll_peers = candidate_alone(s)}, .wake_at = s.seen.now + kPatienceWithReplicas};
}
bool candidate_is_silent(const Situation& s) {
  return candidate_is_another_member(s) && !answer_of_candidate(s) && s.seen.now < s.seen.peers_asked_at + kPatienceWithReplicas;
}
Plan await_candidate(const Situation& s) { return {.says = "polling the requested candidate", .wake_at = s.seen.peers_asked_at + kPatienceWithReplicas}; }

bool candidate_can_lead(const Situation& s) {
  return candidate_is_another_member(s) && is_eligible(s, request(s).candidate, answer_of_candidate(s)) &&
         !succession::obstacle(Reason::kOutsideFailsafe, {.name = request(s).candidate}, contest(s).all);
}
Plan leave_it_to_candidate(const Situation& s) {
  Plan plan = stand_back(s, kNotHealthiest, fmt::format("{}: to {}, i am {}", action_name(s), request(s).candidate, me(s)));
  plan.wake_at = earliest(plan.wake_at, s.memory.leaderless_since() + succession::kRequestedCandidate.after(ttl(s)));
  return plan;
}

bool i_gave_way(const Situation& s) { return request(s).leader == me(s); }
bool may_take_it_back(const Situation& s) { return i_gave_way(s) && is_proven(contest(s).me, contest(s).all); }
bool successor_serves(const Situation& s) { return i_gave_way(s) && primary_alive(s); }
// Whoever could has a ttl to do it: something may keep it from that which only it can judge, as votes that it does not get.
bool somebody_else_could(const Situation& s) {
  return i_gave_way(s) && s.seen.now < s.memory.leaderless_since() + succession::kRequestedCandidate.after(ttl(s)) && successors(s, has_candidate(s)).answer == Successors::Answer::kYes;
}
Plan leave_it_to_others(const Situation& s) {
  Plan plan = stand_back(s, kNotHealthiest);
  plan.wake_at = earliest(plan.wake_at, s.memory.leaderless_since() + succession::kRequestedCandidate.after(ttl(s)));
  return plan;
}
bool others_are_asked(const Situation& s) {
  const auto answer = i_gave_way(s) ? successors(s, has_candidate(s)).answer : Successors::Answer::kNo;
  return answer == Successors::Answer::kAsk || answer == Successors::Answer::kWait;
}
Plan ask_others(const Situation& s) {
  return {.says = "checking whether another member can become the leader", .needs = {.poll_peers = successors(s, has_candidate(s)).ask}, .wake_at = s.seen.now + kPatienceWithReplicas};
}

}  // namespace

Table race_table() {
  return {
      .name = "race",
      .about = "The election: every reason why this standby should not be promoted. If none applies, it acquires the lock.",
      .verdicts =
          {
              {"pause-may-go-on", pause_is_in_the_way, await_primary_of_the_pause,
               "The member that was the primary during a pause is not known to have seen the pause end: it may still run as a primary (S13).", "following"},
              {"race-after-pause", leader_was_lost_in_pause, begin_after_pause,
               "The primary acknowledged commits until the end of the pause: measure all WAL positions again (S6)."},
              {"position-is-old", position_is_old, measure, "This node's WAL position was read before the leader disappeared: read it again."},
              {"server-does-not-answer", server_is_mute, stand_back_mute, "PostgreSQL does not respond to queries: leave the lock to a healthier member.", "following"},
              {"data-went-back", went_back, stand_back_as_replaced,
               "This member of the synchronous set has less WAL than it had before: older data was restored, or its WAL is still being replayed (S10).", "following"},
              {"data-has-diverged", has<Reason::kDiverged>, leave_it_to_operator<Reason::kDiverged>,
               "This node has diverged from the last leader, so it lacks that leader's commits: only a manual failover that names this node promotes it (S10).", "following"},
              {"tablespace-missing", has<Reason::kLacksTablespace>, leave_it_to_operator<Reason::kLacksTablespace>,
               "A tablespace that contains tables is missing here, was temporarily missing, or is an older copy: only a manual failover that names this node promotes it (S10).", "following"},
              {"lagging", has<Reason::kLagging>, measure_again_for<Reason::kLagging>, "This node's replication lag exceeds maximum_lag_on_failover (S10).", "following"},
              {"timeline-unknown", has<Reason::kTimelineUnknown>, measure_again_for<Reason::kTimelineUnknown>, "check_timeline is on, and this node's timeline is unknown (S11).", "following"},
              {"timeline-behind", has<Reason::kTimelineBehind>, stand_back_for<Reason::kTimelineBehind>, "check_timeline is on, and this node's timeline is behind the cluster's (S11).", "following"},
              {"ask-members", members_must_be_asked, ask_members, "Poll every member for its WAL position."},
              {"primary-still-alive", primary_alive, stand_back_for_primary, "A member reports that it is running as a primary (S13).", "following"},
              {"leader-is-older-copy", is_older_copy, stand_back_as_older_copy, "This node was the last primary and is not complete, and another member has more of the WAL that this node wrote (S31).", "following"},
              {"await-cuts", cuts_are_outstanding, ask_for_cuts, "A standby whose vote is needed has not yet confirmed that it stopped replication: poll it again (S32).", "following"},
              {"peer-ahead", has<Reason::kPeerAhead>, stand_back_for_peer<Reason::kPeerAhead>, "Another candidate has more WAL than this node.", "following"},
              {"peer-preferred", has<Reason::kPeerPreferred>, stand_back_for<Reason::kPeerPreferred>, "A member with the same WAL is in the former primary's site, or has a higher failover_priority.", "following"},
              {"peer-has-slots", has<Reason::kPeerHasSlots>, stand_back_for<Reason::kPeerHasSlots>,
               "A member with the same WAL has permanent logical slots that this node lacks: give it half a second to acquire the lock.", "following"},
              {"await-members", answers_are_outstanding, await_answers, "Wait briefly for an answer that could change the outcome."},
              {"take-over", takes_over, hand_over, "No member is ahead of this node, but the old primary has not been stopped by the expiry of its lease.", "take-over"},
              {"votes-missing", has<Reason::kVotesMissing>, stand_back_for<Reason::kVotesMissing>, "Too few members of the synchronous set confirm that this node has every acknowledged commit (S6).", "following"},
              {"failover-may-be-forgotten", failover_may_be_forgotten, stand_back_for_voters,
               "The store names this node as the last leader, or is older than this node's data. Another member has as much WAL on a timeline that was never reserved, and a synchronous standby has not shown that it stayed on the old timeline (S10).", "following"},
              {"await-every-member", has<Reason::kMembersSilent>, await_every_member, "Too few servers are complete: wait up to 15 s for every member that may have more WAL (S31).", "following"},
              {"not-the-furthest", has<Reason::kNotFurthest>, stand_back_for_peer<Reason::kNotFurthest>, "Too few servers are complete, and another member has more WAL: leave the lock to that member (S31).", "following"},
              {"take-lock", always, take_lock, "No member is ahead of this node: acquire the lock. Among equal candidates, the first to write the leader key wins."},
          },
  };
}

Table requested_race_table() {
  return {
      .name = "requested-race",
      .about = "There is no leader, and an operator requested a switchover or failover.",
      .verdicts =
          {
              {"older-data-than-asked-for", went_back, stand_back_as_replaced,
               "This member of the synchronous set has less WAL than it had before, and no failover request names it (S10).", "following"},
              {"switchover-outside-sync", switchover_outside_sync, stand_back_outside_sync, "This node is not in the synchronous set, so it cannot be the target of a switchover (S10).", "following"},
              {"switchover-after-pause", switchover_after_pause, await_primary_of_the_pause,
               "The old leader of the switchover was the primary during a pause, and has not seen the pause end: it may still run as a primary (S13).", "following"},
              {"request-after-pause", leader_was_lost_in_pause, begin_after_pause,
               "The primary acknowledged commits until the end of the pause: measure all WAL positions again (S6)."},
              {"candidate-without-watchdog", candidate_without_watchdog, stand_back_for<Reason::kNoWatchdog>, "This node is the requested candidate, but its watchdog is required and unusable.", "following"},
              {"candidate-lacks-wal", candidate_lacks_wal, receive_the_rest, "This node is the requested candidate, but has not yet received the old leader's last WAL.", "following"},
              {"candidate-asks-members", candidate_must_ask, ask_members, "This node is the requested candidate, but its own vote is not enough: poll the members to confirm that it has all WAL (S6)."},
              {"candidate-lacks-votes", candidate_awaits_votes, stand_back_for_votes, "Too few members have confirmed so far that the requested candidate has all WAL (S6).", "following"},
              {"candidate-takes-lock", candidate_may_lead, take_lock, "This node is the requested candidate: acquire the lock."},
              {"request-in-pause", paused, leave_it_in_pause, "While the cluster is paused, only the requested candidate acquires the lock.", "following"},
              {"request-outside-sync", outside_sync_for_request, stand_back_for<Reason::kOutsideSyncSet>, "This node is not in the synchronous set, so it may lack acknowledged commits.", "following"},
              {"ask-candidate", candidate_must_be_asked, ask_candidate, "Ask the requested candidate whether it can be promoted."},
              {"await-candidate", candidate_is_silent, await_candidate, "Wait briefly for the requested candidate's answer."},
              {"leave-it-to-candidate", candidate_can_lead, leave_it_to_candidate, "The requested candidate can be promoted: leave the lock to it, for at most a ttl.", "following"},
              {"successor-serves", successor_serves, stand_back_for_primary, "This node has stepped down, and another member reports that it is running as a primary (S13).", "following"},
              {"others-could-lead", somebody_else_could, leave_it_to_others, "This node has stepped down, and another member can be promoted.", "following"},
              {"ask-the-others", others_are_asked, ask_others, "This node has stepped down: before acquiring the lock again, check whether another member can be promoted."},
              {"take-it-back", may_take_it_back, take_lock, "This node has stepped down, and no other member can be promoted: acquire the lock again."},
              {"requested-race-open", always, hand_over, "The request names no member that can be promoted: hold a normal election.", "race"},
          },
  };
}

}  // namespace matriarch::rules
