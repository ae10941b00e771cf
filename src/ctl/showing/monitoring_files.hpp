// The files of Prometheus and Grafana that `generate` prints. Pure.
#pragma once

#include <string>

#include "routers/members.hpp"

namespace matriarch::ctl {

// Prometheus rules for this cluster and its members.
std::string alert_rules(const routers::RoutedCluster& cluster);

// A dashboard to import into Grafana, as JSON. It shows any cluster, this one first.
std::string grafana_dashboard(const std::string& scope);

}  // namespace matriarch::ctl
