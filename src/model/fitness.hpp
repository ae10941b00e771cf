// The single judgement of whether a member can serve, and how well. It is used by the choice of synchronous standbys,
// by the leader race, by a leader that steps down, and by `status`.
#pragma once

#include "model/trouble.hpp"

namespace matriarch::model {

// From the best to the worst.
enum class Fitness {
  kFit,
  kImpaired,  // another member is the better choice, but a primary stays
  kUnfit,     // commits fail, or soon will: a primary hands over
  kStalled,   // and a clean stop would hang: a primary is killed
};
BOOST_DESCRIBE_ENUM(Fitness, kFit, kImpaired, kUnfit, kStalled)

Fitness fitness_of(TroubleKind kind);
Fitness fitness_of(const Troubles& troubles);

// The faults that make a member less than fit, except for the kinds in `borne`.
Troubles handicaps_of(const Troubles& troubles, const Troubles& borne = {});

// The faults with which a leader still serves in part, for example without one database. A successor that has them too
// is no worse; otherwise one such fault on all members would forbid every switchover.
Troubles bearable_of(const Troubles& troubles);
// One fault of each such kind.
Troubles all_bearable();

}  // namespace matriarch::model
