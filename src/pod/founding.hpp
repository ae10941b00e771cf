// Whether a Pod that is no member may found the cluster, and with which data.
#pragma once

#include "pod/pod.hpp"

namespace matriarch::pod {

// Empty: it may, together with all Pods that are wanted. It asks the repository, which may take minutes.
std::string why_not_to_found(Pod& pod, const model::Settings& settings);

// restoreFrom, as long as no cluster of this release has served with it in its values; else empty.
std::string pending_restore(Pod& pod);
// On the primary: what Pods must know that have lost all volumes.
void note_for_founding(Pod& pod, const model::Cluster& cluster);

// Fits the node's file to a pending restore. The first Pod recovers the data, and no other may initialize the cluster.
void prepare_restore(Pod& pod, json::object& node, const model::Settings& settings);

}  // namespace matriarch::pod
