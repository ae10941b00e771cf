#include "postgres/process/activity.hpp"

#include <fmt/format.h>

#include "postgres/formats/text.hpp"
#include "system/file.hpp"
#include "system/process_tree.hpp"

namespace matriarch::postgres {
namespace {

// What send() takes is not in it. Where the kernel does not count, any sign of life has to do.
std::uint64_t bytes_written_by(pid_t pid) {
  constexpr std::string_view kField = "wchar: ";
  const std::string counts = system::read_file(fmt::format("/proc/{}/io", pid), 4096).value_or("");
  for (const auto line : lines_of(counts)) {
    if (line.starts_with(kField)) return to_number<std::uint64_t>(line.substr(kField.size())).value_or(0);
  }
  return system::times_asleep(pid);
}

std::vector<std::string> command_line_of(pid_t pid) {
  return system::process_arguments(pid).value_or(std::vector<std::string>());
}

}  // namespace

Activity activity_of(pid_t tool) {
  Activity activity;
  const auto count = [&](const system::ProcessStat& process) {
    activity.is_busy = activity.is_busy || process.state == 'R' || process.state == 'D';
    activity.wakeups += system::times_asleep(process.pid);
  };
  if (const auto root = system::process_stat(tool)) count(*root);
  system::ProcessTree tree(256);
  for (const auto& process : tree.descendants(tool)) {
    const auto arguments = command_line_of(process.pid);
    if (arguments == command_line_of(process.parent)) {
      activity.written_by_forks += bytes_written_by(process.pid);
      continue;
    }
    count(process);
    activity.runs_command = activity.runs_command || (arguments.size() > 2 && arguments[1] == "-c");
  }
  return activity;
}

}  // namespace matriarch::postgres
