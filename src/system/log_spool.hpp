// Sits between a server and the disk of its log: a bounded queue, and one thread that writes to that disk. So the
// server does not wait for a disk that hangs. Lines that cannot be written are dropped, the oldest first, and counted.
#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>
#include <climits>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>

#include "system/log_files.hpp"

namespace matriarch::system {

// Other processes read it from a mapped file. Times are seconds of the boot clock.
struct LogTally {
  std::uint64_t dropped = 0;    // lines
  std::uint64_t unnoted = 0;    // those of them that the log does not mention yet
  std::uint64_t waiting = 0;    // lines that are neither written nor dropped
  std::int64_t dropped_at = 0;  // the last ones
  std::int64_t busy_since = 0;  // of the write that is under way; 0: none is
  int error = 0;                // the errno of the last write; 0: it succeeded
  pid_t writer = 0;
  std::array<char, PATH_MAX> directory{};  // ends with a zero

  bool has_writer() const;  // whether the writing process is running
  std::chrono::seconds since_last_drop() const;
  std::chrono::seconds busy_for() const;
  bool hangs() const { return busy_for() >= std::chrono::seconds(5); }
};

class LogSpool {
 public:
  static constexpr std::size_t kMostWaiting = 32 << 20;  // bytes

  // Continues the counts of `earlier`, the tally of the previous server.
  LogSpool(LogPlace place, LogTally& tally, const LogTally& earlier);

  // Takes whole lines. If the queue is full, it waits for the write that is under way, until that write is a quarter of
  // a second old: a burst may outrun a healthy disk, or a thread that is short of CPU time.
  void add(std::string lines);
  // The work of the thread.
  [[noreturn]] void write_for_ever();
  // Returns when everything is written, or the disk has accepted nothing for that long.
  void drain(std::chrono::seconds patience);

 private:
  void drop(std::uint64_t lines);

  LogFileWriter files_;  // used only by the thread
  std::mutex mutex_;     // guards everything below, and is never held during file I/O
  std::condition_variable changed_;
  std::deque<std::string> queue_;
  std::size_t queued_bytes_ = 0;
  std::chrono::steady_clock::time_point write_began_;  // of the last one
  LogTally& tally_;
};

}  // namespace matriarch::system
