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

// With this node as the leader. Every write carries the fences along that are still needed; a primary's has its offer.
model::WriteSync own_record(const Situation& s, const std::set<model::MemberName>& voters, int quorum);
// As it is, whoever leads, with one member fenced or not.
model::WriteSync record_with_fence(const Situation& s, const model::MemberName& member, bool is_fenced);

}  // namespace matriarch::rules
