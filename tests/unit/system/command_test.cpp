#include <gtest/gtest.h>

#include <stdexcept>

#include "system/command.hpp"

namespace matriarch::system {
namespace {

using std::chrono::milliseconds;

CommandResult run_shell(const std::string& script, Command command = {}, milliseconds limit = milliseconds(20'000)) {
  command.argv = {"sh", "-c", script};
  return run(std::move(command), limit).value();
}

bool is_alive(const std::string& pid) {
  const auto pidfd = open_pidfd(std::stoi(pid));
  return pidfd && !wait_for_end(*pidfd, milliseconds(5'000)).value();
}

TEST(Command, TellsItsOutputItsErrorsAndItsEnd) {
  std::vector<std::string> lines;
  const auto result =
      run_shell(R"(echo $A; printf 'one\rtwo\nthree' >&2; exit 3)",
                {.environment = {"A=set"}, .on_error_line = [&](auto line) { lines.emplace_back(line); }});
  EXPECT_EQ(result.output, "set\n");
  EXPECT_EQ(lines, (std::vector<std::string>{"one", "two", "three"}));
  EXPECT_EQ(result.describe(), "exited with code 3: three");
  EXPECT_EQ(run({{"/no/such"}}, kNoLimit).error().code, ENOENT);
}

TEST(Command, KeepsTheEndOfLongOutput) {
  const auto result = run_shell("seq 500000", {.most_output = 1000});
  EXPECT_TRUE(result.success() && result.output.ends_with("\n500000\n"));
  EXPECT_LE(result.output.size(), 1000U);
}

TEST(Command, IsKilledAtItsLimitWithAllBelowItHoweverMuchItWrites) {
  const auto result = run_shell("setsid sleep 60 & echo $! >&2; yes", {}, milliseconds(500));
  EXPECT_TRUE(result.timed_out);
  EXPECT_FALSE(is_alive(result.errors));
}

TEST(Command, NobodyWaitsForWhatItLeavesRunning) {
  EXPECT_TRUE(run_shell("sleep 30 &", {}, milliseconds(10'000)).success());
}

TEST(Command, AWatchThatThrowsEndsIt) {
  std::string pid;
  const Command command{.argv = {"sh", "-c", "echo $$ >&2; sleep 60"}, .on_error_line = [&](auto line) { pid = line; }};
  EXPECT_THROW((void)run(command, kNoLimit, [] { throw std::runtime_error("enough"); }), std::runtime_error);
  EXPECT_FALSE(is_alive(pid));
}

}  // namespace
}  // namespace matriarch::system
