// Who may lead next: the judgements behind the leader race.
#pragma once

#include <optional>

#include "rules/peers.hpp"
#include "rules/rule.hpp"

namespace matriarch::rules {

// Where a position lies in the history of the timeline that counts: what was written on a branch that was left counts only up to the point where
// the branch was left.
model::Lsn position_in_history(const model::Cluster& cluster, model::Lsn lsn, model::Timeline timeline);

// ---- this node -----------------------------------------------------------------------------------------------------
bool watchdog_allows(const Situation& s);
// Too far behind to lead. What maximum_lag_on_failover allows is not for the synchronous set, which has everything that was confirmed: there
// nobody may have less than it had.
bool is_lagging(const Situation& s, const model::MemberName& name, model::Lsn lsn);
bool is_in_sync_set(const Situation& s, const model::MemberName& name);  // its leader, or a voter
// Its data was replaced by an older copy since the leader last saw it, or its WAL is still being replayed.
bool has_gone_back(const Situation& s, const model::MemberName& name, model::Lsn lsn);
// Nor may it lead then, unless an operator's failover names it.
bool may_lack_commits(const Situation& s);
bool is_far_behind(const Situation& s, model::Lsn lsn);  // the published position, by more than maximum_lag_on_failover
bool is_outside_failsafe(const Situation& s, const model::MemberName& name);  // the mode is on, its map is not empty, and lacks this one, which may not take the lock then
bool timeline_is_checked(const Situation& s);
bool my_timeline_is_behind(const Situation& s);            // as a standby, below the cluster's

// ---- a request for failover or switchover --------------------------------------------------------------------------
// It steers the race: present, readable, and not scheduled for later (or so long ago that it is stale).
bool request_is_in_force(const Situation& s);
// An operator's failover names this node, whatever is lost by it.
bool was_asked_for(const Situation& s);
// "switchover", "manual failover" or "failover".
std::string_view action_name(const Situation& s);

// ---- the contest ---------------------------------------------------------------------------------------------------
struct Contest {
  Names asked;                    // everybody whose answer counts
  bool check_lag = true;
  model::MemberName former;       // the leader before; its priority does not count against us
};
Contest contest(const Situation& s);

// One disqualifying answer among those that arrived, as a sentence; nothing: none so far.
std::optional<std::string> primary_still_alive(const Situation& s);
std::optional<std::string> somebody_is_ahead(const Situation& s, const Contest& contest);
std::optional<std::string> somebody_is_preferred(const Situation& s, const Contest& contest);
std::optional<std::string> somebody_has_my_slots(const Situation& s, const Contest& contest);
// Members whose silence is still worth waiting for, and until when.
std::optional<model::Instant> worth_waiting_until(const Situation& s, const Contest& contest);
bool votes_suffice(const Situation& s, const Contest& contest);

// ---- may the leader give way? --------------------------------------------------------------------------------------
struct Successors {
  enum class Answer { kYes, kNo, kAsk, kWait } answer = Answer::kNo;
  Names ask;                      // kAsk: whom
  std::vector<std::string> notes; // why members were refused
};
// Those of whom that is asked.
Names candidates(const Situation& s, bool exclude_candidate);
// Could somebody lead if I gave the lease up? `exclude_candidate`: the requested one is known to be unable.
Successors successors(const Situation& s, bool exclude_candidate);

// For a lock holder whose server has died or recovers by itself. What synchronous replication confirmed is on a voter: giving way costs
// nothing. Otherwise only if asked for.
bool prefers_to_give_way(const Situation& s);

// How many changes of the primary there were lately beyond what is borne, and then some: 0, all is calm.
int changes_too_many(const Situation& s);

// The request in /failover is due, addressed to this leader, and somebody can take over.
bool request_can_be_met(const Situation& s);

// ---- plans that many rows share ------------------------------------------------------------------------------------
bool asked_for_the_lock_already(const Situation& s);
Plan acquire(const Situation& s, std::string says);
// The key carries our name, but not from this run of the agent: it is bound to our session, unless it is gone meanwhile.
Plan take_over_own_key(const Situation& s);
// Of a holder that has not been promoted.
Plan give_back(const Situation& s, std::string why);
// Not me: follow whoever leads, and ask again a little later while nobody does.
Plan stand_back(const Situation& s, std::string says, std::string note = {});

}  // namespace matriarch::rules
