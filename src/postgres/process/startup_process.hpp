// The process of a standby that fetches and replays WAL. Found in /proc, so also in a server that takes no connections.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "postgres/formats/interruptible.hpp"
#include "system/proc.hpp"

namespace matriarch::postgres {

class StartupProcess {
 public:
  // Nothing: recovery is over, or has not begun.
  static std::optional<StartupProcess> of(pid_t postmaster);

  // Ends its sleep of wal_retrieve_retry_interval.
  void wake() const;
  // Makes the command fail that it waits for, if that is an interruptible one of this kind. True if there was one.
  bool interrupt(RecoveryCommand kind) const;
  // The name of the WAL file that it was at when it was found, without the timeline; empty: its title does not tell.
  const std::string& segment() const { return segment_; }

 private:
  system::ProcessStat process_;
  std::string segment_;
};

}  // namespace matriarch::postgres
