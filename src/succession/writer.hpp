// Which leader wrote a timeline. That leader's own WAL on the timeline is not a diverged history.
#pragma once

#include "model/memory.hpp"
#include "succession/candidate.hpp"

namespace matriarch::succession {

// The first leader seen on a timeline counts: a successor calls itself the primary before it has a timeline of its own.
inline bool is_new_writer(const model::Member& leader, const model::Predecessors& known) {
  return leader.role == "primary" && leader.timeline > known.timeline;
}
inline void note_writer(const model::Member& leader, model::Predecessors& known) {
  known.writer = leader.name;
  known.timeline = leader.timeline;
}

// The writer of the timeline that this member is on; empty if unknown.
inline model::MemberName writer_for(const Candidate& member, const model::Predecessors& known) {
  return known.timeline == member.at.timeline ? known.writer : model::MemberName();
}

}  // namespace matriarch::succession
