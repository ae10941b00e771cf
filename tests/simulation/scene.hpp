// The cluster of one run, with what faults, operators and checks need to work on it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "model/settings.hpp"
#include "simulation/modes.hpp"
#include "simulation/sim_node.hpp"
#include "simulation/simulation.hpp"

namespace matriarch::simulation {

// A fault that waits until some node has fired a rule.
struct Ambush {
  std::string_view rule;
  std::chrono::microseconds delay;
  Random dice;
};

class Scene {
 public:
  explicit Scene(const Options& options);

  const Options options;
  Report report;
  World world;
  const Modes modes;
  Network network;
  RaftModel raft;
  Wal wal;
  Stage stage;          // before the nodes, which use it to their end
  Instances instances;  // of the nodes in their order, then the primary outside that a standby cluster follows
  Nodes nodes;

  bool faults_are_over = false;
  Instant no_faults_before{};       // while one is under way that is answered only alone
  Milliseconds longest_ttl{2'000};  // that was ever asked for

  void say(NodeId node, std::string text);  // -1: the world
  void violation(std::string what);

  SimInstance& instance_of(const SimNode& node) { return *instances[static_cast<std::size_t>(node.id())]; }
  SimInstance& outside() { return *instances.back(); }
  SimNode* find(const std::string& name) const;
  SimNode* leader() const;  // by the leader key
  SimNode& some_node(Random& dice) { return *dice.one_of(nodes); }
  std::vector<Ambush> ambushes;
  SimNode* next_target = nullptr;  // of the fault that strikes now; null: whom it likes
  // Whom faults prefer.
  SimNode& target(Random& dice) {
    if (next_target) return *next_target;
    SimNode* leading = leader();
    return leading && dice.chance(0.6) ? *leading : some_node(dice);
  }

  // Nodes that behave as Patroni's take their time.
  Milliseconds patience(Milliseconds usual) const { return modes.patronis.empty() ? usual : 3 * usual; }

  // In force by the store; the last good one.
  const model::DynamicSettings& configuration();

  void after(Milliseconds delay, std::function<void()> action) { world.at(world.now() + delay, kNobody, std::move(action)); }
  // An operator's hand in the store, past every rule; nothing: the key is deleted. Repeated until it is done.
  void write_by_hand(std::string key, std::optional<std::string> value);
  void restore_store(const std::string& snapshot);
  // Maintenance ends: asked for until it is so.
  void resume();
  // The system identifier in the store is that of the cluster again.
  void restore_identity();
  // A leader key without a lease, which nobody but an operator can take away.
  void drop_eternal_leader();

 private:
  void commit_by_hand(consensus::machine::Body body, bool is_vital);

  model::DynamicSettings configuration_;
  model::Revision configuration_read_;
};

}  // namespace matriarch::simulation
