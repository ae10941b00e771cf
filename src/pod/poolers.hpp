// The members' part in the chart's poolers. Those are Pods of their own, which run `matriarch route pgbouncer`.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Names the poolers in this node's files, so that it pauses them in a planned change. Returns whether a file has
// changed.
bool follow_poolers(Pod& pod);

// On the primary: takes away the entry and the role of each pooler that the values do not want any more.
void remove_surplus_poolers(Pod& pod, const model::Cluster& cluster);

}  // namespace matriarch::pod
