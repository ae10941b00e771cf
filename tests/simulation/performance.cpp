#include "simulation/performance.hpp"

#include "simulation/digest.hpp"
#include "simulation/faults.hpp"
#include "simulation/sites.hpp"

namespace matriarch::simulation {

Performance::Performance(const Options& options) : scene(options), monitors(scene), subscriber(scene), publisher(scene) {
  scene.stage.decided = [this](NodeId node, const model::Observation& seen, const model::Decision& decision) {
    monitors.decided(node, seen, decision);
    scene.report.digest = digest_with(scene.report.digest, node, seen.now, decision);
    spring_ambushes(scene, node, decision);
  };
  scene.stage.promotes = [this](NodeId node, bool may_lose) { monitors.promotes(node, {.may_lose = may_lose}); };
  scene.raft.on_change([this] {
    monitors.store_changed();
    for (auto& node : scene.nodes) node->view_changed();
  });
}

void Performance::begin() {
  began_ = scene.world.now();
  open_second_site(scene);
  for (auto& node : scene.nodes) node->start_service();
  schedule_clients();
}

// Clients try every node: whoever lets them write gets a commit.
void Performance::schedule_clients() {
  scene.after(scene.world.random().between(Milliseconds(20), Milliseconds(240)), [this] {
    for (auto& instance : scene.instances) instance->client_commit();
    subscriber.read();
    publisher.send();
    schedule_clients();
  });
}

bool Performance::step(Instant end) {
  const bool was_one = scene.world.step(end);
  if (was_one) monitors.after_step();
  return was_one;
}

Report Performance::report() {
  Report& report = scene.report;
  report.steps = scene.world.steps();
  report.commits = scene.wal.commits().size();
  report.late_commits = scene.wal.late_commits();
  report.elections = scene.raft.elections();
  report.virtual_time = std::chrono::duration_cast<Milliseconds>(scene.world.now() - began_);
  return report;
}

}  // namespace matriarch::simulation
