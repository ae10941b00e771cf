// Runs on the primary, and applies `config` of the values to the dynamic configuration.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

void apply_configuration(Pod& pod, const model::Cluster& cluster);

// True if there are as many members that are the leader or are streaming as there are wanted Pods.
bool all_serve(Pod& pod, const model::Cluster& cluster);

// Ignores a restart that is pending because of a change that the user made outside the values.
bool needs_restart(Pod& pod, const model::Cluster& cluster);
// Does a rolling restart with one switchover. For a lowered limit it restarts one member in place, starting with the
// primary.
void restart_for_values(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
