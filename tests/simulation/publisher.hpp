// A server outside that the cluster subscribes to. It never sends again what was confirmed to it.
#pragma once

#include <map>
#include <vector>

#include "simulation/scene.hpp"

namespace matriarch::simulation {

class Publisher {
 public:
  explicit Publisher(Scene& scene) : scene_(scene), dice_(stream(scene.options.seed, "publisher")) {}

  // Now and then: whoever may write applies a row without waiting, and confirms earlier ones.
  void send();

 private:
  struct Worker {
    std::uint64_t postmaster = 0;
    std::vector<Position> unconfirmed;
  };
  void confirm(SimInstance& server, Worker& worker);

  Scene& scene_;
  Random dice_;
  std::map<NodeId, Worker> workers_;
};

}  // namespace matriarch::simulation
