// What keeps a candidate from leading. The race, the promotion, a leader that gives way and `status` all ask here.
#pragma once

#include "succession/electorate.hpp"

namespace matriarch::succession {

enum class Reason {
  // By the records alone.
  kNotAllowed,
  kNoWatchdog,
  kOutsideFailsafe,
  kOutsideSyncSet,
  kWentBack,
  kDiverged,
  kLacksTablespace,
  kLagging,
  kTimelineUnknown,
  kTimelineBehind,
  // By the answers of the others.
  kPeerAhead,
  kPeerPreferred,
  kPeerHasSlots,
  kVotesMissing,
  kMembersSilent,
  kNotFurthest,
};

// In the candidate's own words, which are Patroni's where it has some; nothing: this reason does not hold.
using Obstacle = std::optional<std::string>;
Obstacle obstacle(Reason reason, const Candidate& candidate, const Electorate& all);

bool may_be_promoted(const Candidate& member);
// Why a leader must not count on this member to take over, in the leader's words.
Obstacle refusal(const Candidate& member, const Electorate& all);
// It has everything up to there, and is fit but for what is `borne`.
bool can_go_on_from(Position end, const Candidate& member, const model::Troubles& borne = {});
// `holder` was elected, and has confirmed nothing since. So a member with all its WAL has every confirmed commit
// (docs/reference/invariants.md S5).
bool can_stand_in_for(const Candidate& holder, const Candidate& member, const Electorate& all);
// Enough of those who answered could, without the loss of a confirmed commit, if the leader were killed at `end`.
bool can_take_over(Position end, const Electorate& all);

}  // namespace matriarch::succession
