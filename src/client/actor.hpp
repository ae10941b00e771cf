// Who typed a command, also behind sudo or at the dashboard: "anna@laptop".
#pragma once

#include <functional>
#include <string>

namespace matriarch::client {

// `variable` reads the environment; empty: not set.
std::string actor_in(const std::function<std::string(const char*)>& variable);
// By the environment of this process.
std::string own_actor();

}  // namespace matriarch::client
