// How a command ends early. ctl::run turns them into output and exit codes.
#pragma once

#include <string>
#include <vector>

#include "model/failure.hpp"

namespace matriarch::ctl {

using model::Failure;  // "Error: TEXT" on stderr
using model::failure_of;
using model::must;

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
