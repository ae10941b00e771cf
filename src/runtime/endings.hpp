// Why the agent or the store has exited. Each leaves its reason in the run directory, and the guardian has the exit
// code. `status` shows both.
#pragma once

#include <optional>
#include <string>

#include "guardian/page.hpp"
#include "ports/journal.hpp"

namespace matriarch::runtime {

// `process` is "agent" or "store". The log has the reason too, so a failure to write the file is ignored.
void leave_reason(const std::string& run_directory, std::string_view process, const std::string& reason);
// Marks the reason as past, because the process works again.
void outdate_reason(const std::string& run_directory, std::string_view process);
// Empty if the process is running, or was stopped or killed.
std::string reason_of_end(const std::string& run_directory, std::string_view process);

// The agent's part: records an event for each unexpected exit.
class Endings {
 public:
  // Reports how the previous agent exited.
  Endings(std::string run_directory, ports::Journal& journal);
  // Call this after each decision.
  void follow_store();

 private:
  void tell(std::string_view process, int code);

  std::string run_directory_;
  ports::Journal& journal_;
  std::optional<guardian::Page> page_;
  std::uint64_t store_starts_ = 0;
  std::string last_told_;
};

}  // namespace matriarch::runtime
