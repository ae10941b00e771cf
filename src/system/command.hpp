// A program that we run to completion, whose output we read, and that we never leave running.
//
// Blocking code calls run(). Coroutines call postgres::run_child(), which waits for the same RunningCommand.
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "system/process.hpp"
#include "system/wait.hpp"

namespace matriarch::system {

struct Command {
  std::vector<std::string> argv;
  std::vector<std::string> environment = {};  // "NAME=value" overrides ours; "NAME" alone removes it
  bool inherits_environment = true;
  std::string working_directory = {};  // empty: ours
  bool captures_output = true;         // false: it inherits our stdout and stderr
  bool shows_errors = false;           // it inherits our stderr, even if its output is captured
  int output_file = -1;                // a descriptor that takes the output instead, however long it is
  std::size_t most_output = 1 << 20;   // beyond this, what is captured is cut off at its beginning
  bool shares_terminal = false;        // it reads our input, and gets Ctrl-C; otherwise it has its own session
  std::function<void(std::string_view line)> on_error_line = {};  // as it comes, ended by \n or \r
  std::chrono::milliseconds grace{0};  // between SIGTERM and SIGKILL when it has to end; 0: SIGKILL at once
  // If it fails or we end, its descendants are killed too: they might still write into its directory.
  bool kills_leftovers = false;
  // If set, the caller keeps waiting while a descendant has survived SIGKILL, as another user's process does, or one
  // that waits for a disk. It is called once, with their names. If not set, survivors are waited for only one second.
  std::function<void(std::string survivors)> on_survivors = {};
};

struct CommandResult {
  ExitStatus status;
  bool timed_out = false;  // it was killed at its limit
  std::string output = {}, errors = {};
  bool success() const { return !timed_out && status.success(); }
  std::string reason() const;    // the most informative line of its errors; empty: none
  std::string describe() const;  // "exited with code 1: <reason>"
};

// The error says why it could not be started. At the limit it is killed, with every process below it.
// `watch` is called every second; if it throws, the program is killed.
SystemResult<CommandResult> run(Command command, std::chrono::milliseconds limit,
                                const std::function<void()>& watch = {});

// Why it has failed, or could not be started; empty if it has succeeded.
std::string failure_of(const SystemResult<CommandResult>& result);

// The environment that we were started in, with these changes.
std::vector<std::string> environment_with(const std::vector<std::string>& changes);
// Takes a variable out of our own environment. The programs that we run still get it.
void set_variable_aside(const std::string& name);

// Owns the process: unless finish() has seen its end, the destructor kills it.
class RunningCommand {
 public:
  // Blocks for as long as the disk needs to read the program.
  static SystemResult<RunningCommand> start(Command command);
  RunningCommand(RunningCommand&&) = default;
  ~RunningCommand();

  pid_t pid() const { return child_.program; }
  std::chrono::milliseconds grace() const { return command_.grace; }
  // Readable when the program has written something, or has ended.
  int news() const { return news_.get(); }
  // Never blocks. True when it has ended; after terminate() or kill(), when all its descendants have ended too.
  bool take_news();
  void terminate() const;  // SIGTERM to it and to all its descendants, in any session
  void kill() const;       // SIGKILL to the same
  // Calls on_survivors. False if the command has none, so that nobody waits for them.
  bool report_survivors() const;
  // Does not wait for other processes that still hold the program's pipes open.
  CommandResult finish(bool timed_out);

 private:
  struct Stream {
    Fd pipe;
    std::string text;
  };
  explicit RunningCommand(Command command) : command_(std::move(command)) {}
  void read_from(Stream& stream);
  void tell_lines(std::string_view bytes);

  Command command_;
  Child child_;
  Fd news_;
  Stream output_, errors_;
  std::string line_;  // of its errors, not yet ended
};

}  // namespace matriarch::system
