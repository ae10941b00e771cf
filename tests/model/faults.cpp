// Restarts, ends of leases, and data that goes back.
#include "model/steps.hpp"

namespace takeover_model {
namespace {

// Also a key that is given back.
void end_lease(Steps& steps, NodeId id) {
  State& next = steps.add({id, "stops leading, and its key goes"});
  next.nodes[id].role = {};
  steps.write_key(next, kNobody);
}

void end_lease_in_pause(Steps& steps, NodeId id) {
  State& next = steps.add({id, "loses its key and runs on, believing in a pause"});
  next.nodes[id].role.outlived_key = true;
  steps.write_key(next, kNobody);
}

// Of agent, server or machine; also the kill of a deposed primary.
void restart(Steps& steps, NodeId id) {
  State& next = steps.add({id, "restarts"});
  Node& node = next.nodes[id];
  node.role = {};
  node.is_incomplete = steps.options.older_copies;
  if (steps.has(Bug::kCutForgottenAtRestart)) node.cut_from = {};
  if (next.key == id) steps.write_key(next, kNobody);
}

void restart_under_lease(Steps& steps, NodeId id) {
  steps.add({id, "restarts as a standby under its lease"}).nodes[id].role = {.phase = Phase::kWon};
  // The store is read between taking a key and promoting (docs/reference/invariants.md S4).
  const bool knows_it_is_deposed = steps.now.nodes[id].role.outlived_key && !steps.has(Bug::kNoReadAfterTheKey);
  if (steps.doubts_record(id) || knows_it_is_deposed) return;
  Role& role = steps.add({id, "restarts as a standby under its lease, and trusts its record"}).nodes[id].role;
  role = {.phase = Phase::kRecorded, .known = role.known};
}

// Once in a history, and never the only copy of an acknowledged commit.
void return_as_older_copy(Steps& steps, NodeId id) {
  const State& now = steps.now;
  if (now.had_older_copy || now.nodes[id].wal.length() == 0) return;
  if (steps.those([&](const Node& node) { return node.wal.contains(now.acknowledged); }).without(id).empty()) return;
  State& next = steps.add({id, "comes back as an older copy"});
  Node& node = next.nodes[id];
  node.wal = node.wal.without_last();
  node.role = {};
  node.is_incomplete = next.had_older_copy = true;
}

}  // namespace

void fault_steps(Steps& steps, NodeId id) {
  const Node& node = steps.now.nodes[id];
  const bool holds_key = steps.now.key == id;
  if (holds_key) end_lease(steps, id);
  restart(steps, id);
  if (node.is_standby() && steps.options.older_copies) return_as_older_copy(steps, id);
  if (!node.is_primary()) return;
  if (holds_key && steps.options.pause) end_lease_in_pause(steps, id);
  if (holds_key && steps.may_promote()) restart_under_lease(steps, id);
  if (steps.has(Bug::kRestartWithoutNames))
    steps.add({id, "restarts as a primary without names"}).nodes[id].role.names = {};
}

}  // namespace takeover_model
