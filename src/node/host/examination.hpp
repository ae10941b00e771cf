// What a host measures for `doctor`: {PROBE: [MEASUREMENT, ...]}, judged by checks/rows/host.cpp. A measurement that
// could not be made is {"error": WHY}. Both functions block for some seconds, and on a disk that hangs for ever.
#pragma once

#include <boost/json.hpp>

#include "checks/store_members.hpp"
#include "model/settings.hpp"
#include "settings/local.hpp"

namespace matriarch::node {

boost::json::object examine_running_node(const model::Settings& settings, const settings::LocalSource& source,
                                         const model::Cluster& cluster, const checks::StoreMembers& store_members);

// Goes by the file where there is no server to ask. Adds "timing", the times that the node would begin with.
boost::json::object examine_before_start(const std::string& file, const model::Cluster& cluster);

}  // namespace matriarch::node
