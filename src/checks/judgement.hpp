// Runs the checks over the facts, and returns a verdict with its causes and next steps. A finding that only follows
// from another is traced to that one, so that the operator fixes the cause.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "checks/advice.hpp"
#include "checks/promise.hpp"
#include "checks/rows/rows.hpp"

namespace matriarch::checks {

// A finding of a failed check, with its steps filled in for this cluster.
struct Cause {
  Verdict weight = Verdict::kWarn;
  std::string code, member, text;
  std::vector<Advice> next;
  std::vector<std::string> about = {};      // as in Finding
  std::optional<std::size_t> follows = {};  // if it only follows from others: the index of their root cause
};

// A check that may fail only because others do. The lists name those others; the first that fails is its cause.
struct Consequence {
  std::string_view check;
  std::vector<std::string_view> of_same_member;  // count only if both findings concern the same member
  std::vector<std::string_view> of_anybody = {};
};
std::span<const Consequence> consequences();

// Each root cause, then what follows from it; the worst group first. REQUIRES: `causes` are those of a Judgement.
std::vector<const Cause*> in_reading_order(const std::vector<Cause>& causes);

// One reason why checks could not be run.
struct Unknown {
  std::string member, text;
  std::vector<std::string_view> checks;
};

struct Judgement {
  Verdict verdict = Verdict::kUnknown;
  std::vector<Cause> causes;  // worst first
  std::vector<Unknown> unknowns;
  std::vector<Result> results;  // of every check
  std::vector<Candidate> candidates;
  std::vector<Statement> promises;        // one for each guarantee
  std::vector<Advice> steps;              // of the root causes, each step once
  bool failover_is_ready = false;         // a standby would be promoted if the primary's host failed now
  std::vector<std::string> next() const;  // the steps as text
  const Statement& promise(std::string_view name) const;
};

Judgement judge(const Facts& facts, const Program& program, Depth depth = Depth::kStatus);
// Like judge(), with only the checks for which `applies` holds.
Judgement judge_by(const Facts& facts, const Program& program, const std::function<bool(const Check&)>& applies);

}  // namespace matriarch::checks
