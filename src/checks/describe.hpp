// The checks and the guarantees, as pages of the manual.
#pragma once

#include <string>

namespace matriarch::checks {

// They print docs/reference/checks.md and docs/reference/guarantee-checks.md.
std::string checks_as_markdown();
std::string promises_as_markdown();

}  // namespace matriarch::checks
