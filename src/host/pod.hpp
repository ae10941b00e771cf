// Whether this is a Pod of the Helm chart.
#pragma once

#include "settings/environment.hpp"

namespace matriarch::host {

// The chart sets it to the name of the release.
inline constexpr const char* kReleaseVariable = "CHART_RELEASE";

inline bool is_pod_of_chart(const settings::Environment& environment) {
  return !settings::variable(environment, kReleaseVariable).empty();
}

}  // namespace matriarch::host
