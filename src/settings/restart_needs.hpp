// Which of PostgreSQL's settings take effect only when it starts.
#pragma once

#include <boost/json.hpp>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace matriarch::settings {

// Nothing: a reload is enough. Else when a restart is needed, in words; empty: always.
std::optional<std::string> restart_condition(std::string_view parameter);

// Those that a change of the dynamic configuration touches, each with its condition.
std::map<std::string, std::string> restart_needs(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::settings
