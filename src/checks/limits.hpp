// The parameters that must be at least as high on a standby as on its primary.
#pragma once

#include <string_view>

namespace matriarch::checks {

// For an entry of a member's pending_restart_reason.
bool lowers_a_limit(std::string_view name, std::string_view old_value, std::string_view new_value);

}  // namespace matriarch::checks
