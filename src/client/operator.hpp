// Whom a client works for. It knows no more of them than this: ctl/ puts a terminal behind it.
#pragma once

#include <functional>
#include <string>

namespace matriarch::client {

struct Operator {
  using Hears = std::function<void(const std::string& text)>;  // without a line's end

  Hears hears_outcome;   // what has come of the work; who wants a document needs none of it
  Hears hears_progress;  // what happens meanwhile
  Hears hears_caution;   // what must not be missed, and is no part of the result
  // False for a no. It may throw where nobody can be asked.
  std::function<bool(const std::string& question)> confirms;
  // What goes on if they break off now; null: nothing. `text` lives as long as the process.
  std::function<void(const char* text)> hears_if_interrupted;
};

}  // namespace matriarch::client
