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
  Plan plan = stand_back(s, fmt::format("not leading because {}, the primary of the pause, has not heard of its end", primary));
  plan.warnings.push_back(fmt::format("{} led in the pause and has not heard that it is over: its PostgreSQL may still take writes. Start its agent, or connect it again; once its "
                                      "PostgreSQL is known to be stopped, a failover makes another member lead", primary));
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
  return {.says = "the pause is over: asking the other members before the leader race", .wake_at = s.seen.now + Milliseconds(1),
          .memory = remembering(s, [&](Memory& memory) {
            memory.evidence.pause.primary_has_stopped = true;
            std::get<model::Electing>(memory.role).since = s.seen.now;
          })};
}

bool position_is_old(const Situation& s) {
  return !s.seen.postgres.query_failed && s.seen.postgres.observed_at < s.memory.leaderless_since();
}
Plan measure(const Situation& s) {
  Plan plan{.says = "measuring my wal position before the leader race", .needs = {.fresh_positions = true}, .wake_at = s.seen.now + Milliseconds(200)};
  // The others are asked meanwhile.
  if (must_ask(s, contest(s).all.asked, since_leaderless(s))) plan.needs.poll_peers = contest(s).all.asked;
  return plan;
}

bool server_is_mute(const Situation& s) { return s.seen.postgres.query_failed; }
Plan stand_back_mute(const Situation& s) {
  Plan plan = stand_back(s, kNotHealthiest, "PostgreSQL does not answer queries");
  plan.needs.fresh_positions = true;
  return plan;
}

bool switchover_after_pause(const Situation& s) { return !paused(s) && cluster(s).failover->is_switchover() && pause_may_go_on(s); }

bool went_back(const Situation& s) { return !position_is_old(s) && has<Reason::kWentBack>(s); }
Plan stand_back_as_replaced(const Situation& s) {
  Plan plan = stand_back(s, "not leading because " + *contest(s).obstacle(Reason::kWentBack));
  plan.warnings.push_back(fmt::format("the data here reached {} and does not any more: it was brought back from an older copy, or its WAL is still being replayed. Confirmed commits may be "
                                      "missing; a failover to {} makes it lead all the same, and loses them", contest(s).me.had, me(s)));
  plan.needs.fresh_positions = true;
  return plan;
}

template <Reason reason>
Plan leave_it_to_operator(const Situation& s) {
  Plan plan = stand_back(s, "not leading because " + *contest(s).obstacle(reason));
  plan.warnings.push_back(fmt::format("{}. A failover to {} makes it lead all the same, and loses those commits", *contest(s).obstacle(reason), me(s)));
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
  return {.says = "asking the other members before the leader race", .needs = {.poll_peers = contest(s).all.asked}, .wake_at = s.seen.now + kPatienceWithTheSilent};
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
  Plan plan{.says = "waiting for the other standbys to end their replication", .wake_at = s.seen.now + pause};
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
  return stand_back_for_witness(s, witness_of_older_copy(contest(s).me, contest(s).all)->name, "not leading because the data here is an older copy",
                                " has more WAL than this node, which led last: the data here is an older copy, or its promotion was cut short. "
                                "If that member does not take over by itself, remove its nofailover tag, if any, and fail over to it; "
                                "a failover to this node gives that WAL up");
}
bool failover_may_be_forgotten(const Situation& s) { return witness_of_forgotten_failover(contest(s).me, contest(s).all); }
Plan stand_back_for_voters(const Situation& s) {
  return stand_back_for_witness(s, witness_of_forgotten_failover(contest(s).me, contest(s).all)->name, "not leading because the store may have gone back to before a failover",
                                " is on a timeline that the store does not know, and may have confirmed commits that this node lacks. Fail over to the member "
                                "that has the most of that timeline; if it began with a promotion by hand, to " + me(s).text);
}

std::optional<Instant> worth_waiting_until(const Situation& s) {
  const Names silent = without_answer(s, contest(s).all.asked, since_leaderless(s));
  if (silent.empty() || !poll_is_under_way(s, since_leaderless(s))) return std::nullopt;
  const bool may_have_commits = !sync_active(s) && silent != Names{former_leader(s)};
  return s.seen.peers_asked_at + (may_have_commits ? kPatienceWithReplicas : kPatienceWithTheSilent);
}
bool answers_are_outstanding(const Situation& s) { return s.seen.now < worth_waiting_until(s); }
Plan await_answers(const Situation& s) {
  return {.says = "waiting for the other members' answers in the leader race", .wake_at = worth_waiting_until(s)};
}

Plan take_lock(const Situation& s) {
  Plan plan = acquire(s, "asking for the leader lock");
  plan.memory->evidence.won_as_furthest_on.reset();
  if (may_lead_as_furthest(contest(s).me, contest(s).all)) plan.memory->evidence.won_as_furthest_on = cluster(s).sync.revision;
  return plan;
}

// ---- with a request ------------------------------------------------------------------------------------------------

const model::FailoverKey& request(const Situation& s) { return *cluster(s).failover; }
bool has_candidate(const Situation& s) { return !request(s).candidate.empty(); }
bool i_am_the_candidate(const Situation& s) { return request(s).candidate == me(s); }

bool switchover_outside_sync(const Situation& s) { return request(s).is_switchover() && contest(s).all.is_outside_set(me(s)); }
Plan stand_back_outside_sync(const Situation& s) { return stand_back(s, kNotHealthiest, "a switchover goes only to a synchronous standby"); }

bool candidate_without_watchdog(const Situation& s) { return i_am_the_candidate(s) && !paused(s) && has<Reason::kNoWatchdog>(s); }

bool waited_long_for_the_candidate(const Situation& s) { return contest(s).all.has_waived(succession::kRequestedCandidate); }

// The old leader published where its WAL ends; the candidate of a switchover must have all of it.
bool candidate_lacks_wal(const Situation& s) {
  return i_am_the_candidate(s) && request(s).is_switchover() && !waited_long_for_the_candidate(s) && !contest(s).has_leaders_last_wal();
}
Plan receive_the_rest(const Situation& s) {
  return {.says = kNotHealthiest, .needs = {.fresh_positions = true}, .wake_at = s.seen.now + Milliseconds(100),
          .notes = {fmt::format("switchover: the last position of the old leader {} has not arrived here", cluster(s).status.optime)}};
}

// Where any few of the standbys confirm, the published end of WAL proves nothing if the old leader died before it could give way. After a
// clean stop every standby has the same, and agrees at once.
bool candidate_lacks_votes(const Situation& s) {
  return i_am_the_candidate(s) && request(s).is_switchover() && !is_proven(contest(s).me, contest(s).all);
}
bool candidate_must_ask(const Situation& s) { return candidate_lacks_votes(s) && must_ask(s, contest(s).all.asked, since_leaderless(s)); }
bool candidate_awaits_votes(const Situation& s) { return candidate_lacks_votes(s) && !waited_long_for_the_candidate(s); }
Plan stand_back_for_votes(const Situation& s) { return stand_back(s, kNotHealthiest, "not enough votes of the synchronous set"); }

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
  return {.says = "asking the requested candidate", .needs = {.poll_peers = candidate_alone(s)}, .wake_at = s.seen.now + kPatienceWithReplicas};
}
bool candidate_is_silent(const Situation& s) {
  return candidate_is_another_member(s) && !answer_of_candidate(s) && s.seen.now < s.seen.peers_asked_at + kPatienceWithReplicas;
}
Plan await_candidate(const Situation& s) { return {.says = "asking the requested candidate", .wake_at = s.seen.peers_asked_at + kPatienceWithReplicas}; }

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
  return {.says = "asking whether somebody else can lead", .needs = {.poll_peers = successors(s, has_candidate(s)).ask}, .wake_at = s.seen.now + kPatienceWithReplicas};
}

}  // namespace

Table race_table() {
  return {
      .name = "race",
      .about = "Every reason why this standby is not the one to lead; else it takes the lock.",
      .verdicts =
          {
              {"pause-may-go-on", pause_is_in_the_way, await_primary_of_the_pause,
               "Whoever led in a pause has not heard of its end, or has not said so: it may still run as a primary (S13).", "following"},
              {"race-after-pause", leader_was_lost_in_pause, begin_after_pause,
               "Its primary confirmed commits until the end of the pause: whatever was measured before is measured again (S6)."},
              {"position-is-old", position_is_old, measure, "Our own position was measured before the leader had gone: measure it again."},
              {"server-does-not-answer", server_is_mute, stand_back_mute, "PostgreSQL does not answer queries: others are healthier.", "following"},
              {"data-went-back", went_back, stand_back_as_replaced,
               "This member of the synchronous set has less than it had: older data was put in its place, or its WAL is still being replayed (S10).", "following"},
              {"data-has-diverged", has<Reason::kDiverged>, leave_it_to_operator<Reason::kDiverged>,
               "This node has WAL that the last leader had not, so it lacks all that leader's commits: only a failover that names it makes it lead (S10).", "following"},
              {"tablespace-missing", has<Reason::kLacksTablespace>, leave_it_to_operator<Reason::kLacksTablespace>,
               "A tablespace with tables is missing here, was away, or is an older copy: only a failover that names this node makes it lead (S10).", "following"},
              {"lagging", has<Reason::kLagging>, measure_again_for<Reason::kLagging>, "More WAL is missing here than maximum_lag_on_failover allows (S10).", "following"},
              {"timeline-unknown", has<Reason::kTimelineUnknown>, measure_again_for<Reason::kTimelineUnknown>, "check_timeline is on and our timeline is not known (S11).", "following"},
              {"timeline-behind", has<Reason::kTimelineBehind>, stand_back_for<Reason::kTimelineBehind>, "check_timeline is on and our timeline is behind the cluster's (S11).", "following"},
              {"ask-members", members_must_be_asked, ask_members, "Ask every member where it stands."},
              {"primary-still-alive", primary_alive, stand_back_for_primary, "A member answers as a running primary (S13).", "following"},
              {"leader-is-older-copy", is_older_copy, stand_back_as_older_copy, "This node led last and is not complete, and a member has more of its own WAL (S31).", "following"},
              {"await-cuts", cuts_are_outstanding, ask_for_cuts, "A vote is needed of a standby that has not yet proven the end of its stream: ask again (S32).", "following"},
              {"peer-ahead", has<Reason::kPeerAhead>, stand_back_for_peer<Reason::kPeerAhead>, "A member that may lead has more WAL than we have.", "following"},
              {"peer-preferred", has<Reason::kPeerPreferred>, stand_back_for<Reason::kPeerPreferred>, "A member with the same WAL is in the former primary's site, or has a higher failover_priority.", "following"},
              {"peer-has-slots", has<Reason::kPeerHasSlots>, stand_back_for<Reason::kPeerHasSlots>,
               "A member with the same WAL has permanent logical slots that are missing here: it gets half a second to take the lock.", "following"},
              {"await-members", answers_are_outstanding, await_answers, "An answer that could change the outcome is still awaited, briefly."},
              {"take-over", takes_over, hand_over, "Nobody is ahead, but the old primary's lease has not ended it.", "take-over"},
              {"votes-missing", has<Reason::kVotesMissing>, stand_back_for<Reason::kVotesMissing>, "Too few of the synchronous set prove that nothing confirmed is missing here (S6).", "following"},
              {"failover-may-be-forgotten", failover_may_be_forgotten, stand_back_for_voters,
               "This node led last by the record, or is newer than the store. A member has as much WAL on a timeline that was never claimed, and a synchronous standby has not shown that it stayed (S10).", "following"},
              {"await-every-member", has<Reason::kMembersSilent>, await_every_member, "Too few servers are complete: wait up to 15 s for every member that may have more (S31).", "following"},
              {"not-the-furthest", has<Reason::kNotFurthest>, stand_back_for_peer<Reason::kNotFurthest>, "Too few servers are complete, and a member has more WAL: that one leads (S31).", "following"},
              {"take-lock", always, take_lock, "Nobody is ahead: take the lock. With equals the first to write it leads."},
          },
  };
}

Table requested_race_table() {
  return {
      .name = "requested-race",
      .about = "Nobody leads and an operator asked for a switchover or failover.",
      .verdicts =
          {
              {"older-data-than-asked-for", went_back, stand_back_as_replaced,
               "This member of the synchronous set has less than it had, and no failover names it (S10).", "following"},
              {"switchover-outside-sync", switchover_outside_sync, stand_back_outside_sync, "A switchover keeps within the synchronous set (S10).", "following"},
              {"switchover-after-pause", switchover_after_pause, await_primary_of_the_pause,
               "Who was to give way led in a pause and has not heard of its end: it may still run as a primary (S13).", "following"},
              {"request-after-pause", leader_was_lost_in_pause, begin_after_pause,
               "Its primary confirmed commits until the end of the pause: whatever was measured before is measured again (S6)."},
              {"candidate-without-watchdog", candidate_without_watchdog, stand_back_for<Reason::kNoWatchdog>, "The requested candidate's watchdog is required and unusable.", "following"},
              {"candidate-lacks-wal", candidate_lacks_wal, receive_the_rest, "The old leader's last WAL has not arrived at the requested candidate yet.", "following"},
              {"candidate-asks-members", candidate_must_ask, ask_members, "The requested candidate's own vote is not enough: ask the members whether it has everything (S6)."},
              {"candidate-lacks-votes", candidate_awaits_votes, stand_back_for_votes, "Too few of them have proven that, yet (S6).", "following"},
              {"candidate-takes-lock", candidate_may_lead, take_lock, "This node was asked for: it takes the lock."},
              {"request-in-pause", paused, leave_it_in_pause, "In pause only the requested candidate takes the lock.", "following"},
              {"request-outside-sync", outside_sync_for_request, stand_back_for<Reason::kOutsideSyncSet>, "Not in the synchronous set: confirmed commits may be missing here.", "following"},
              {"ask-candidate", candidate_must_be_asked, ask_candidate, "Ask the requested candidate whether it can lead."},
              {"await-candidate", candidate_is_silent, await_candidate, "Wait briefly for the requested candidate's answer."},
              {"leave-it-to-candidate", candidate_can_lead, leave_it_to_candidate, "The requested candidate can lead: leave it the lock, for a ttl at most.", "following"},
              {"successor-serves", successor_serves, stand_back_for_primary, "This node gave way and a member answers as a running primary (S13).", "following"},
              {"others-could-lead", somebody_else_could, leave_it_to_others, "This node gave way and somebody else can lead.", "following"},
              {"ask-the-others", others_are_asked, ask_others, "This node gave way: ask whether anybody else can lead before taking it back."},
              {"take-it-back", may_take_it_back, take_lock, "This node gave way and nobody else can lead: take the lock back."},
              {"requested-race-open", always, hand_over, "The request names nobody who can lead: the members compare.", "race"},
          },
  };
}

}  // namespace matriarch::rules
