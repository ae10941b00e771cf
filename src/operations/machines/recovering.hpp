// The rows that plan a recovery: for a restore, to a temporary instance or in place, and for a restore test.
#pragma once

#include "operations/machines/members.hpp"

namespace matriarch::operations {

Recovering& recovering_of(const Turn& turn);
Aim aim_of(const Turn& turn);
inline constexpr Whom kTheChosenMember{"the chosen member",
                                       [](const Turn& turn) { return Words{recovering_of(turn).member}; }};
// Throws Failure unless `name` is one of the operation's members.
void require_member(const Turn& turn, const std::string& name);

// Writes the primary's description of itself to `into`. Without a primary, writes the little that the store knows.
Rows describe_cluster(PrimaryFacts& (*into)(const Turn&));
// Leaves the plan in the Aim. No primary is needed. If there is one, it is asked to archive only the WAL that the
// target needs and the repository lacks.
Rows find_recovery_plan();

}  // namespace matriarch::operations
