// Seal, cut, vote, and the candidate's two writes.
#include <algorithm>

#include "model/steps.hpp"

namespace takeover_model {
namespace {

bool may_vote(const Steps& steps, NodeId id) {
  const Node& node = steps.now.nodes[id];
  const Sync& sync = steps.now.sync;
  if (!sync.is_sealed() || node.vote == Vote::kSent) return false;
  if (node.is_incomplete && !steps.has(Bug::kRestartedVoterVotes)) return false;
  if (id == sync.leader) return steps.has(Bug::kOldPrimaryVotes) && !node.is_primary();
  return sync.record.voters.contains(id) && node.is_standby();
}

void vote(Steps& steps, NodeId id) {
  const bool only_measures = steps.has(Bug::kPositionBeforeCut) && steps.now.nodes[id].vote == Vote::kNone;
  Node& node = steps.add({id, only_measures ? "measures its position" : "cuts and votes"}).nodes[id];
  if (node.vote == Vote::kNone) node.voted_position = node.wal;
  node.vote = only_measures ? Vote::kOnlyMeasured : Vote::kSent;
  node.is_incomplete = false;
  if (!only_measures && !steps.has(Bug::kCutWithoutProof)) node.cut_from = steps.now.sync.fenced;
}

int votes_needed(const Steps& steps) {
  constexpr int kSynchronousNodeCount = 2;
  const Record& record = steps.now.sync.record;
  if (steps.has(Bug::kQuorumFromSettings)) return std::max(0, record.voters.size() - kSynchronousNodeCount) + 1;
  return steps.has(Bug::kOneCutTooFew) ? record.quorum : record.quorum + 1;
}

// The write may arrive after the candidate's restart, and whatever has become of the key.
bool may_commit(const Steps& steps, NodeId id) {
  const Node& candidate = steps.now.nodes[id];
  if (candidate.vote != Vote::kSent || !candidate.is_standby() || id == steps.now.sync.leader) return false;
  if (!steps.now.sync.is_sealed() && !steps.has(Bug::kCommitWithoutVersion)) return false;
  const NodeSet votes = steps.those([&](const Node& voter) {
    return voter.vote == Vote::kSent &&
           (!voter.voted_position.is_ahead_of(candidate.voted_position) || steps.has(Bug::kCandidateBehind));
  });
  return votes.size() >= votes_needed(steps);
}

void commit(Steps& steps, NodeId id) {
  const Sync& seal = steps.now.sync;
  for (const Record record : first_records(steps, id)) {
    State& next = steps.add({id, "commits the take-over: voters $, quorum #", record.quorum, record.voters});
    steps.write_sync(next, {.leader = id, .record = record, .fenced = seal.fenced.with(seal.leader).without(id)});
    if (next.key == seal.leader || steps.options.later_key) next.nodes[id].role.replacing = Replacing::kCommitted;
  }
}

void replace_key(Steps& steps, NodeId id) {
  State& next = steps.add({id, "replaces the key of #", steps.now.key});
  steps.write_key(next, id);
  next.nodes[id].role = {.phase = Phase::kWon};
  if (steps.has(Bug::kFenceEndsWithTheTerm)) next.sync.fenced = {};
}

void check_sync_and_replace_key(Steps& steps, NodeId id) {
  const State& now = steps.now;
  if (now.sync.leader != id || !now.sync.deposed().contains(now.key)) return;
  if (!steps.options.kubernetes) return replace_key(steps, id);
  steps.add({id, "reads the key of #, then checks /sync", now.key}).nodes[id].role.replacing = Replacing::kChecked;
}

}  // namespace

// The offer need not be of the present term: a seal may arrive after the key has gone.
void seal_steps(Steps& steps) {
  Sync sync = steps.now.sync;
  if (sync.is_sealed()) {
    sync.fenced = sync.deposed();
    steps.write_sync(steps.add({sync.leader, "vetoes, or the seal is withdrawn"}), sync);
  } else if (sync.has_offer && steps.may_promote()) {
    sync.fenced = sync.fenced.with(sync.leader);
    steps.write_sync(steps.add({kNobody, "a standby seals /sync against #", sync.leader}), sync);
  }
}

void takeover_steps(Steps& steps, NodeId id) {
  const Replacing replacing = steps.now.nodes[id].role.replacing;
  if (replacing == Replacing::kCommitted) check_sync_and_replace_key(steps, id);
  if (replacing == Replacing::kChecked) replace_key(steps, id);
  if (!steps.may_promote()) return;
  if (may_vote(steps, id)) vote(steps, id);
  if (!may_commit(steps, id)) return;
  commit(steps, id);
  if (steps.has(Bug::kKeyBeforeSync) && steps.now.key == steps.now.sync.leader) replace_key(steps, id);
}

}  // namespace takeover_model
