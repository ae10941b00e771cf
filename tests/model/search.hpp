// Breadth first through every reachable state, so that a counterexample is a shortest one.
#pragma once
#include <cstddef>
#include <vector>

#include "model/steps.hpp"

namespace takeover_model {

struct Result {
  std::size_t states = 0;
  std::size_t taken_over = 0;  // states with an old primary alive beside a new one that has acknowledged
  Violation violation = Violation::kNone;
  std::vector<Label> counterexample;
};

Result search(const Options& options);

}  // namespace takeover_model
