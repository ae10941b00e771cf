// What keeps a candidate from being promoted. The race, the promotion, a leader that hands over and `status` all ask
// here.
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

// The candidate's own message, which is Patroni's where Patroni has one. Nothing if this reason does not hold.
using Obstacle = std::optional<std::string>;
Obstacle obstacle(Reason reason, const Candidate& candidate, const Electorate& all);

bool may_be_promoted(const Candidate& member);
// Why a leader must not count on this member as its successor, as the leader's message.
Obstacle refusal(const Candidate& member, const Electorate& all);
// The member has all WAL up to `end`, and is fit apart from the faults in `borne`.
bool can_go_on_from(Position end, const Candidate& member, const model::Troubles& borne = {});
// `holder` was elected, and has acknowledged nothing since. So a member with all of the holder's WAL has every
// acknowledged commit (docs/reference/invariants.md S5).
bool can_stand_in_for(const Candidate& holder, const Candidate& member, const Electorate& all);
// Enough of the members that answered could succeed the leader, without the loss of an acknowledged commit, if it were
// killed at `end`.
bool can_take_over(Position end, const Electorate& all);

}  // namespace matriarch::succession
