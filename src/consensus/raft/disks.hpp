// How long the members' disks take to persist what is appended to the log. Each member knows its own times, and the
// leader knows those of all members.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

namespace matriarch::consensus::raft {

class DiskTimes {
 public:
  using Duration = std::chrono::nanoseconds;

  // Call it whenever Raft's state is read, with the last entry of the log and the last one on the disk. Returns how
  // long a write took if one has ended since the previous call. Entries that follow each other without a pause count as
  // one write.
  std::optional<Duration> watch(std::uint64_t last_index, std::uint64_t stored_index, Duration now);

  struct Summary {
    std::size_t writes = 0;  // the number of samples
    Duration median{}, p99{}, longest{};
  };
  Summary summary() const;
  // The longest of the writes that have ended since `moment`, and of the one under way.
  Duration longest_since(Duration moment, Duration now) const;

 private:
  static constexpr std::size_t kMost = 1000;
  struct Write {
    Duration took, ended;
  };
  std::deque<Write> writes_;
  std::optional<Duration> writing_since_;
};

class Disks {
 public:
  using Duration = DiskTimes::Duration;

  // Call it whenever Raft's state is read; see DiskTimes::watch.
  std::optional<Duration> watch_own(std::uint64_t last_index, std::uint64_t stored_index, Duration now) {
    return own_.watch(last_index, stored_index, now);
  }
  void watch_other(std::uint64_t id, std::uint64_t last_index, std::uint64_t match_index, Duration now) {
    others_[id].watch(last_index, match_index, now);
  }
  void forget_others() { others_.clear(); }

  const DiskTimes& own() const { return own_; }
  // Whether this member and member `id` have persisted every write within `limit` for a while. An election between them
  // takes a handful of consecutive writes, and while a member writes its vote it answers no requests.
  bool have_been_quick(std::uint64_t id, Duration limit, Duration now) const;

 private:
  DiskTimes own_;
  std::map<std::uint64_t, DiskTimes> others_;
};

}  // namespace matriarch::consensus::raft
