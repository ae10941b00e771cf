// Next steps that several rows share.
#pragma once

#include "checks/check.hpp"

namespace matriarch::checks {

// For a server that a setting keeps from its work.
Step mend_the_setting();
// For two halves that each have a store.
Step choose_one_half();
// Nothing: it needs none.
std::optional<Steps> steps_for_a_new_copy(const MemberFacts& member);

// Nothing: some member may still have data that it can use.
std::optional<Steps> steps_if_all_data_is_lost(const Look& look);

}  // namespace matriarch::checks
