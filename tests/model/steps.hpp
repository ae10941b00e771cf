// All that can happen next. There is no clock: any node may be as slow as it likes.
#pragma once
#include <ranges>
#include <vector>

#include "model/options.hpp"
#include "model/state.hpp"

namespace takeover_model {

// A line of a counterexample. In the text, '#' stands for the number and '$' for the set.
struct Label {
  NodeId actor = kNobody;
  const char* text = "";
  int number = 0;
  NodeSet set;
};

struct Successor {
  Label label;
  State state;
};

// Replaces the content of `successors`.
void expand(const Options& options, const State& state, std::vector<Successor>& successors);

// Collects the steps that lead out of one state.
struct Steps {
  const Options& options;
  const State& now;
  std::vector<Successor>& found;

  // A copy of `now` for the step to change; valid until the next call.
  State& add(const Label& label) {
    found.push_back({label, now});
    return found.back().state;
  }
  bool has(Bug bug) const { return options.bug == bug; }
  bool may_promote() const { return now.last_claimed <= options.promotions; }
  bool doubts_record(NodeId id) const {
    return options.late_sync && (now.has_late_write || !now.nodes[id].role.knows_version);
  }
  auto ids() const { return std::views::iota(NodeId{0}, options.nodes); }
  int subsets() const { return 1 << options.nodes; }
  NodeSet those(auto predicate) const {
    NodeSet set;
    for (const NodeId id : ids()) {
      if (predicate(now.nodes[id])) set = set.with(id);
    }
    return set;
  }

  // Every write of the store goes through these: they void what was guarded by the version before.
  void write_sync(State& next, Sync sync, NodeId known_to = kNobody) const;
  void write_key(State& next, NodeId holder) const;
};

void seal_steps(Steps& steps);
void takeover_steps(Steps& steps, NodeId id);
void promotion_steps(Steps& steps, NodeId id);
void primary_steps(Steps& steps, NodeId id);
void standby_steps(Steps& steps, NodeId id);
void fault_steps(Steps& steps, NodeId id);

// What `sync_plan` may give a new leader, in strict mode or not.
std::vector<Record> first_records(const Steps& steps, NodeId leader);

// The primary reports every sufficiently confirmed commit to its client.
void acknowledge(State& state, NodeId primary);

}  // namespace takeover_model
