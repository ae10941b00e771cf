#include "model/steps.hpp"

#include <algorithm>

namespace takeover_model {
namespace {

// Whatever can only add behaviour is done at once, which keeps the number of states down: cuts are as short,
// acknowledgements as early and a deposed primary's names as weak as they may be.
void settle(const Steps& steps, State& state, NodeId id) {
  Node& node = state.nodes[id];
  node.cut_from = node.cut_from & state.sync.fenced;
  if (!node.is_primary()) return;
  if (!steps.options.late_sync) {
    node.role.knows_version = state.sync.leader == id;
    if (state.sync.leader != id && !steps.has(Bug::kNamesBeforeRecord)) {
      node.role.names = node.role.known.weakest_names();
      node.role.names_set_at = 0;
    }
  }
  if (!steps.options.late_acknowledgements) acknowledge(state, id);
}

bool last_primary_is_alone(const Steps& steps) {
  return !steps.may_promote() && std::ranges::none_of(steps.now.nodes, [&](const Node& node) {
    return node.role.phase == Phase::kClaimed || (node.is_primary() && node.role.timeline < steps.now.last_claimed);
  });
}

void deliver_late_write(Steps& steps) {
  Sync sync = steps.now.sync;
  sync.record = steps.now.late_record;
  sync.has_offer = !sync.record.voters.empty();
  steps.write_sync(steps.add({kNobody, "the write of /sync that was given up arrives"}), sync);
}

}  // namespace

void Steps::write_sync(State& next, Sync sync, NodeId known_to) const {
  const bool votes_stay =
      (has(Bug::kVoteOfAnEarlierSeal) || has(Bug::kCommitWithoutVersion)) && sync.leader == now.sync.leader;
  next.sync = sync;
  next.has_late_write = false;
  next.late_record = {};
  for (const NodeId id : ids()) {
    Node& node = next.nodes[id];
    node.role.knows_version = id == known_to;
    if (votes_stay) continue;
    node.vote = Vote::kNone;
    node.voted_position = {};
  }
}

void Steps::write_key(State& next, NodeId holder) const {
  next.key = holder;
  for (const NodeId id : ids()) {
    Replacing& replacing = next.nodes[id].role.replacing;
    const bool tries_again = options.later_key && replacing != Replacing::kNo && id != holder;
    replacing = tries_again ? Replacing::kCommitted : Replacing::kNo;
  }
}

void expand(const Options& options, const State& state, std::vector<Successor>& successors) {
  successors.clear();
  Steps steps{options, state, successors};
  if (last_primary_is_alone(steps)) return;
  if (state.has_late_write) deliver_late_write(steps);
  seal_steps(steps);
  for (const NodeId id : steps.ids()) {
    takeover_steps(steps, id);
    promotion_steps(steps, id);
    if (state.nodes[id].is_primary()) primary_steps(steps, id);
    if (state.nodes[id].is_standby()) standby_steps(steps, id);
    fault_steps(steps, id);
  }
  for (Successor& successor : successors) {
    for (const NodeId id : steps.ids()) settle(steps, successor.state, id);
  }
}

}  // namespace takeover_model
