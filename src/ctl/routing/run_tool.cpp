#include "ctl/routing/run_tool.hpp"

#include <fmt/format.h>

#include <csignal>

#include "system/process.hpp"

namespace matriarch::ctl {

std::optional<std::string> run_tool(std::vector<std::string> argv) {
  constexpr std::chrono::seconds kLimit{30};
  auto child = system::spawn({.argv = std::move(argv), .new_session = true});
  if (!child) return child.error().message();
  const auto has_ended = system::wait_for_end(child->pidfd, kLimit);
  if (!has_ended || !*has_ended) {
    ::kill(-child->pid, SIGKILL);
    (void)system::wait_for_end(child->pidfd, kLimit);
    (void)system::try_reap(child->pidfd);
    return fmt::format("not done within {} s", kLimit.count());
  }
  const auto status = system::try_reap(child->pidfd);
  if (!status) return status.error().message();
  return !*status || (*status)->success() ? std::nullopt : std::optional(system::describe(**status));
}

}  // namespace matriarch::ctl
