// The parameters of which no standby may have less than its primary.
#pragma once

#include <boost/json.hpp>
#include <string_view>

namespace matriarch::checks {

// For an entry of a member's pending_restart_reason.
bool lowers_a_limit(std::string_view name, const boost::json::value& change);

}  // namespace matriarch::checks
