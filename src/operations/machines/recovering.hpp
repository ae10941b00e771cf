// The rows that plan a recovery: for a restore, beside the cluster or in its place, and for the trial of a backup.
#pragma once

#include "operations/machines/members.hpp"

namespace matriarch::operations {

Recovering& recovering_of(const Turn& turn);
Aim aim_of(const Turn& turn);
inline constexpr Whom kTheChosenMember{"the chosen member",
                                       [](const Turn& turn) { return Words{recovering_of(turn).member}; }};
// Throws Failure unless it is among the members.
void require_member(const Turn& turn, const std::string& name);

// Writes to `into` what the primary says of itself; without a primary, the little that the store knows.
Rows describe_cluster(PrimaryFacts& (*into)(const Turn&));
// Leaves the plan in the aim. A primary is not needed; if there is one, it is asked to archive only what the target
// needs and the repository lacks.
Rows find_recovery_plan();

}  // namespace matriarch::operations
