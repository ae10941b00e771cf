#include "host/programs.hpp"

#include <fmt/format.h>

#include "system/command.hpp"

namespace matriarch::host {
namespace {

constexpr std::chrono::minutes kPatienceWithPrograms{20};  // a service that stops writes a checkpoint first

Result<std::string> run_to_end(system::Command command) {
  const std::string line = fmt::format("{}", fmt::join(command.argv, " "));
  auto result = system::run(std::move(command), kPatienceWithPrograms);
  if (!result) return std::unexpected(fmt::format("{}: {}", line, result.error().message()));
  if (!result->success()) return std::unexpected(fmt::format("{} {}", line, result->describe()));
  return std::move(result->output);
}

}  // namespace

Result<void> run(Words words) {
  return run_to_end({.argv = std::move(words), .captures_output = false}).transform([](const std::string&) {});
}

Result<std::string> output_of(Words words) {
  return run_to_end({.argv = std::move(words),
                     .environment = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin"},
                     .inherits_environment = false,
                     .working_directory = "/",
                     .shows_errors = true,
                     .shares_terminal = true});
}

}  // namespace matriarch::host
