// A process between us and a command, which none of the command's descendants can escape.
//
// A process can leave its process group or session with one call, as `timeout` and `setsid` do, and a process whose
// parent has ended is no longer found below the command. A child subreaper adopts such orphans. When it has no child
// left, no descendant of the command exists.
#pragma once

#include <sys/types.h>
#include <unistd.h>

#include <csignal>

#include "system/process_tree.hpp"

namespace matriarch::system {

// The reaper exits with the command's status. After one of these signals it first waits for every descendant.
inline constexpr int kReaperTerminates = SIGTERM;  // it sends SIGTERM to all of them, once
inline constexpr int kReaperKills = SIGUSR1;       // it sends SIGKILL until none is left

class Reaper {
 public:
  // Construct it before the fork, because nothing may allocate afterwards. With `is_strict` it also kills all
  // descendants when the command fails, and when the process that made it has ended.
  explicit Reaper(bool is_strict) : is_strict_(is_strict) {}

  // Makes the calling process the reaper, and forks. Returns only in the new child, or with false and errno.
  // REQUIRES: all signals are blocked.
  bool fork_command() noexcept;

 private:
  [[noreturn]] void watch(pid_t command) noexcept;

  bool is_strict_;
  pid_t owner_ = ::getpid();
  ProcessTree tree_{1024};  // more are found by the next sweep
};

}  // namespace matriarch::system
