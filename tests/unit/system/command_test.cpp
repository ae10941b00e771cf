#include <gtest/gtest.h>

#include <sys/wait.h>

#include <csignal>
#include <stdexcept>

#include "system/command.hpp"
#include "system/proc.hpp"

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

// Without waiting: it must have ended by the time that run() returns.
bool is_there(const std::string& pid) {
  return process_stat(std::stoi(pid)).has_value();
}

// An orphan in a session of its own, without our environment, that ignores SIGTERM.
constexpr std::string_view kStartsDaemon = R"(( trap '' TERM; env -i setsid sleep 60 & echo $! >&2 ); )";

TEST(Command, ItsOrphansHaveEndedWhenItWasCancelled) {
  for (const milliseconds grace : {milliseconds(0), milliseconds(100)}) {
    std::string pid;
    const Command command{.argv = {"sh", "-c", std::string(kStartsDaemon) + "sleep 60"},
                          .on_error_line = [&](auto line) { pid = pid.empty() ? line : pid; },
                          .grace = grace};
    const auto cancel = [&] {
      if (!pid.empty()) throw std::runtime_error("enough");
    };
    EXPECT_THROW((void)run(command, kNoLimit, cancel), std::runtime_error);
    EXPECT_FALSE(is_there(pid));
  }
}

TEST(Command, LeftoversOfAFailureAreKilledIfThatIsAskedFor) {
  const auto failed = run_shell(std::string(kStartsDaemon) + "exit 3", {.kills_leftovers = true});
  EXPECT_EQ(failed.status, (ExitStatus{.value = 3}));
  EXPECT_FALSE(is_there(failed.errors));
  for (const auto& result : {run_shell(std::string(kStartsDaemon) + "exit 3"),
                             run_shell(std::string(kStartsDaemon) + "exit 0", {.kills_leftovers = true})}) {
    EXPECT_TRUE(is_there(result.errors));
    ::kill(std::stoi(result.errors), SIGKILL);
  }
}

TEST(Command, LeftoversAreKilledWhenItsOwnerIsKilled) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  const Fd reading(ends[0]), writing(ends[1]);
  const pid_t owner = ::fork();
  if (owner == 0) {
    const auto die = [&](std::string_view pid) {
      if (::write(writing.get(), pid.data(), pid.size()) > 0) ::kill(::getpid(), SIGKILL);
    };
    run_shell(std::string(kStartsDaemon) + "sleep 60", {.on_error_line = die, .kills_leftovers = true});
    ::_exit(1);
  }
  ::waitpid(owner, nullptr, 0);
  std::array<char, 16> pid{};
  ASSERT_GT(::read(reading.get(), pid.data(), pid.size() - 1), 0);
  EXPECT_FALSE(is_alive(pid.data()));
}

TEST(Command, TellsTheSignalThatEndedIt) {
  EXPECT_EQ(run_shell("kill -SEGV $$").status, (ExitStatus{.by_signal = true, .value = SIGSEGV}));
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
