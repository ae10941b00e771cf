// How far a member's log goes, and what other members remember of it.
#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <map>

namespace matriarch::consensus::membership {

// The term and index of the last entry on a member's disk. Entries that a leader has found equal to its own are only
// ever replaced by entries of a later term, so a member that returns with less has lost entries.
struct LogEnd {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  auto operator<=>(const LogEnd&) const = default;
};

// Stands for the log of a directory whose node has joined again as another member. No real log reaches it.
inline constexpr LogEnd kReplaced{.term = std::numeric_limits<std::uint64_t>::max(), .index = 0};

// How far each member's log is known to go. Kept in memory only: after a restart of all nodes, the logs themselves are
// all that is known.
class Recollection {
 public:
  void note(std::uint64_t id, const LogEnd& end) {
    if (end.index == 0) return;
    if (ends_.size() >= kMost && !ends_.contains(id)) ends_.clear();
    auto& known = ends_[id];
    if (known < end) known = end;
  }
  LogEnd of(std::uint64_t id) const {
    const auto found = ends_.find(id);
    return found == ends_.end() ? LogEnd() : found->second;
  }

 private:
  static constexpr std::size_t kMost = 64;  // far more than there are members
  std::map<std::uint64_t, LogEnd> ends_;
};

}  // namespace matriarch::consensus::membership
