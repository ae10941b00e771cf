// The race for a free key, and the way from any key to a primary.
#include "model/steps.hpp"

namespace takeover_model {
namespace {

bool pause_forbids_race(const Steps& steps) {
  if (steps.has(Bug::kRaceBesidePausedPrimary)) return false;
  const Sync& sync = steps.now.sync;
  const NodeSet harmless = steps.has(Bug::kRaceOnASealInPause) ? sync.fenced : sync.deposed();
  return !(steps.those([](const Node& node) { return node.role.outlived_key; }) - harmless).empty();
}

// Enough complete members of /sync, or else every node. The candidate is among its supporters.
bool is_elected(const Steps& steps, NodeId id, NodeSet supporters) {
  if (steps.options.older_copies && supporters.size() == steps.options.nodes) return true;
  const Sync& sync = steps.now.sync;
  const NodeSet trusted = sync.members() & steps.those([](const Node& node) { return !node.is_incomplete; });
  return (supporters - trusted).empty() && supporters.size() == (sync.leader == id ? 1 : sync.record.quorum + 1);
}

// A seal that was never committed needs no cuts: the free key shows that its leader has stopped.
void win(Steps& steps, NodeId id, NodeSet supporters) {
  State& next = steps.add({.actor = id, .text = "wins the free key with the votes of $", .set = supporters});
  steps.write_key(next, id);
  next.nodes[id].role = {.phase = Phase::kWon, .knows_version = true};
  next.nodes[id].is_incomplete = false;
  if (next.sync.deposed().empty() || steps.has(Bug::kLaterRaceWithoutCuts)) return;
  for (const NodeId voter : steps.ids()) {
    if (supporters.contains(voter)) next.nodes[voter].cut_from = next.sync.fenced;
  }
}

void race(Steps& steps, NodeId id) {
  if (steps.now.key != kNobody || pause_forbids_race(steps)) return;
  const Wal own = steps.now.nodes[id].wal;
  const NodeSet willing =
      steps.those([&](const Node& node) { return node.is_standby() && !node.wal.is_ahead_of(own); });
  for (int bits = 0; bits < steps.subsets(); ++bits) {
    const NodeSet supporters(bits);
    if (supporters.contains(id) && (supporters - willing).empty() && is_elected(steps, id, supporters))
      win(steps, id, supporters);
  }
}

// If /sync has changed and names another, the winner can only give the key back, which is a stop here.
void write_first_record(Steps& steps, NodeId id) {
  const Sync& sync = steps.now.sync;
  if (!steps.now.nodes[id].role.knows_version && sync.leader != id && !steps.has(Bug::kWinnerIgnoresVersion)) return;
  const NodeSet fenced = steps.has(Bug::kRaceDropsTheFence) ? NodeSet() : sync.deposed().without(id);
  for (const Record record : first_records(steps, id)) {
    State& next = steps.add({id, "writes /sync to promote: voters $, quorum #", record.quorum, record.voters});
    steps.write_sync(next, {.leader = id, .record = record, .fenced = fenced});
    next.nodes[id].role = {.phase = Phase::kRecorded, .known = record};
  }
}

// Guarded by the key alone: /sync may name another by now.
void claim_timeline(Steps& steps, NodeId id) {
  if (steps.now.key != id || steps.now.nodes[id].is_incomplete) return;
  State& next = steps.add({id, "claims timeline #", steps.now.last_claimed + 1});
  Role& role = next.nodes[id].role;
  role.phase = Phase::kClaimed;
  role.timeline = ++next.last_claimed;
  // On Kubernetes the claim is written to the key's object, so a compare-and-swap from before it fails.
  for (Node& other : next.nodes) {
    if (other.role.replacing == Replacing::kChecked) other.role.replacing = Replacing::kCommitted;
  }
}

// The winner names standbys that have all its WAL. It then gives the key back, which is a stop here; or it is promoted
// after all, for which it must write its own record again. Any node may be lost in between.
void yield(Steps& steps, NodeId id) {
  const State& now = steps.now;
  if (now.nodes[id].is_incomplete) return;  // the rule not-elected comes first, as before a promotion
  if (now.key != id || now.sync.leader != id || now.sync.is_sealed()) return;
  const NodeSet able = steps.those([&](const Node& node) {
    return node.is_standby() && !node.is_incomplete &&
           (node.wal.contains(now.nodes[id].wal) || steps.has(Bug::kYieldBeforeFetch));
  });
  for (int bits = 1; bits < steps.subsets(); ++bits) {
    const NodeSet faster(bits);
    if (!(faster - able).empty()) continue;
    State& next = steps.add({.actor = id, .text = "yields to $", .set = faster});
    steps.write_sync(next, {.leader = id, .record = {.voters = faster}, .fenced = now.sync.fenced}, id);
    if (!steps.has(Bug::kPromoteAfterYield)) next.nodes[id].role = {.phase = Phase::kWon, .knows_version = true};
  }
}

void promote(Steps& steps, NodeId id) {
  State& next = steps.add({id, "is promoted and writes a commit"});
  Node& node = next.nodes[id];
  Role& role = node.role;
  const bool is_overtaken = next.acknowledged.timeline() > role.timeline;
  if (!is_overtaken && !node.wal.contains(next.acknowledged)) next.violation = Violation::kPromotedWithoutCommit;
  node.wal = next.first_commit[role.timeline] = node.wal.with_commit(role.timeline);
  role.phase = Phase::kPrimary;
  role.names = role.known.weakest_names();
  role.names_set_at = node.wal.length();
}

}  // namespace

std::vector<Record> first_records(const Steps& steps, NodeId leader) {
  const Sync& sync = steps.now.sync;
  const NodeSet others = sync.members().without(leader);
  if (steps.options.quorum_mode) return {Record{others, sync.record.quorum}};
  const NodeSet level = steps.those([&](const Node& node) { return node.wal.contains(steps.now.nodes[leader].wal); });
  return {Record{}, Record{sync.leader == leader ? others : others & level.with(sync.leader)}};
}

void promotion_steps(Steps& steps, NodeId id) {
  const Phase phase = steps.now.nodes[id].role.phase;
  if (phase != Phase::kClaimed && !steps.may_promote()) return;
  switch (phase) {
    case Phase::kStandby:
      return race(steps, id);
    case Phase::kWon:
      return write_first_record(steps, id);
    case Phase::kRecorded:
      if (steps.options.yield) yield(steps, id);
      return claim_timeline(steps, id);
    case Phase::kClaimed:
      return promote(steps, id);
    case Phase::kPrimary:
      return;
  }
}

}  // namespace takeover_model
