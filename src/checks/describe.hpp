// The table of checks, for readers.
#pragma once

#include <string>

namespace matriarch::checks {

// docs/checks.md.
std::string checks_as_markdown();
std::string promises_as_markdown();

}  // namespace matriarch::checks
