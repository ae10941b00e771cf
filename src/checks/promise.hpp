// What a promise is: one row of the table in promises/. It is stated only while each of its conditions is seen to hold.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "checks/check.hpp"

namespace matriarch::checks {

// Whose findings count against a condition. Those about the whole cluster or the primary always do. kConfirming adds
// the synchronous standbys, and kSuccessor the best candidate.
enum class Whose { kPrimary, kConfirming, kSuccessor, kAnybody };

struct Condition {
  std::string_view says;
  std::vector<std::string_view> checks;  // it holds while none of these finds anything
  Whose whose = Whose::kPrimary;
  bool only_shows = false;  // a failure makes the promise unknown, and not broken: it may still hold
};

// Something that must be seen before a promise is stated. Its absence is no fault, but leaves the promise unknown.
struct Evidence {
  std::string_view says, looks_at;
  std::string (*lacks)(const Look&);  // why it is not seen; empty: it is
};

struct Promise {
  std::string_view name;   // stable: in `status --json`, and the label of the metric
  std::string_view label;  // of its line in `status`
  std::string_view title;
  std::string_view asked_by;  // for the manual
  // Returns nothing if the site asks for the promise, and "" if it has nothing that the promise is about. Any other
  // text says what the site has chosen instead.
  std::optional<std::string> (*declined)(const Look&);
  std::vector<Condition> conditions;
  std::vector<Evidence> evidence;
  std::string (*sentence)(const Look&);                      // while it is kept
  std::string (*otherwise)(const Look&) = nullptr;           // plainer words than the cause, where it has any
  std::vector<std::string> (*notes)(const Look&) = nullptr;  // what is there, and is not covered
};
const std::vector<Promise>& all_promises();

// Its rows in promises/service.cpp.
Promise writes_promise();
Promise failover_promise();
Promise ways_in_promise();
Promise sites_promise();
// Its rows in promises/data.cpp.
Promise commits_promise();
Promise consumers_promise();
Promise subscriptions_promise();
Promise restore_promise();

// The numbers are those of the metric.
enum class PromiseState { kKept = 0, kNotKept = 1, kUnknown = 2, kNotAsked = 3 };
std::string_view to_text(PromiseState state);  // "kept", "not kept", "unknown", "not asked for"

// What can be said of one promise right now.
struct Statement {
  const Promise* promise = nullptr;
  PromiseState state = PromiseState::kUnknown;
  std::string text = {};                      // the whole line. Empty: not asked for, and nothing is there
  std::vector<std::string_view> checks = {};  // that keep it from being stated
  std::vector<std::string> notes = {};
  bool is_kept() const { return state == PromiseState::kKept; }
};

// What one check has found.
struct Result {
  const Check* check = nullptr;
  Verdict state = Verdict::kOk;  // the check's severity, kOk or kUnknown
  Findings findings = {};
};

// One for each promise. A check that is not among `results` counts as not made.
std::vector<Statement> state_promises(const Look& look, std::span<const Result> results);

// The names of the promises that cannot be stated while it fails.
std::vector<std::string_view> promises_resting_on(const Check& check);

}  // namespace matriarch::checks
