// What a reload does beside the agent's settings: the logs, and telling what did not come into force.
#pragma once

#include <thread>

#include "node/configuration/configuration.hpp"
#include "runtime/journal.hpp"

namespace matriarch::node {

// After the agent has read `configuration` again. Each event `reload_incomplete` is shown by `reload` and `status`.
// Returns why the agent would not start again with that file.
std::vector<std::string> finish_reload(const Configuration& configuration, runtime::Journal& journal);
// A key of this section has changed in the file, and only a restart takes that over.
bool waits_for_restart(const Configuration& configuration, std::string_view section);

// The findings of the check renewal_unfinished, by the node's files.
boost::json::array unfinished_renewal(const Configuration& configuration);

// Lets the log of the store's process follow the file: on SIGHUP, and on the guardian's SIGURG.
class LogReloader {
 public:
  // Before the process has a second thread, so that no system call of Raft is interrupted.
  static void reserve_signals();

  LogReloader(Configuration configuration, runtime::Journal& journal);
  ~LogReloader();

 private:
  std::jthread thread_;
};

}  // namespace matriarch::node
