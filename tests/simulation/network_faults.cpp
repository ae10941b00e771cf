// Between the nodes, and the store.
#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "simulation/faults.hpp"
#include "simulation/healing.hpp"

namespace matriarch::simulation {
namespace {

void isolate_for(Scene& scene, const SimNode& node, Milliseconds time) {
  scene.network.isolate(node.id(), scene.modes.nodes);
  scene.after(time, [&scene] { scene.network.heal(); });
}

// The last renewals before the cut were granted earlier than their answers came.
void late_answers(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  const Milliseconds lateness = dice.between(Milliseconds(50), Milliseconds(450));
  const Milliseconds away = dice.between(Milliseconds(3'000), Milliseconds(10'000));
  scene.say(-1, fmt::format("{}: answers come {} ms late", node.name(), lateness.count()));
  scene.network.set_lateness(node.id(), lateness);
  scene.after(dice.between(Milliseconds(500), Milliseconds(3'000)), [&scene, &node, away] {
    scene.network.set_lateness(node.id(), Milliseconds(0));
    if (scene.faults_are_over) return;
    scene.say(-1, node.name() + ": isolated");
    isolate_for(scene, node, away);
  });
}
void isolate(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  scene.say(-1, node.name() + ": isolated");
  isolate_for(scene, node, dice.between(Milliseconds(100), Milliseconds(20'000)));
}
void cut_one_way(Scene& scene, Random& dice) {
  const SimNode& from = scene.some_node(dice);
  const SimNode& to = scene.some_node(dice);
  scene.say(-1, fmt::format("nothing passes from {} to {}", from.name(), to.name()));
  scene.network.cut(from.id(), to.id());
  scene.after(dice.between(Milliseconds(100), Milliseconds(20'000)), [&scene] { scene.network.heal(); });
}
// Two sides, each whole in itself: the store lives on with whoever has its majority.
void split(Scene& scene, Random& dice) {
  const SimNode& first = scene.target(dice);
  std::set<NodeId> side{first.id()};
  for (const auto& node : scene.nodes) {
    if (dice.chance(0.4)) side.insert(node->id());
  }
  std::string names;
  for (const NodeId id : side) names += " " + scene.nodes[static_cast<std::size_t>(id)]->name();
  scene.say(-1, "cut off together:" + names);
  for (const NodeId here : side) {
    for (const auto& there : scene.nodes) {
      if (side.contains(there->id())) continue;
      scene.network.cut(here, there->id());
      scene.network.cut(there->id(), here);
    }
  }
  scene.after(dice.between(Milliseconds(100), Milliseconds(20'000)), [&scene] { scene.network.heal(); });
}
void slow_network(Scene& scene, Random& dice) {
  scene.say(-1, "the network is slow and loses messages");
  scene.network.set_loss(0.05);
  scene.network.set_slowness(dice.between(Milliseconds(1), Milliseconds(60)));
  scene.after(dice.between(Milliseconds(500), Milliseconds(10'000)), [&scene] {
    scene.network.set_loss(0);
    scene.network.set_slowness(Milliseconds(0));
  });
}

// ---- the store -----------------------------------------------------------------------------------------------------

void depose_until(Scene& scene, NodeId wanted, int tries) {
  if (tries == 0 || scene.faults_are_over || scene.raft.leader() == wanted) return;
  scene.raft.depose(Milliseconds(1'500));
  scene.after(Milliseconds(400), [&scene, wanted, tries] { depose_until(scene, wanted, tries - 1); });
}
// Now and then to a node that the primary's does not hear, while others hear both: who was deposed learns of it late.
void store_hiccup(Scene& scene, Random& dice) {
  scene.say(-1, "the store loses its leader");
  const SimNode* primary = scene.leader();
  const SimNode& next = scene.some_node(dice);
  if (!primary || primary == &next || !dice.chance(0.5)) return scene.raft.depose();
  scene.say(-1, fmt::format("... until {} leads it, which {} does not reach", next.name(), primary->name()));
  scene.network.cut(primary->id(), next.id());
  scene.network.cut(next.id(), primary->id());
  scene.after(Milliseconds(8'000), [&scene] { scene.network.heal(); });
  depose_until(scene, next.id(), 12);
}
// Commits take long, and the leader is away for about as long as a lease lasts: an expiry and a renewal meet in the log.
void slow_store(Scene& scene, Random& dice) {
  scene.raft.set_commit_time(std::chrono::milliseconds(dice.between(20, 300)));
  scene.say(-1, "the store's disk is slow");
  scene.after(dice.between(Milliseconds(1'000), Milliseconds(12'000)), [&scene] { scene.raft.set_commit_time(RaftModel::kUsualCommit); });
  const SimNode* leader = scene.leader();
  if (!leader || !dice.chance(0.5)) return;
  scene.say(-1, leader->name() + ": isolated for about a ttl");
  isolate_for(scene, *leader, dice.between(Milliseconds(800), Milliseconds(2'200)));
}

// The whole store is away, for less than a lease or for many; now and then the network has its part in it.
void store_outage(Scene& scene, Random& dice) {
  constexpr std::pair<int, int> kLengths[] = {{50, 500}, {500, 3'000}, {3'000, 12'000}, {12'000, 50'000}};
  const auto& [shortest, longest] = kLengths[dice.between(0, 3)];
  const Milliseconds away = dice.between(Milliseconds(shortest), Milliseconds(longest));
  scene.say(-1, fmt::format("the store answers nobody for {} ms", away.count()));
  scene.raft.answer_nobody(true);
  scene.after(away, [&scene] {
    scene.say(-1, "the store answers again");
    scene.raft.answer_nobody(false);
  });
  if (!dice.chance(0.4)) return;
  // At once, or just before the store is back for the others.
  const SimNode& node = scene.target(dice);
  const Milliseconds later = dice.chance(0.4) ? Milliseconds(0) : away - std::min(away, dice.between(Milliseconds(1), Milliseconds(1'500)));
  const Milliseconds time = dice.between(Milliseconds(100), away + Milliseconds(2'000));
  scene.after(later, [&scene, &node, time] {
    if (scene.faults_are_over) return;
    scene.say(-1, node.name() + ": isolated meanwhile");
    isolate_for(scene, node, time);
  });
}

// A machine is set back to a snapshot, and with it its copy of the store: it has forgotten what it had acknowledged. Meanwhile another lacked it,
// and when the two meet the rest may be away.
void old_store(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  const SimNode& behind = scene.some_node(dice);
  const SimNode& away = scene.some_node(dice);
  const Milliseconds later = dice.between(Milliseconds(300), Milliseconds(8'000));
  const Milliseconds down = dice.between(Milliseconds(100), Milliseconds(3'000));
  const bool others_are_cut_off = dice.chance(0.6);
  scene.say(-1, node.name() + ": its consensus directory is copied");
  if (others_are_cut_off && &behind != &node) isolate_for(scene, behind, later + down);
  scene.after(later, [&scene, &node, &behind, &away, down, others_are_cut_off, copy = scene.raft.copy_of(node.id())] {
    if (scene.faults_are_over || scene.raft.somebody_has_gone_back()) return;  // two of three would need `store recover`
    scene.say(-1, node.name() + ": power cut; it comes back with that copy");
    node.power_cut();
    scene.raft.go_back(node.id(), copy);
    scene.after(down, [&node] { node.start_service(); });
    if (!others_are_cut_off || &away == &node || &away == &behind) return;
    scene.after(down, [&scene, &away] {
      if (!scene.faults_are_over) isolate_for(scene, away, Milliseconds(4'000));
    });
  });
}

// An operator goes back to a backup: everything since is lost, and every lease ends.
void restored_store(Scene& scene, Random& dice) {
  if (!scene.raft.cluster()->system_id()) return;  // nobody restores an empty one
  scene.say(-1, "the store is saved");
  scene.after(dice.between(Milliseconds(100), Milliseconds(40'000)), [&scene, snapshot = scene.raft.machine().snapshot()] {
    if (scene.faults_are_over) return;
    scene.say(-1, "the store is restored from what was saved");
    scene.restore_store(snapshot);
  });
}

// It names the former primary, which comes back while its successor is away.
void forgotten_failover(Scene& scene, Random& dice) {
  SimNode* former = scene.leader();
  if (!what_is_not_healed(scene).empty() || !scene.configuration().synchronous() || !scene.modes.patronis.empty()) return;
  scene.say(-1, "the store is saved, and " + former->name() + " loses power");
  former->power_cut();
  const Milliseconds failover = scene.longest_ttl + Milliseconds(3'000), off = dice.between(Milliseconds(3'000), Milliseconds(20'000));
  scene.after(failover + Milliseconds(100), [former] { former->start_service(); });
  scene.after(failover, [&scene, off, snapshot = scene.raft.machine().snapshot()] {
    SimNode* successor = scene.leader();
    if (scene.faults_are_over || !successor) return;
    scene.say(-1, "the store is restored to before the failover, and " + successor->name() + " loses power");
    scene.restore_store(snapshot);
    scene.after(Milliseconds(50), [successor] { successor->power_cut(); });
    scene.after(off, [successor] { successor->start_service(); });
  });
}

// The cluster moves to a store that knows nothing: everything stops, and comes up again in any order, but the nodes with data first
// (SimNode::would_create_another_cluster).
void new_store(Scene& scene, Random& dice) {
  // The servers would run on without anybody who knows of them.
  const bool is_paused = std::any_of(scene.nodes.begin(), scene.nodes.end(), [](const auto& node) { return node->is_paused(); });
  if (scene.configuration().pause || is_paused) return;
  scene.say(-1, "the cluster moves to an empty store");
  scene.stage.nobody_starts_before = scene.world.now() + Milliseconds(8'000);
  for (auto& node : scene.nodes) {
    node->stop_service();
    scene.after(dice.between(Milliseconds(8'000), Milliseconds(10'000)), [&node] { node->start_service(); });
  }
  scene.after(Milliseconds(6'000), [&scene] {
    if (!scene.faults_are_over) scene.restore_store(consensus::machine::Machine().snapshot());
  });
}

}  // namespace

const std::vector<Fault>& network_faults() {
  static const std::vector<Fault> faults{
      {"node isolated", isolate},
      {"one-way cut", cut_one_way},
      {"split", split},
      {"slow, lossy network", slow_network},
      {"late answers, then isolated", late_answers},
      {"store hiccup", store_hiccup},
      {"slow store", slow_store},
      {"store outage", store_outage},
      {"store from the past", old_store},
      {"restored store", restored_store},
      {"forgotten failover", forgotten_failover},
      {"new store", new_store},
  };
  return faults;
}

}  // namespace matriarch::simulation
