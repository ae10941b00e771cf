// The part of a reload that is not about the agent's settings: it reconfigures the logs, and reports the changes that
// did not take effect.
#pragma once

#include <thread>

#include "node/configuration/configuration.hpp"
#include "runtime/journal.hpp"

namespace matriarch::node {

// Call this after the agent has reread `configuration`. `reload` and `status` show each `reload_incomplete` event.
// Returns the reasons why the agent would not start again with that file.
std::vector<std::string> finish_reload(const Configuration& configuration, runtime::Journal& journal);
// True if a key of this section has changed in the file, and the change needs a restart.
bool waits_for_restart(const Configuration& configuration, std::string_view section);

// The findings of the check renewal_unfinished, based on the node's files.
boost::json::array unfinished_renewal(const Configuration& configuration);

// Applies the file's log settings to the store process, on SIGHUP and on the guardian's SIGURG.
class LogReloader {
 public:
  // Call this before the process has a second thread, so that no system call of Raft is interrupted.
  static void reserve_signals();

  LogReloader(Configuration configuration, runtime::Journal& journal);
  ~LogReloader();

 private:
  std::jthread thread_;
};

}  // namespace matriarch::node
