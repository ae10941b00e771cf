// The times that a restore can reach. Pure, but for the WAL that it asks to have read: only that at the end of a
// stretch.
#pragma once

#include "operations/steps/recovery_plan.hpp"

namespace matriarch::operations {

// Along that line, the oldest first. The primary has archived up to `archived`.
std::vector<Stretch> stretches_of(const Archive& archive, const Line& line, model::Lsn archived);
// Empty: there is none since the newest backup, or it cannot be read.
std::string time_of_last_commit(const Archive& archive, const Line& line);

}  // namespace matriarch::operations
