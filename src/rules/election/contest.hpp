// This node as a candidate: the input for succession/, and the plans that follow from its answers.
#pragma once

#include "rules/engine/peers.hpp"
#include "succession/obstacles.hpp"

namespace matriarch::rules {

using succession::Reason;

inline constexpr const char* kNotHealthiest = "following a different leader because i am not the healthiest node";

struct Contest {
  succession::Candidate me;
  succession::Electorate all;
  // Judged by the position that the leader has published, which has no timeline.
  bool has_leaders_last_wal() const { return has_all(me.at, {.lsn = all.cluster.status.optime}); }
  succession::Obstacle obstacle(Reason reason) const { return succession::obstacle(reason, me, all); }
};
// The result lives as long as `s`.
const Contest& contest(const Situation& s);

model::Instant since_resumed(const Situation& s);
// True if the member that was the primary during a pause has not been seen to stop, and was not deposed.
bool pause_may_go_on(const Situation& s);
// True if this election runs while the old primary's key, or its pause, still lasts.
bool takes_over(const Situation& s);
// This node has made itself the leader in /sync, and the key is still the old primary's.
bool has_committed(const Situation& s);
// True if the primary's host refuses the probes and its stream has recently ended: neither agent nor server seems to be
// running.
bool processes_are_gone(const Situation& s, const model::MemberName& primary);
// True if the primary's processes are gone. Unlike a stall, that will not pass, so a fast failover need not wait.
bool needs_no_patience(const Situation& s, const model::MemberName& primary);
// The end of the time in which the old primary may veto the seal undisturbed.
model::Moment end_of_grace(const Situation& s);

// Follows the leader, and polls again a little later while there is none.
Plan stand_back(const Situation& s, std::string says, std::string note = {});

// A rule of the election is written as `has<reason>, stand_back_for<reason>`.
template <Reason reason>
bool has(const Situation& s) {
  return contest(s).obstacle(reason).has_value();
}
template <Reason reason>
Plan stand_back_for(const Situation& s) {
  return stand_back(s, kNotHealthiest, *contest(s).obstacle(reason));
}

}  // namespace matriarch::rules
