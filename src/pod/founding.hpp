// Decides whether a Pod that is not a member may found the cluster, and with which data.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// An empty result means that it may, together with all wanted Pods. Queries the repository, which can take minutes.
std::string why_not_to_found(Pod& pod, const model::Settings& settings);

// Returns restoreFrom until a cluster of this release has been in service with that value, and an empty string
// afterwards.
std::string pending_restore(Pod& pod);
// Runs on the primary, and records what the Pods need to know if all volumes are lost.
void note_for_founding(Pod& pod, const model::Cluster& cluster);

// Adapts the node's file to a pending restore. The first Pod recovers the data, and no other Pod may initialize the
// cluster.
void prepare_restore(Pod& pod, json::object& node, const model::Settings& settings);

}  // namespace matriarch::pod
