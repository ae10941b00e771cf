// The primary's part of `config`.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

void apply_configuration(Pod& pod, const model::Cluster& cluster);

// As many members as there are to be Pods lead or stream.
bool all_serve(Pod& pod, const model::Cluster& cluster);

// A restart that somebody's own change has made pending is left to them.
bool needs_restart(Pod& pod, const model::Cluster& cluster);
// With one switchover. For a lowered limit it restarts one member in place, the primary first.
void restart_for_values(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
