// One cause, one finding: which findings only follow from another.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "checks/advice.hpp"
#include "checks/check.hpp"

namespace matriarch::checks {

struct Cause {
  Verdict weight = Verdict::kWarn;
  std::string code, member, text;
  std::vector<Advice> next;
  std::vector<std::string> about = {};      // as in Finding
  std::optional<std::size_t> follows = {};  // the place of the first cause in its chain
};

// A check that may fail only because others do.
struct Consequence {
  std::string_view check;
  std::vector<std::string_view> of_same_member;  // or of one that it is about
  std::vector<std::string_view> of_anybody = {};
};
std::span<const Consequence> consequences();

// Fills in `follows`.
void trace_causes(std::vector<Cause>& causes);

// Each first cause, then what follows from it; the worst group first. REQUIRES: `causes` are traced, and worst first.
std::vector<const Cause*> in_reading_order(const std::vector<Cause>& causes);

// Those of the first causes, each once. What keeps clients from writing has its say too: the cause may not be mendable.
std::vector<Advice> steps_of(const std::vector<Cause>& causes);

}  // namespace matriarch::checks
