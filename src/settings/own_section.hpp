// The keys below `matriarch` in a node's file that depend on other keys: users, poolers and the virtual IP.
#pragma once

#include <boost/json.hpp>

#include "model/settings.hpp"
#include "settings/complaint.hpp"

namespace matriarch::settings {

// REQUIRES: `restapi` and `postgresql` were read.
void read_own_section(const boost::json::object& local, model::Settings& settings, Complaints& complaints);

}  // namespace matriarch::settings
