// What a check is: one row of the table.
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

// What a row sees.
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
    kUnknown,  // the check could not be made
    kExcused,  // it could not be made, without a warning: another row names the reason, or it is no fault
  };
  std::string member;              // empty: the cluster
  std::string text;                // follows the member's name
  std::optional<Steps> next = {};  // in place of the row's
  Kind kind = Kind::kFailed;
  std::vector<std::string> about = {};  // of a finding about the cluster: members whose trouble would explain it
};
using Findings = std::vector<Finding>;
using Find = std::function<Findings(const Look&)>;

Finding not_known(const std::string& member, std::string why);
Finding excused(const std::string& member, std::string why);

// `status` makes the checks of kStatus. `doctor` makes all.
enum class Depth { kStatus, kDoctor };

struct Check {
  std::string_view name;  // stable: the `code` of `status --json`, and the label of the metric
  Verdict severity;
  std::string_view looks_at;
  std::string_view says;  // when it fails, in general; a finding has the particulars
  Step next;
  Find find;
  Depth depth = Depth::kStatus;
};

// ---- ways to write `find` ------------------------------------------------------------------------------------------

// Runs `find` only while the store answers; otherwise the check is excused.
Find with_store(Find find);
// Asks `trouble` of each member, and excuses those that do not answer. It returns the text of a finding, or "" for
// none.
Find of_each_member(std::function<std::string(const Look&, const MemberFacts&)> trouble);
// For a `find` that compares the members that answer. If it finds nothing, the check is excused for the silent ones.
Find among_members(Find find);
// As of_each_member, for what only a Matriarch tells. A member that runs Patroni is excused.
Find of_each_agent(std::function<std::string(const Look&, const MemberFacts&)> trouble);
// What each member found with its probe of this name.
Find by_probe(std::string name);
// Gives the findings about members their own next steps, where `next` has any.
Find with_steps(Find find, std::function<std::optional<Steps>(const Look&, const MemberFacts&)> next);
// One finding about the cluster, or none.
Findings finding_if(bool has_failed, std::string text);

}  // namespace matriarch::checks
