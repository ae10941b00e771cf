// Whether a tool works, as the kernel sees it. Its output does not tell: pg_rewind and pg_basebackup print nothing
// while they read WAL or sync files.
#pragma once

#include <sys/types.h>

#include <cstdint>

namespace matriarch::postgres {

// Of a process and all below it. Only whether a count has changed means something.
struct Activity {
  bool is_busy = false;                // computes, or waits for a disk
  std::uint64_t wakeups = 0;           // a process that waits for a silent socket has none
  std::uint64_t written_by_forks = 0;  // pg_basebackup's WAL streamer is counted apart: a timer wakes it, too
  bool runs_command = false;           // through a shell, as pg_rewind runs restore_command
};
Activity activity_of(pid_t tool);

}  // namespace matriarch::postgres
