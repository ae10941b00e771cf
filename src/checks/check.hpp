// Defines a check: one row of the lookup table in rows/.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checks/candidates.hpp"
#include "checks/facts.hpp"

namespace matriarch::checks {

// Ordered from worst to best; kUnknown stands outside that order. The exit code of `status` follows from it.
enum class Verdict { kSplit, kDown, kRisk, kWarn, kOk, kUnknown };
std::string_view to_text(Verdict verdict);
int exit_code(Verdict verdict);  // 0 fine, 1 attention, 2 bad, 3 unknown

// The input of a check.
struct Look {
  const Facts& facts;
  const model::DynamicSettings& dynamic;  // as the nodes read it
  const std::vector<Candidate>& candidates;
  bool has_candidate() const { return std::ranges::any_of(candidates, &Candidate::eligible); }
};

using Step = model::NextStep;
using Steps = std::vector<Step>;

struct Finding {
  enum class Kind {
    kFailed,
    kUnknown,  // the check could not be run
    // The check could not be run, but this is no warning: another check names the reason, or it is not a fault.
    kExcused,
  };
  std::string member;              // empty: the cluster
  std::string text;                // follows the member's name
  std::optional<Steps> next = {};  // replaces the check's own next step
  Kind kind = Kind::kFailed;
  std::vector<std::string> about = {};  // for a finding about the cluster: members whose fault would explain it
};
using Findings = std::vector<Finding>;
using Find = std::function<Findings(const Look&)>;

Finding not_known(const std::string& member, std::string why);
Finding excused(const std::string& member, std::string why);

// `status` runs the checks of kStatus. `doctor` runs all checks.
enum class Depth { kStatus, kDoctor };

struct Check {
  std::string_view name;  // stable: the `code` of `status --json`, and the label of the metric
  Verdict severity;
  std::string_view looks_at;
  std::string_view says;  // what a failure means in general; a finding has the details
  Step next;
  Find find;
  Depth depth = Depth::kStatus;
};

// ---- ways to write `find` ------------------------------------------------------------------------------------------

// Runs `find` only while the store answers; otherwise the check is excused.
Find with_store(Find find);
// Calls `trouble` for each member, and excuses those that are unreachable. `trouble` returns the text of a finding, or
// "" for none.
Find of_each_member(std::function<std::string(const Look&, const MemberFacts&)> trouble);
// For a `find` that compares the reachable members. If it finds nothing, the check is excused for the unreachable ones.
Find among_members(Find find);
// Like of_each_member, for what only Matriarch reports. A member that runs Patroni is excused.
Find of_each_agent(std::function<std::string(const Look&, const MemberFacts&)> trouble);
// What each member found with its probe of this name.
Find by_probe(std::string name);
// Gives the findings about members their own next steps, where `next` has any.
Find with_steps(Find find, std::function<std::optional<Steps>(const Look&, const MemberFacts&)> next);
// One finding about the cluster, or none.
Findings finding_if(bool has_failed, std::string text);

}  // namespace matriarch::checks
