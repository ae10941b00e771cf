#include "simulation/sim_wal.hpp"

#include <fmt/format.h>

namespace matriarch::simulation {

int Wal::begin_cluster(NodeId owner, std::uint64_t lsn) {
  branches_.push_back({.timeline = 1, .parent = -1, .switched_at = lsn, .owner = owner});
  return static_cast<int>(branches_.size()) - 1;
}

int Wal::promote(Position from, NodeId owner, std::uint32_t timeline) {
  branches_.push_back({.timeline = timeline, .parent = from.branch, .switched_at = from.lsn, .owner = owner});
  return static_cast<int>(branches_.size()) - 1;
}

bool Wal::descends(int id, int from) const {
  while (id >= 0 && id != from) id = branch(id).parent;
  return id >= 0;
}

int Wal::root_of(int id) const {
  if (id < 0) return id;  // no data
  while (branch(id).parent >= 0) id = branch(id).parent;
  return id;
}

std::uint64_t Wal::common(Position a, Position b) const {
  const auto parent_of = [&](Position at) { return Position{branch(at.branch).parent, std::min(at.lsn, branch(at.branch).switched_at)}; };
  for (; a.branch >= 0; a = parent_of(a)) {
    for (Position at = b; at.branch >= 0; at = parent_of(at)) {
      if (at.branch == a.branch) return std::min(a.lsn, at.lsn);
    }
  }
  return 0;
}

bool Wal::includes(Position at, Position what) const {
  if (at.branch < 0 || what.branch < 0) return false;
  // Walk from `at` towards the root; on the way up only what lies before the switch belongs to the history.
  std::uint64_t end = at.lsn;
  for (int id = at.branch; id >= 0; id = branch(id).parent) {
    if (id == what.branch) return what.lsn <= end;
    end = std::min(end, branch(id).switched_at);
  }
  return false;
}

int Wal::namesake(Position at, Position what) const {
  if (at.branch < 0 || what.branch < 0 || root_of(at.branch) != root_of(what.branch)) return -1;
  std::uint64_t end = at.lsn;
  for (int id = at.branch; id >= 0; id = branch(id).parent) {
    if (branch(id).timeline == branch(what.branch).timeline) return what.lsn <= end ? id : -1;
    end = std::min(end, branch(id).switched_at);
  }
  return -1;
}

void Wal::report_mixture(Position standby, Position upstream, Destination when_sent, NodeId node) {
  const int other = namesake(upstream, standby);
  if (other < 0) return;
  // A limit of S18: the upstream got the other site's timeline later, and the server connects again by itself.
  if (branch(other).owner == outside_ && when_sent.position.branch >= 0 && !descends(when_sent.position.branch, other)) return;
  // Another: a successor on the same number is followed before its promotion, unless the WAL here is the node's own.
  if (when_sent.is_standby && when_sent.position.branch == other && branch(standby.branch).owner != node) return;
  const bool was_to_be_expected = take_any_number_.contains(node) || take_any_number_.contains(branch(standby.branch).owner) || take_any_number_.contains(branch(upstream.branch).owner);
  if (report_ && !was_to_be_expected) {
    report_(fmt::format("S18 n{} on branch {} streams from branch {}, which is another timeline {}", node + 1, standby.branch, upstream.branch,
                        branch(standby.branch).timeline));
  }
}

void Wal::acknowledge(Position position, NodeId node, bool waited) {
  if (node == outside_) return;
  const bool may_be_beside_others = may_write_beside_others_ && may_write_beside_others_(node);
  // Who was replaced by an operator in maintenance mode, and goes on, promises nothing any more.
  const bool is_replaced = may_be_beside_others && !includes({branches() - 1, ~0ull}, position);
  commits_.push_back({.position = position, .node = node, .acknowledged = world_.now(), .is_replaced = is_replaced, .waited = waited && !is_replaced});
  if (commits_.back().waited) last_promise_ = commits_.back();
  if (may_be_beside_others) return;
  first_ack_.try_emplace(position.branch, world_.now());
  // Branches are numbered in the order of their promotions: once a newer one serves, an older one must not.
  for (auto newer = first_ack_.upper_bound(position.branch); newer != first_ack_.end(); ++newer) {
    const auto& [other, since] = *newer;
    // After a take-over, what was confirmed before the cut may reach its client late.
    if (compares_histories_ && waited && includes({other, ~0ull}, position)) continue;
    if (const auto excuse = excused_.find(node); excuse != excused_.end() && world_.now() <= excuse->second && !waited) {
      ++late_;
      continue;
    }
    if (report_) {
      report_(fmt::format("S3 two writers: node {} acknowledged a commit on branch {} (timeline {}) {} ms after node {} had acknowledged on branch {}",
                          node + 1, position.branch, branch(position.branch).timeline,
                          std::chrono::duration_cast<Milliseconds>(world_.now() - since).count(), branch(other).owner + 1, other));
    }
  }
}

std::vector<Commit> Wal::missing(Position at) const {
  std::vector<Commit> result;
  for (const auto& commit : commits_) {
    if (commit.waited && !includes(at, commit.position)) result.push_back(commit);
  }
  return result;
}

void Wal::pardon(Position at) {
  for (auto& commit : commits_) commit.waited = commit.waited && includes(at, commit.position);
  if (last_promise_ && !includes(at, last_promise_->position)) last_promise_.reset();
  std::erase_if(first_ack_, [&](const auto& entry) { return entry.first != at.branch && !includes(at, {entry.first, branch(entry.first).switched_at}); });
}

}  // namespace matriarch::simulation
