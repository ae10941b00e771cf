// Another program, run to its end on the router's host.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace matriarch::ctl {

// What went wrong, if anything did. It gets 30 s and a session of its own, so that nothing of it is left behind.
std::optional<std::string> run_tool(std::vector<std::string> argv);

}  // namespace matriarch::ctl
