// The processes of a standby that call the user's commands. They are found in /proc, which also works while the server
// accepts no connections.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "postgres/formats/interruptible.hpp"
#include "system/proc.hpp"

namespace matriarch::postgres {

// Signals exactly this process, never a later one with the same pid. False if it has exited.
bool signal_process(const system::ProcessStat& process, int signal);

class ServerProcess {
 public:
  // Nothing: recovery is over, or has not begun.
  static std::optional<ServerProcess> startup_of(pid_t postmaster) { return find(postmaster, ": startup "); }
  static std::optional<ServerProcess> checkpointer_of(pid_t postmaster) { return find(postmaster, ": checkpointer "); }

  // Ends the startup process's sleep of wal_retrieve_retry_interval.
  void wake() const;
  // It runs, or waits for a processor or a disk.
  bool is_busy() const;
  // Changes whenever it reads or writes.
  std::uint64_t work_done() const;
  // The shell that it waits for, if that runs an interruptible command of this kind.
  std::optional<system::ProcessStat> awaited(RecoveryCommand kind) const;
  // Makes that command fail. True if there was one.
  bool interrupt(RecoveryCommand kind) const;
  // The name of the WAL file that the process was replaying when it was found, without the timeline. Empty if its title
  // does not show one.
  const std::string& segment() const { return segment_; }

 private:
  static std::optional<ServerProcess> find(pid_t postmaster, std::string_view in_title);

  system::ProcessStat process_;
  std::string segment_;
};

}  // namespace matriarch::postgres
