#include "simulation/subscriber.hpp"

#include <fmt/format.h>
#include <algorithm>

namespace matriarch::simulation {
namespace {

constexpr const char* kSlot = "changes";
// With a failed try, and the turns of others before.
constexpr Milliseconds kCopiedWithin{60'000};

}  // namespace

void Subscriber::read() {
  if (!scene_.modes.has_subscriber) return;
  note_copies();
  const auto& config = scene_.raft.cluster()->config;
  if (!config || !config->document.contains("slots") || scene_.stage.promises_are_in_doubt)
    has_.clear();  // it begins anew
  const SimNode* leader = scene_.leader();
  if (!leader || dice_.chance(0.5)) return;
  SimInstance& server = scene_.instance_of(*leader);
  const auto slot = server.disk().slots.find(kSlot);
  if (!server.may_write() || slot == server.disk().slots.end()) return;
  Position now = server.disk().position;
  const auto released = scene_.modes.protects_commits ? server.released_up_to() : std::nullopt;
  if (released && !scene_.options.bugs.consumer_reads_ahead) {
    if (*released < std::max(slot->second.lsn, known(now))) return;
    now.lsn = std::min(now.lsn, *released);
  }
  // What it gets is then a promise like a confirmed commit: a prefix of the history that survives (S27).
  const bool is_news = now.lsn > std::max(known(now), scene_.wal.branch(now.branch).switched_at);
  if (released && is_news) scene_.wal.acknowledge(now, leader->id(), true);
  const std::uint64_t from = has_.empty() ? slot->second.lsn : known(now);
  if (slot->second.lsn > from) judge(*leader, missed(now, from, slot->second.lsn), from, slot->second.lsn);
  const auto& commits = scene_.wal.commits();
  for (; commits_seen_ < commits.size(); ++commits_seen_) {
    if (scene_.wal.includes(now, commits[commits_seen_].position)) ++changes_;
  }
  has_[now.branch] = now.lsn;
  slot->second.lsn = std::max(slot->second.lsn, now.lsn);
}

bool Subscriber::could_copy(const SimNode& node) const {
  const SimNode* leader = scene_.leader();
  if (!leader || leader == &node || !scene_.instance_of(*leader).may_write()) return false;
  const bool can_work =
      node.takes_requests() && !node.hangs_since() && scene_.raft.is_in_touch(node.id()) && !node.is_paused();
  return can_work && scene_.instance_of(*leader).disk().slots.contains(kSlot) &&
         scene_.network.both_ways(node.id(), leader->id()) && scene_.instance_of(node).is_streaming();
}

void Subscriber::note_copies() {
  for (const auto& node : scene_.nodes) {
    const SimInstance& server = scene_.instance_of(*node);
    if (server.is_primary()) continue;
    if (const auto slot = server.disk().slots.find(kSlot); slot != server.disk().slots.end()) {
      // One that begins later is no copy: it was made when this node led for a moment.
      if (slot->second.lsn <= known(server.disk().position)) without_copy_.erase(node->id());
      continue;
    }
    auto& since = without_copy_[node->id()];
    if (!could_copy(*node))
      since.reset();
    else if (!since)
      since = scene_.world.now();
  }
}

// What it read from a primary that was replaced is not lost to it: that one may lead again.
std::uint64_t Subscriber::known(Position now) const {
  std::uint64_t known = 0;
  for (const auto& [branch, lsn] : has_) known = std::max(known, scene_.wal.common({branch, lsn}, now));
  return known;
}

std::size_t Subscriber::missed(Position now, std::uint64_t from, std::uint64_t to) const {
  const auto& commits = scene_.wal.commits();
  return static_cast<std::size_t>(std::count_if(commits.begin(), commits.end(), [&](const Commit& commit) {
    return commit.position.lsn > from && commit.position.lsn <= to && scene_.wal.includes(now, commit.position);
  }));
}

void Subscriber::judge(const SimNode& leader, std::size_t missed, std::uint64_t from, std::uint64_t to) {
  if (missed == 0) return;
  const auto found = without_copy_.find(leader.id());
  const bool had_no_time =
      found != without_copy_.end() && (!found->second || scene_.world.now() < *found->second + kCopiedWithin);
  const std::string what =
      fmt::format("the logical subscriber misses {} changes: it had all up to {}, and the slot on {} begins at {}",
                  missed, from, leader.name(), to);
  without_copy_.erase(leader.id());
  if (had_no_time)
    scene_.say(-1, what + ", which had no time to copy it");
  else
    scene_.violation(what);
}

}  // namespace matriarch::simulation
