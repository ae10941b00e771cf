// Whether another member could take over if the leader stepped down.
#pragma once

#include "rules/engine/peers.hpp"

namespace matriarch::rules {

struct Successors {
  enum class Answer { kYes, kNo, kAsk, kWait } answer = Answer::kNo;
  Names ask;                       // the members to poll, for kAsk
  std::vector<std::string> notes;  // why members were refused
};
// The members that are asked whether they could take over.
Names candidates(const Situation& s, bool exclude_candidate);
// Whether another member could be promoted if this node released the lease. `exclude_candidate` means that the
// requested candidate is known to be unable.
Successors successors(const Situation& s, bool exclude_candidate);
// For a leader that cannot serve at all, a member that would serve in part is good enough.
Successors successors_in_need(const Situation& s, bool exclude_candidate);
// The same, for a leader that steps down because of this fault.
Successors successors_without(const Situation& s, model::TroubleKind trouble);
// True if some standby has all of this node's WAL, and has no faults except those in `borne`.
bool somebody_can_go_on_from_here(const Situation& s, const model::Troubles& borne = {});

// For a lock holder whose server has died or is in crash recovery. With synchronous replication every acknowledged
// commit is on a synchronous standby, so the holder steps down, unless the primary has changed too often. Otherwise it
// steps down only if primary_start_timeout is 0, or its server has hung again.
bool prefers_to_give_way(const Situation& s);

int changes_too_many(const Situation& s);

}  // namespace matriarch::rules
