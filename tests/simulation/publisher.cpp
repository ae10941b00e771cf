#include "simulation/publisher.hpp"

namespace matriarch::simulation {

void Publisher::send() {
  if (!scene_.modes.has_publisher) return;
  for (const auto& node : scene_.nodes) {
    SimInstance& server = scene_.instance_of(*node);
    if (!server.may_write() || dice_.chance(0.5)) continue;
    Worker& worker = workers_[node->id()];
    if (std::exchange(worker.postmaster, server.postmaster()) != server.postmaster()) worker.unconfirmed.clear();
    confirm(server, worker);
    if (const auto applied = server.commit_without_waiting()) worker.unconfirmed.push_back(*applied);
  }
}

// While commits wait for standbys, a confirmation is a promise like a confirmed commit (S27).
void Publisher::confirm(SimInstance& server, Worker& worker) {
  const auto released = server.released_up_to();
  std::erase_if(worker.unconfirmed, [&](const Position& row) {
    if (!released) return true;
    if (row.lsn > *released && !scene_.options.bugs.subscription_confirms_early) return false;
    scene_.wal.acknowledge(row, server.node(), true);
    return true;
  });
}

}  // namespace matriarch::simulation
