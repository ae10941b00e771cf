// Runs the host's own programs, such as systemctl and pg_ctlcluster. The error names the command and how it ended.
#pragma once

#include <string>
#include <vector>

#include "model/names.hpp"

namespace matriarch::host {

using model::Result;
using Words = std::vector<std::string>;

// The program shares our standard output and error. Ctrl-C does not reach it, so it is never interrupted halfway.
Result<void> run(Words words);
// Returns the program's output. The user's locale and PG* variables are not passed to it.
Result<std::string> output_of(Words words);

}  // namespace matriarch::host
