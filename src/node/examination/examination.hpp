// Takes the measurements of checks/measurements.hpp. Both functions block for some seconds, and forever if a disk
// hangs.
#pragma once

#include <boost/json.hpp>

#include "checks/store_members.hpp"
#include "model/settings.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

boost::json::object examine_running_node(const model::Settings& settings, const settings::LocalSource& source,
                                         const model::Cluster& cluster, const checks::StoreMembers& store_members);

// Uses the configuration file, since there is no server to query.
boost::json::object examine_before_start(const std::string& file, const model::Cluster& cluster);

}  // namespace matriarch::node
