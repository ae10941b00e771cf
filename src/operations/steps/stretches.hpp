// The times that a restore can reach. Pure, but for the WAL that it asks to have read: only that beside a gap.
#pragma once

#include "operations/steps/recovery_plan.hpp"

namespace matriarch::operations {

// Along that line, the oldest first. The primary has archived up to `archived`.
std::vector<Stretch> stretches_of(const Archive& archive, const Line& line, model::Lsn archived);

}  // namespace matriarch::operations
