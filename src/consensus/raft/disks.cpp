#include "consensus/raft/disks.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace matriarch::consensus::raft {

bool Disks::have_been_quick(std::uint64_t id, Duration limit, Duration now) const {
  constexpr std::chrono::seconds kLately{30};
  const auto other = others_.find(id);
  if (other == others_.end()) return false;
  return std::max(own_.longest_since(now - kLately, now), other->second.longest_since(now - kLately, now)) < limit;
}

std::optional<DiskTimes::Duration> DiskTimes::watch(std::uint64_t last_index, std::uint64_t stored_index,
                                                    Duration now) {
  if (last_index > stored_index) {
    if (!writing_since_) writing_since_ = now;
    return std::nullopt;
  }
  const auto since = std::exchange(writing_since_, std::nullopt);
  if (!since) return std::nullopt;
  if (writes_.size() == kMost) writes_.pop_front();
  writes_.push_back({.took = now - *since, .ended = now});
  return writes_.back().took;
}

DiskTimes::Summary DiskTimes::summary() const {
  std::vector<Duration> sorted;
  sorted.reserve(writes_.size());
  for (const auto& write : writes_) sorted.push_back(write.took);
  std::sort(sorted.begin(), sorted.end());
  if (sorted.empty()) return {};
  return {.writes = sorted.size(),
          .median = sorted[sorted.size() / 2],
          .p99 = sorted[sorted.size() * 99 / 100],
          .longest = sorted.back()};
}

DiskTimes::Duration DiskTimes::longest_since(Duration moment, Duration now) const {
  auto longest = writing_since_ ? now - *writing_since_ : Duration(0);
  for (const auto& write : writes_) {
    if (write.ended >= moment) longest = std::max(longest, write.took);
  }
  return longest;
}

}  // namespace matriarch::consensus::raft
