#include "rules/election/older_copy.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"

namespace matriarch::rules {
namespace {

// They may have lost power with it, and start a little later. Longer than that they are taken for lost.
constexpr model::Milliseconds kPatienceWithStandbys{15'000};

// ---- what is here --------------------------------------------------------------------------------------------------

// Such a server replays all its WAL before it answers. One that ended between promotion and checkpoint answers sooner,
// and a standby that seems ahead of it may be behind. A base backup has a primary's pg_control too, but has streamed.
bool position_is_the_end_of_own_wal(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool began_as_primary =
      node.control && node.control->was_primary() && node.control->checkpoint_timeline == standby_timeline(s);
  return began_as_primary && node.received < node.replayed;
}

// Either that promotion came to nothing, or the data is from before it.
bool misses_last_promotion(const Situation& s) {
  return standby_timeline(s).known() && standby_timeline(s) < cluster(s).claimed_timeline;
}

bool leads_by_the_record_alone(const Situation& s) {
  return sync_active(s) && cluster(s).sync.leader == me(s) && !paused(s) && !was_asked_for(s);
}

bool may_be_an_older_copy(const Situation& s) {
  return leads_by_the_record_alone(s) && (position_is_the_end_of_own_wal(s) || misses_last_promotion(s));
}

// Not so if it was shut down, has served under this agent, or has only just been written into /sync by it.
bool may_be_a_snapshot(const Situation& s) {
  if (!may_be_an_older_copy(s) || s.memory.rhythm.status_written_at) return false;
  const bool has_raced = s.memory.candidacy.asked_at.has_value();
  if (has_raced && s.memory.evidence.sync_revision_won_on != cluster(s).sync.revision) return false;
  return misses_last_promotion(s) || !s.seen.postgres.control->was_cleanly_shut_down();
}

// ---- who has more --------------------------------------------------------------------------------------------------

bool has_more(const Situation& s, const model::MemberName& name, const model::PeerStatus& answer) {
  const model::Lsn mine = s.seen.postgres.lsn;
  if (answer.timeline == standby_timeline(s)) {
    return position_is_the_end_of_own_wal(s) && !model::reaches(mine, answer.lsn);
  }
  // Who began that timeline itself was replaced by this node.
  const model::Member* member = cluster(s).find(name);
  const bool was_given_it = member != nullptr && !member->data.contains("own_wal");
  return misses_last_promotion(s) && answer.timeline == cluster(s).claimed_timeline && was_given_it &&
         answer.lsn >= mine;
}

bool has_gone_back(const Situation& s, const model::MemberName& name, model::Lsn lsn) {
  return succession::candidate_of(name, {.lsn = lsn}, cluster(s)).has == succession::Completeness::kRolledBack;
}

bool could_be_heir(const Situation& s, const model::MemberName& name, const model::PeerStatus& answer) {
  const bool may_lead = is_eligible(s, name, &answer) &&
                        !succession::obstacle(Reason::kOutsideFailsafe, {.name = name}, contest(s).all) &&
                        !has_gone_back(s, name, answer.lsn) && name.text.find(',') == std::string::npos;
  return answer.asked_at >= since_lately(s) && answer.in_recovery.value_or(false) && has_more(s, name, answer) &&
         may_lead;
}

// The one that has the most, of the synchronous standbys if there are any; empty: nobody.
model::MemberName heir(const Situation& s) {
  if (!may_be_an_older_copy(s)) return {};
  const auto& sync = cluster(s).sync;
  model::MemberName best;
  model::Lsn furthest;
  for (const auto& [name, answer] : s.seen.peers) {
    const bool is_in_line = sync.voters.empty() || sync.is_voter(name);
    if (!is_in_line || answer.lsn <= furthest || !could_be_heir(s, name, answer)) continue;
    best = name;
    furthest = answer.lsn;
  }
  return best;
}

// At most `quorum` of the voters lack a confirmed commit. Without voters any standby may have confirmed the last ones;
// but there a primary that comes back alone is the rule, and waits only if its timeline gives cause.
bool enough_have_told(const Situation& s) {
  const auto& sync = cluster(s).sync;
  const auto has_told = [&](const model::MemberName& name) {
    const auto* answer = answer_of(s, name, since_lately(s));
    return answer != nullptr && answer->reachable && answer->lsn.known() && !has_gone_back(s, name, answer->lsn);
  };
  if (sync.voters.empty()) return !misses_last_promotion(s) || std::ranges::all_of(contest(s).asked, has_told);
  const auto told = std::ranges::count_if(sync.voters, has_told);
  return told > sync.quorum || told == std::ssize(sync.voters);
}

// ---- a store that has gone back -------------------------------------------------------------------------------------

// A failover that the store has forgotten, or a promotion by hand: only a voter can tell, for a failover promotes one.
// The member that is on such a timeline with no less WAL, while a voter has not shown that it stayed; empty: nobody.
model::MemberName witness_of_a_failover(const Situation& s) {
  const bool was_the_primary =
      may_be_an_older_copy(s) || (leads_by_the_record_alone(s) && s.seen.postgres.may_have_own_wal);
  if (!was_the_primary || !standby_timeline(s).known()) return {};
  const model::Timeline newest_known = std::max(standby_timeline(s), cluster(s).claimed_timeline);
  const auto has_stayed = [&](const model::MemberName& name) {
    const auto* answer = answer_of(s, name, since_lately(s));
    return answer != nullptr && answer->reachable && answer->timeline.known() && answer->timeline <= newest_known;
  };
  if (std::ranges::all_of(cluster(s).sync.voters, has_stayed)) return {};
  for (const auto& [name, answer] : s.seen.peers) {
    const bool is_beyond = answer.timeline > newest_known && answer.lsn >= s.seen.postgres.lsn;
    if (answer.reachable && answer.asked_at >= since_lately(s) && is_beyond) return name;
  }
  // Its silence takes nothing back.
  return s.memory.evidence.failover_witnessed_on == cluster(s).sync.revision ? s.memory.evidence.failover_witness
                                                                             : model::MemberName();
}

// ---- rows ----------------------------------------------------------------------------------------------------------

bool standbys_are_silent(const Situation& s) {
  const auto since = latest(s.seen.postgres.state_since, s.memory.candidacy.asked_at);
  const bool has_patience = s.seen.now < since + kPatienceWithStandbys;
  return may_be_a_snapshot(s) && has_patience && !enough_have_told(s) && heir(s).empty();
}
Plan await_standbys(const Situation& s) {
  Plan plan{.says = "waiting up to 15 s for the standbys to say how far they are before promoting",
            .keep_lease = true,
            .wake_at = s.seen.now + kAskAgainAfter};
  if (s.seen.now >= s.seen.peers_asked_at + kAskAgainAfter) plan.needs.poll_peers = contest(s).asked;
  return plan;
}

// The answers of the race were forgotten with its end, and a lock of an earlier run is taken over without one.
bool answers_are_missing(const Situation& s) {
  if (!may_be_an_older_copy(s)) return false;
  const Names asked = contest(s).asked;
  if (must_ask(s, asked, since_lately(s))) return true;
  const bool has_patience = s.seen.now < s.seen.peers_asked_at + kPatienceWithTheSilent;
  return has_patience && !without_answer(s, asked, since_lately(s)).empty();
}
Plan ask_standbys(const Situation& s) {
  Plan plan{.says = "asking how far the standbys are before promoting",
            .keep_lease = true,
            .wake_at = s.seen.now + kPatienceWithTheSilent};
  if (must_ask(s, contest(s).asked, since_lately(s))) plan.needs.poll_peers = contest(s).asked;
  return plan;
}

bool heir_is_not_on_record(const Situation& s) {
  return cluster(s).sync.voters.empty() && !heir(s).empty();
}
Plan name_heir(const Situation& s) {
  Plan plan{.says = fmt::format("{} has WAL that this node wrote and has no more: writing /sync", heir(s)),
            .keep_lease = true};
  if (under_way(s, model::WriteKind::kSync)) return plan;
  plan.actions = {model::WriteSync{.leader = me(s), .voters = {heir(s)}, .expected = cluster(s).sync.revision}};
  plan.warnings.push_back(fmt::format("the data here was brought back from an older copy: {} has more", heir(s)));
  return plan;
}

bool heir_is_on_record(const Situation& s) {
  return !cluster(s).sync.voters.empty() && !heir(s).empty();
}
Plan leave_lock_to_heir(const Situation& s) {
  return give_back(s, fmt::format("{} has more WAL than this node", heir(s)));
}

bool store_may_have_gone_back(const Situation& s) {
  return !witness_of_a_failover(s).empty();
}
Plan stand_back_for_voters(const Situation& s) {
  Plan plan = stand_back(s, "not leading because the store may have gone back to before a failover");
  plan.warnings.push_back(
      fmt::format("{0} is on a timeline that the store does not know, and may have confirmed commits that this node "
                  "lacks. Fail over "
                  "to the member that has the most of that timeline; if it began with a promotion by hand, to {1}",
                  witness_of_a_failover(s), me(s)));
  plan.memory = remembering(s, [&](model::Memory& memory) {
    memory.evidence.failover_witness = witness_of_a_failover(s);
    memory.evidence.failover_witnessed_on = cluster(s).sync.revision;
  });
  return plan;
}
Plan leave_lock_to_voters(const Situation& s) {
  return give_back(s, "the store may have gone back to before a failover");
}

}  // namespace

Rule forgotten_failover_verdict() {
  return {"failover-may-be-forgotten", store_may_have_gone_back, stand_back_for_voters,
          "This node led last by the record, but a member has as much WAL on a timeline that was never claimed, and a "
          "voter has not shown that it stayed: the store may have gone back (S10).",
          "following"};
}

Rule forgotten_failover_under_lock_verdict() {
  return {"failover-forgotten-after-all", store_may_have_gone_back, leave_lock_to_voters,
          "A member has as much WAL on a timeline that was never claimed, and a voter has not shown that it stayed: "
          "give the lock back (S10)."};
}

Rule await_standbys_verdict() {
  return {"standbys-are-silent", standbys_are_silent, await_standbys,
          "This node led last and is back after a crash, perhaps from a snapshot: wait up to 15 s for the "
          "standbys to say how far they are (S10)."};
}

Rule ask_for_heir_verdict() {
  return {"ask-for-heir", answers_are_missing, ask_standbys,
          "This node led last, and was started again: ask how far the others are."};
}

Rule name_heir_verdict() {
  return {"standby-has-what-was-lost", heir_is_not_on_record, name_heir,
          "This node led last, without a synchronous standby, and a standby has more of its WAL: put that one on "
          "record (S10)."};
}

Rule leave_lock_to_heir_verdict() {
  return {"heir-on-record", heir_is_on_record, leave_lock_to_heir,
          "The standby that has more than this older copy may lead now: give the lock back (S10)."};
}

}  // namespace matriarch::rules
