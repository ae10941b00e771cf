#include "simulation/sites.hpp"

#include <algorithm>

namespace matriarch::simulation {
namespace {

bool is_primary(const SimInstance& instance) { return instance.is_running() && !instance.in_recovery(); }

// WAL that has everything which any node of the cluster has, if there is one. Else it may end on a branch that was left: then the other site
// begins a timeline of a number that this one has too, as after a disaster.
Position end_of_wal(const Scene& scene) {
  Position end;
  for (const auto& node : scene.nodes) {
    const Position here = scene.instances[static_cast<std::size_t>(node->id())]->disk().position;
    if (end.branch < 0 || scene.wal.includes(here, end)) end = here;
  }
  return end;
}

bool leads_as_standby(const SimNode& node) {
  const auto last = node.snapshot();
  return last && last->decision.rule == "lead-standby-cluster";
}

// This cluster is to follow: once it is led by a standby, none of its servers writes, and its WAL has arrived, the other site leads.
void take_over(Scene& scene) {
  SimInstance& outside = scene.outside();
  const SimNode* leader = scene.leader();
  const bool somebody_writes = std::any_of(scene.nodes.begin(), scene.nodes.end(), [&](const auto& node) {
    const SimInstance& instance = scene.instance_of(*node);
    return is_primary(instance) || instance.is_promoting();
  });
  if (is_primary(outside) || somebody_writes || !leader || !leads_as_standby(*leader)) return;
  if (!outside.is_running()) return outside.start();
  if (!outside.accepts_connections()) return;
  scene.say(-1, "the other site takes over");
  outside.receive_all(end_of_wal(scene));
  outside.promote();
}

// This cluster leads: the other site is a standby of whoever leads it, copied anew where its WAL does not fit.
void follow(Scene& scene) {
  const SimNode* leader = scene.leader();
  if (!leader || !is_primary(scene.instance_of(*leader))) return;
  SimInstance& outside = scene.outside();
  const auto& source = scene.instance_of(*leader).disk();
  const model::Upstream upstream{.name = model::MemberName(leader->name()), .host = leader->name()};
  const bool fits = outside.disk().initialized && outside.disk().is_standby && scene.wal.includes(source.position, outside.disk().position);
  if (!fits) {
    outside.sigkill_all();
    outside.disk() = source;
    outside.disk().is_standby = outside.disk().clean_shutdown = true;
    outside.disk().sync_names.clear();
  }
  const bool has_moved = outside.disk().upstream != upstream;
  outside.disk().upstream = upstream;
  if (!outside.is_running()) outside.start();
  else if (has_moved) outside.reconnect();
}

void tend(Scene& scene) {
  if (!scene.leader()) return scene.after(Milliseconds(700), [&scene] { tend(scene); });
  if (scene.configuration().standby_cluster) take_over(scene);
  else follow(scene);
  scene.after(Milliseconds(700), [&scene] { tend(scene); });
}

}  // namespace

void open_second_site(Scene& scene) {
  if (!scene.modes.has_second_site) return;
  SimInstance& outside = scene.outside();
  if (scene.modes.dynamic.contains("standby_cluster")) {
    outside.disk() = {.initialized = true, .system_id = "7000000000000000001", .position = {scene.wal.begin_cluster(outside.node(), 1'000'000), 1'000'000}};
    outside.disk().clean_shutdown = true;
    outside.start();
  }
  tend(scene);
}

void change_site(Scene& scene, Random&) {
  if (!scene.modes.has_second_site || !scene.outside().disk().initialized) return;
  const bool follows = scene.configuration().standby_cluster.has_value();
  if (!follows && is_primary(scene.outside())) return;  // it has not begun to follow this one yet
  scene.say(-1, follows ? "this site is to lead" : "this site is to follow the other one");
  boost::json::value section = nullptr;
  if (!follows) section = boost::json::object{{"host", "outside"}, {"port", 5432}};
  for (auto& node : scene.nodes) {
    if (!node->takes_requests()) continue;
    node->ask({.kind = ports::Request::Kind::kPatchConfig, .body = {{"standby_cluster", section}}});
    return;
  }
}

}  // namespace matriarch::simulation
