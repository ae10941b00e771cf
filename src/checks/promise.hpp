// Defines a guarantee (a "promise" in names and JSON); promises/ has the list. A guarantee is reported only while each
// of its conditions is verified.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "checks/check.hpp"

namespace matriarch::checks {

// Whose findings count against a condition. Those about the whole cluster or the primary always do. kConfirming adds
// the synchronous standbys, and kSuccessor adds the best candidate.
enum class Whose { kPrimary, kConfirming, kSuccessor, kAnybody };

struct Condition {
  std::string_view says;
  std::vector<std::string_view> checks;  // the condition holds while none of these finds anything
  Whose whose = Whose::kPrimary;
  bool only_shows = false;  // a failure makes the guarantee unknown rather than broken: it may still hold
};

// Something that must be observed before a guarantee is reported. Its absence is not a fault, but leaves the guarantee
// unknown.
struct Evidence {
  std::string_view says, looks_at;
  std::string (*lacks)(const Look&);  // why it was not observed; empty if it was
};

struct Promise {
  std::string_view name;     // stable: in `status --json`, and the label of the metric
  std::string_view label;    // of its line in `status`
  std::string_view subject;  // names it in the line `others`, when it has no line of its own
  std::string_view title;
  std::string_view asked_by;  // for the manual
  // Returns nothing if the configuration calls for the guarantee, and "" if the cluster has nothing to which it
  // applies. Any other text says what the user has chosen instead.
  std::optional<std::string> (*declined)(const Look&);
  std::vector<Condition> conditions;
  std::vector<Evidence> evidence;
  std::string (*sentence)(const Look&);                      // the text while the guarantee holds
  std::string (*otherwise)(const Look&) = nullptr;           // a plainer text than the cause, where there is one
  std::vector<std::string> (*notes)(const Look&) = nullptr;  // what exists but is not covered
};
const std::vector<Promise>& all_promises();

// Defined in promises/service.cpp.
Promise writes_promise();
Promise failover_promise();
Promise ways_in_promise();
Promise sites_promise();
// Defined in promises/data.cpp.
Promise commits_promise();
Promise consumers_promise();
Promise subscriptions_promise();
Promise restore_promise();

// The numbers are those of the metric.
enum class PromiseState { kKept = 0, kNotKept = 1, kUnknown = 2, kNotAsked = 3 };
std::string_view to_text(PromiseState state);  // for JSON: "kept", "not kept", "unknown", "not asked for"
// For people: "not guaranteed" and "not configured" in place of "not kept" and "not asked for".
std::string_view to_label(PromiseState state);

// The current state of one guarantee.
struct Statement {
  const Promise* promise = nullptr;
  PromiseState state = PromiseState::kUnknown;
  // The whole line. Empty if the guarantee applies to nothing in this cluster.
  std::string text = {};
  std::vector<std::string_view> checks = {};  // the failed checks that keep it from holding
  std::vector<std::string> notes = {};
  bool is_kept() const { return state == PromiseState::kKept; }
};

// What one check has found.
struct Result {
  const Check* check = nullptr;
  Verdict state = Verdict::kOk;  // the check's severity, kOk or kUnknown
  Findings findings = {};
};

// One statement for each guarantee. A check that is not among `results` counts as not run.
std::vector<Statement> state_promises(const Look& look, std::span<const Result> results);

// The names of the guarantees that cannot be reported while this check fails.
std::vector<std::string_view> promises_resting_on(const Check& check);

}  // namespace matriarch::checks
