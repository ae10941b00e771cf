// Which of PostgreSQL's settings take effect only when it starts.
#pragma once

#include <boost/json.hpp>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace matriarch::settings {

// Returns nothing if a reload is enough, and "" if a restart is always needed. Any other text says when a restart is
// needed.
std::optional<std::string> restart_condition(std::string_view parameter);

// The settings that this change of the dynamic configuration touches and that need a restart, each with its condition.
std::map<std::string, std::string> restart_needs(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::settings
