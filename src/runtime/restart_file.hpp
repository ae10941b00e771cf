// The scheduled restart in a file of the run directory, for the next agent. It need not outlive a reboot, which
// restarts PostgreSQL anyway.
#pragma once

#include <future>
#include <optional>
#include <string>

#include "model/restart.hpp"
#include "ports/journal.hpp"

namespace matriarch::runtime {

// For one thread.
class RestartFile {
 public:
  RestartFile(const std::string& run_directory, ports::Journal& journal)
      : path_(run_directory + "/scheduled_restart.json"), journal_(journal) {}

  // What the last agent left: null if it had dropped its restart, nothing if it left no word.
  std::optional<boost::json::value> read();
  // Returns at once: the run directory may be on a disk that hangs.
  void keep(const std::optional<model::ScheduledRestart>& restart);

 private:
  std::string path_;
  ports::Journal& journal_;
  std::optional<model::ScheduledRestart> kept_;
  std::future<void> written_;
};

}  // namespace matriarch::runtime
