// How this node reaches Kubernetes: from within a Pod, or through a kubeconfig.
#pragma once

#include <expected>
#include <string>

#include "model/names.hpp"
#include "model/settings.hpp"
#include "store/kubernetes/client.hpp"
#include "store/kubernetes/place.hpp"

namespace matriarch::node {

// The error names the file and what is wrong with it. `user_timeout` limits how long sent data may remain
// unacknowledged on a connection.
model::Result<store::kubernetes::ClientSettings> kubernetes_client_settings(const model::KubernetesSettings& settings,
                                                                            model::Milliseconds user_timeout);

// This node's place in the Kubernetes cluster.
store::kubernetes::Place kubernetes_place(const model::Settings& node, const model::KubernetesSettings& settings);

}  // namespace matriarch::node
