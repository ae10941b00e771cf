// Who typed a command, also behind sudo or at the dashboard: "anna@laptop".
#pragma once

#include <functional>
#include <string>

namespace matriarch::client {

// `variable` reads an environment variable, and returns "" if it is not set.
std::string actor_in(const std::function<std::string(const char*)>& variable);
// The same, from the environment of this process.
std::string own_actor();

}  // namespace matriarch::client
