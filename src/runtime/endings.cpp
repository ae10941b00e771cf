#include "runtime/endings.hpp"

#include <fmt/format.h>

#include <csignal>
#include <cstdio>
#include <fstream>

#include "guardian/run_directory.hpp"
#include "system/file.hpp"

namespace matriarch::runtime {
namespace {

constexpr int kBySignal = 128;

std::string file_of_reason(const std::string& run_directory, std::string_view process, bool is_past = false) {
  return fmt::format("{}/{}.ended{}", run_directory, process, is_past ? "-before" : "");
}

std::string read_reason(const std::string& file) {
  return system::read_file(file, 4096).value_or("");
}

}  // namespace

void leave_reason(const std::string& run_directory, std::string_view process, const std::string& reason) {
  std::ofstream(file_of_reason(run_directory, process)) << reason;
}

// Usually there is no such file, so a failure is ignored.
void outdate_reason(const std::string& run_directory, std::string_view process) {
  (void)std::rename(file_of_reason(run_directory, process).c_str(),
                    file_of_reason(run_directory, process, true).c_str());
}

std::string reason_of_end(const std::string& run_directory, std::string_view process) {
  return read_reason(file_of_reason(run_directory, process));
}

Endings::Endings(std::string run_directory, ports::Journal& journal)
    : run_directory_(std::move(run_directory)), journal_(journal) {
  auto page = guardian::open_page(run_directory_);
  if (!page) return;  // without the page, this agent will not get far either
  const guardian::Acknowledgement told = page_.emplace(std::move(*page)).acknowledgement().read().value;
  store_starts_ = told.store_starts;
  outdate_reason(run_directory_, "agent");
  tell("agent", told.agent_ended_with);
}

void Endings::follow_store() {
  if (!page_) return;
  const auto told = page_->acknowledgement().read();
  if (told.status != guardian::ReadStatus::kGood) return;
  if (std::exchange(store_starts_, told.value.store_starts) < told.value.store_starts)
    tell("store", told.value.store_ended_with);
}

// SIGUSR2 asks an agent to restart, and kills an agent that has no handler yet.
void Endings::tell(std::string_view process, int code) {
  const std::string past = file_of_reason(run_directory_, process, true);
  std::string reason = reason_of_end(run_directory_, process);
  if (reason.empty()) reason = read_reason(past);
  (void)std::remove(past.c_str());
  if (code == kBySignal + SIGUSR2 || (code == 0 && reason.empty())) return;
  if (code > kBySignal)
    reason = fmt::format("it was killed by signal {}{}", code - kBySignal,
                         code == kBySignal + SIGKILL ? ", possibly by the kernel's OOM killer" : "");
  if (reason.empty()) reason = fmt::format("exit code {}; see the service's log for details", code);
  const bool is_in_a_loop = std::exchange(last_told_, reason) == reason && code < kBySignal;
  if (!is_in_a_loop) journal_.event("process_ended", {{"process", process}, {"reason", reason}});
}

}  // namespace matriarch::runtime
