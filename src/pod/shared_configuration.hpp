// The primary's part of `config`.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

void apply_configuration(Pod& pod, const model::Cluster& cluster);

// With one switchover. A restart that somebody's own change has made pending is left to them.
void restart_for_values(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
