#include "system/command.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <csignal>
#include <format>
#include <sstream>
#include <utility>

#include "system/file.hpp"
#include "system/process_tree.hpp"
#include "system/reaper.hpp"

namespace matriarch::system {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::seconds kSecond{1};
constexpr std::string_view kSetAside = "MATRIARCH_ASIDE_";

bool listen_to(const Fd& news, const Fd& source) {
  epoll_event readable{.events = EPOLLIN, .data = {}};
  return ::epoll_ctl(news.get(), EPOLL_CTL_ADD, source.get(), &readable) == 0;
}

// Returns the end that the program writes to.
Fd open_pipe(const Fd& news, Fd& ours) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  ours = Fd(ends[0]);
  Fd theirs(ends[1]);
  return ::fcntl(ours.get(), F_SETFL, O_NONBLOCK) == 0 && listen_to(news, ours) ? std::move(theirs) : Fd();
}

// False when the time has passed first.
bool await_end(RunningCommand& running, std::chrono::steady_clock::time_point deadline) {
  while (!running.take_news()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return false;
    pollfd wanted{.fd = running.news(), .events = POLLIN, .revents = 0};
    ::poll(&wanted, 1, static_cast<int>(left.count()));
  }
  return true;
}

void end_command(RunningCommand& running) {
  if (running.grace().count() > 0) running.terminate();
  if (await_end(running, Clock::now() + running.grace())) return;
  running.kill();
  if (await_end(running, Clock::now() + kSecond) || !running.report_survivors()) return;
  while (!await_end(running, Clock::now() + kSecond)) {
  }
}

bool names_an_error(std::string line) {
  std::ranges::transform(line, line.begin(), [](unsigned char letter) { return std::tolower(letter); });
  return std::ranges::any_of(std::array{"error:", "fatal:", "panic:"},
                             [&](const char* word) { return line.contains(word); });
}

}  // namespace

// The last line that names an error, because tools end with what they did about it ("removing contents of ..."). A line
// about a terminated background process is only a consequence: that process wrote its reason before.
std::string CommandResult::reason() const {
  std::string last, last_error, last_cause;
  std::istringstream lines(errors);
  for (std::string line; std::getline(lines >> std::ws, line);) {
    last = line.erase(line.find_last_not_of(" \t\r") + 1);
    if (!names_an_error(line)) continue;
    last_error = line;
    if (!line.contains("background process terminated")) last_cause = line;
  }
  return !last_cause.empty() ? last_cause : !last_error.empty() ? last_error : last;
}

std::string CommandResult::describe() const {
  const std::string text = timed_out ? "timed out and was killed" : system::describe(status), why = reason();
  return why.empty() ? text : text + ": " + why;
}

SystemResult<CommandResult> run(Command command, std::chrono::milliseconds limit, const std::function<void()>& watch) {
  auto running = RunningCommand::start(std::move(command));
  if (!running) return std::unexpected(running.error());
  try {
    for (const auto deadline = Clock::now() + limit; Clock::now() < deadline;) {
      if (await_end(*running, std::min(deadline, Clock::now() + kSecond))) return running->finish(false);
      if (watch) watch();
    }
  } catch (...) {
    end_command(*running);
    throw;
  }
  end_command(*running);
  return running->finish(true);
}

std::string failure_of(const SystemResult<CommandResult>& result) {
  return !result ? result.error().message() : result->success() ? "" : result->describe();
}

std::vector<std::string> environment_with(const std::vector<std::string>& changes) {
  const auto name_of = [](std::string_view entry) { return entry.substr(0, entry.find('=')); };
  std::vector<std::string> result;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    std::string_view text = *entry;
    if (text.starts_with(kSetAside)) text.remove_prefix(kSetAside.size());
    if (std::ranges::count(changes, name_of(text), name_of) == 0) result.emplace_back(text);
  }
  for (const auto& change : changes) {
    if (change != name_of(change)) result.push_back(change);
  }
  return result;
}

void set_variable_aside(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr) return;
  ::setenv((std::string(kSetAside) + name).c_str(), value, 1);
  ::unsetenv(name.c_str());
}

SystemResult<RunningCommand> RunningCommand::start(Command command) {
  SpawnOptions options{
      .argv = command.argv,
      .environment = command.inherits_environment ? environment_with(command.environment) : command.environment,
      .working_directory = command.working_directory,
      .new_session = !command.shares_terminal,
      .reaping = command.kills_leftovers ? Reaping::kStrict : Reaping::kOnOrder};
  RunningCommand running(std::move(command));
  const Command& wanted = running.command_;
  running.news_ = Fd(::epoll_create1(EPOLL_CLOEXEC));
  const Fd nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC)), output = open_pipe(running.news_, running.output_.pipe),
                                                               errors = open_pipe(running.news_, running.errors_.pipe);
  if (!output || !errors) return failed("create a pipe");
  if (!wanted.shares_terminal) options.redirections.push_back({STDIN_FILENO, nothing.get()});
  if (wanted.captures_output) {
    options.redirections.push_back({STDOUT_FILENO, wanted.output_file >= 0 ? wanted.output_file : output.get()});
    if (!wanted.shows_errors) options.redirections.push_back({STDERR_FILENO, errors.get()});
  }
  auto child = spawn(options);
  if (!child) return std::unexpected(child.error());
  running.child_ = std::move(*child);
  if (!listen_to(running.news_, running.child_.pidfd)) return failed("wait for a process");
  return running;
}

RunningCommand::~RunningCommand() {
  if (!child_.pidfd) return;
  kill();
  // A killed process ends within moments unless the kernel holds it; then it stays our zombie, which is harmless.
  if (wait_for_end(child_.pidfd, std::chrono::milliseconds(20)).value_or(false)) (void)try_reap(child_.pidfd);
}

bool RunningCommand::take_news() {
  // Checked first, so that everything it wrote before its end is read.
  const bool has_ended = wait_for_end(child_.pidfd, std::chrono::milliseconds(0)).value_or(false);
  read_from(output_);
  read_from(errors_);
  return has_ended;
}

void RunningCommand::terminate() const {
  (void)send_signal(child_.pidfd, kReaperTerminates);  // fails only if it has ended
}

void RunningCommand::kill() const {
  (void)send_signal(child_.pidfd, kReaperKills);
}

bool RunningCommand::report_survivors() const {
  if (!command_.on_survivors) return false;
  std::string names;
  ProcessTree tree(16);
  for (const ProcessStat& process : tree.descendants(child_.pid)) {
    if (process.has_ended()) continue;
    // Not its arguments: they may hold a password.
    const std::string name = read_file("/proc/" + std::to_string(process.pid) + "/comm", 64).value_or("");
    names += std::format("{}{} (pid {})", names.empty() ? "" : ", ", name.substr(0, name.find('\n')), process.pid);
  }
  if (!names.empty()) command_.on_survivors(names);
  return true;
}

CommandResult RunningCommand::finish(bool timed_out) {
  take_news();
  tell_lines("\n");
  // Without a status somebody else has reaped it: we cannot know that it succeeded.
  const auto status = try_reap(child_.pidfd).value_or(ExitStatus{.value = 255});
  if (status) child_.pidfd.reset();
  return {status.value_or(ExitStatus{.by_signal = true, .value = SIGKILL}), timed_out, std::move(output_.text),
          std::move(errors_.text)};
}

// Reads as much as the largest pipe holds, and no more: a program that never stops writing must not keep us here.
void RunningCommand::read_from(Stream& stream) {
  std::array<char, 65536> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it
  for (int reads = 0; stream.pipe && reads < 16; ++reads) {
    const ssize_t count = ::read(stream.pipe.get(), buffer.data(), buffer.size());
    if (count < 0 && errno == EAGAIN) return;
    if (count <= 0) {
      // Closing is not enough while a child of another thread, between fork and exec, has it open too.
      ::epoll_ctl(news_.get(), EPOLL_CTL_DEL, stream.pipe.get(), nullptr);
      return stream.pipe.reset();
    }
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(count));
    stream.text += bytes;
    if (stream.text.size() > command_.most_output) stream.text.erase(0, stream.text.size() - command_.most_output / 2);
    if (&stream == &errors_) tell_lines(bytes);
  }
}

void RunningCommand::tell_lines(std::string_view bytes) {
  if (!command_.on_error_line) return;
  for (const char letter : bytes) {
    if (letter != '\n' && letter != '\r')
      line_ += letter;
    else if (!line_.empty())
      command_.on_error_line(std::exchange(line_, {}));
  }
}

}  // namespace matriarch::system
