// What a leader writes to /sync.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// The record with which this node would be promoted.
struct SyncPlan {
  std::set<model::MemberName> voters;
  int quorum = 0;
};
SyncPlan sync_plan(const Situation& s);

// The record with this node as the leader. Every write keeps the fences that are still needed, and a primary's write
// includes its offer of a fast failover.
model::WriteSync own_record(const Situation& s, const std::set<model::MemberName>& voters, int quorum);
// The current record, whichever member is the leader, with one member's fence set or lifted.
model::WriteSync record_with_fence(const Situation& s, const model::MemberName& member, bool is_fenced);

}  // namespace matriarch::rules
