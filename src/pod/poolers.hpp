// What the members do for the chart's poolers, which are separate Pods that run `matriarch route pgbouncer`.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Lists the poolers in this node's files, so that the node pauses them during a planned change. Returns whether a file
// has changed.
bool follow_poolers(Pod& pod);

// Runs on the primary, and removes the entry and the role of each pooler that the values no longer want.
void remove_surplus_poolers(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
