// The connection methods, for `route`, `status --json` and the dashboard.
#pragma once

#include "checks/facts.hpp"

namespace matriarch::ctl {

// For each port: name, program, host, port, leads_to, clients, waiting. The last three are what the router has reported
// to the primary, or null.
boost::json::array ways_in_json(const checks::Facts& facts);
std::string ways_in_text(const checks::Facts& facts);

}  // namespace matriarch::ctl
