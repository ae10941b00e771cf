// The client's only view of its user. ctl/ implements it with a terminal.
#pragma once

#include <functional>
#include <string>

namespace matriarch::client {

struct Operator {
  using Hears = std::function<void(const std::string& text)>;  // without a trailing newline

  Hears hears_outcome;   // the result of the work; not needed with JSON output
  Hears hears_progress;  // progress while the work runs
  Hears hears_caution;   // warnings, which are not part of the result
  // False if the user declines. May throw if there is nobody to ask.
  std::function<bool(const std::string& question)> confirms;
  // Sets the message for an interrupt from now on; null: none. `text` must live as long as the process.
  std::function<void(const char* text)> hears_if_interrupted;
};

}  // namespace matriarch::client
