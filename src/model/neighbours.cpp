#include "model/neighbours.hpp"

#include <algorithm>

namespace matriarch::model {

// What tells no version at all is garbage, and no Patroni.
Neighbours neighbours_in(const Cluster& cluster) {
  const bool has_patroni = std::any_of(cluster.members.begin(), cluster.members.end(), [](const auto& entry) {
    return !entry.second.version.empty() && !entry.second.runs_matriarch();
  });
  return has_patroni ? Neighbours::kPatroni : Neighbours::kMatriarch;
}

}  // namespace matriarch::model
