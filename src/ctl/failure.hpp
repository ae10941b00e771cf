// How a command ends early. Thrown inside this room only; ctl::run turns them into output and exit codes.
#pragma once

#include <string>
#include <vector>

namespace matriarch::ctl {

// "Error: TEXT" on stderr.
struct Failure {
  std::string text;
  int exit_code = 1;
};

// Why `work` has failed; empty if it has not.
template <typename Work>
std::string failure_in(const Work& work) {
  try {
    work();
    return {};
  } catch (const Failure& failure) {
    return failure.text;
  }
}

// Ctrl-C, or the end of the input at a prompt: "Aborted!".
struct Aborted {};

// The command line itself is wrong: usage, a hint, "Error: TEXT"; exit code 2.
struct UsageError {
  std::string usage;    // "Usage: patronictl list [OPTIONS] [CLUSTER_NAMES]..."
  std::string command;  // "patronictl list"
  std::string text;
};

struct HelpRequested {
  std::string text;
  // Its parts, for the manual.
  std::string positionals = {}, about = {};
  std::vector<std::pair<std::string, std::string>> options = {};  // "-f, --format TEXT", and its words
};

}  // namespace matriarch::ctl
