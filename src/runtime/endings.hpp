// Why the agent or the store has ended. Each leaves its reason in the run directory, and the guardian has the exit
// code; from there both reach `status`.
#pragma once

#include <optional>
#include <string>

#include "guardian/page.hpp"
#include "ports/journal.hpp"

namespace matriarch::runtime {

// `process` is "agent" or "store". The log has the reason too, so a failure to write it is passed over.
void leave_reason(const std::string& run_directory, std::string_view process, const std::string& reason);
// The process works again: its reason is of the past.
void outdate_reason(const std::string& run_directory, std::string_view process);
// Empty: it runs, or was stopped or killed.
std::string reason_of_end(const std::string& run_directory, std::string_view process);

// The agent's part: an event for each end that nobody asked for.
class Endings {
 public:
  // Tells of the agent before this one.
  Endings(std::string run_directory, ports::Journal& journal);
  // After each decision.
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
