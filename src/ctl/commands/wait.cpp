// wait: for scripts, until conditions hold.
#include <algorithm>
#include <fmt/format.h>

#include "checks/protection.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/asking/durations.hpp"
#include "client/facts.hpp"
#include "ctl/failure.hpp"
#include "model/letter_case.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

// The primary keeps the slot of a member that has gone for a while (member_slots_ttl): it is expected back.
bool somebody_is_missing(const model::Cluster& cluster) {
  return std::any_of(cluster.status.retain_slots.begin(), cluster.status.retain_slots.end(), [&](const std::string& slot) {
    return std::none_of(cluster.members.begin(), cluster.members.end(), [&](const auto& member) { return model::slot_name_of(member.first) == slot; });
  });
}

// A condition of `wait --for`.
bool holds(const Facts& facts, const checks::Judgement& judgement, const std::string& condition, const Arguments& arguments) {
  const auto equals = condition.find('=');
  const std::string name = condition.substr(0, equals), value = equals == std::string::npos ? "" : condition.substr(equals + 1);
  const auto* leader = facts.leader();
  const bool writable = leader && leader->live.runs_as_primary();
  const auto streams = [](const MemberFacts& member) { return member.follows_as_meant(); };
  if (name == "primary" || name == "writable") return writable;
  if (name == "leader") return facts.cluster.leader && facts.cluster.leader->name.text == value;
  if (name == "streaming" && value == "all") {
    return leader && facts.lost.empty() && !somebody_is_missing(facts.cluster) && std::all_of(facts.members.begin(), facts.members.end(), [&](const MemberFacts& member) { return &member == leader || streams(member); });
  }
  if (name == "streaming") return facts.find(value) && streams(*facts.find(value));
  if (name == "protected") return checks::why_unprotected(facts, judgement).empty();
  if (name == "sync") return facts.cluster.sync.active() && !facts.cluster.sync.voters.empty();
  if (name == "no-pending-restart") return std::none_of(facts.members.begin(), facts.members.end(), [](const MemberFacts& member) { return member.live.pending_restart; });
  if (name == "timeline>") {  // "timeline>=8"
    const auto wanted = model::parse_integer(value);
    if (wanted) return leader && leader->live.timeline && static_cast<std::int64_t>(*leader->live.timeline) >= *wanted;
  }
  if (name == "paused") return model::modes_of(facts.cluster).paused;
  if (name == "resumed") return facts.store_answered() && !model::modes_of(facts.cluster).paused;
  if (name == "verdict") {
    return model::lower(std::string(to_text(judgement.verdict))) == value;
  }
  arguments.fail_choice("'--for'", condition,
                        "'primary', 'writable', 'leader=NAME', 'streaming=NAME', 'streaming=all', 'protected', 'sync', 'no-pending-restart', 'timeline>=N', 'paused', 'resumed', 'verdict=ok'");
}

// "db1 is the primary, db2 is streaming, db3 is lost; status says WARN"
std::string what_is_seen(const Facts& facts, const checks::Judgement& judgement) {
  std::vector<std::string> parts;
  if (!facts.store_answered()) parts.emplace_back("the store does not respond");
  else if (!facts.cluster.leader) parts.emplace_back("there is no primary");
  for (const MemberFacts& member : facts.members) {
    const auto& live = member.live;
    const std::string state = live.runs_as_primary() ? "the primary" : live.replication_state.empty() ? live.state : live.replication_state;
    parts.push_back(member.name + (live.there ? " is " + state : " does not respond"));
  }
  for (const auto& member : facts.lost) parts.push_back(member.name + " is lost");
  return fmt::format("{}; status is {}", fmt::join(parts, ", "), to_text(judgement.verdict));
}

struct Patience {
  model::Milliseconds timeout{0}, stable{0};
};

// Throws Failure when the time is up. Of the last look: `looked` has every condition and whether it held, `seen` the members.
void wait_for(Context& context, const Arguments& arguments, const std::string& cluster_name, const Words& conditions, const Patience& patience, json::array& looked, std::string& seen) {
  std::string missing;
  std::optional<std::chrono::steady_clock::time_point> since;
  for (auto wait = context.waiting(patience.timeout, 250ms); wait.again();) {
    const auto facts = client::gather(context, cluster_name, kProbe);
    const auto judgement = judge(facts, context.program_in_advice());
    seen = what_is_seen(facts, judgement);
    missing.clear();
    looked.clear();
    for (const auto& condition : conditions) {
      const bool is_so = holds(facts, judgement, condition, arguments);
      looked.push_back({{"condition", condition}, {"holds", is_so}});
      if (!is_so) missing = condition == "protected" ? "protected (" + checks::why_unprotected(facts, judgement) + ")" : condition;
    }
    const auto now = std::chrono::steady_clock::now();
    if (!missing.empty()) since.reset();
    else if (!since) since = now;
    if (since && now - *since >= patience.stable) return;
  }
  throw Failure{fmt::format("timed out after {} s: {}. Last seen: {}", patience.timeout.count() / 1000, missing.empty() ? "the conditions did not hold for the time given with --stable" : missing, seen), 4};
}

void show_conditions(Context& context, const std::string& cluster_name, bool met, json::array conditions, const std::string& seen) {
  json::object document = context.begin_document("wait", cluster_name);
  document["met"] = met;
  document["conditions"] = std::move(conditions);
  document["seen"] = seen;
  context.print_json(document);
}

}  // namespace

int run_wait(Context& context, Words words) {
  Words names, conditions;
  std::optional<std::string> timeout_text, stable_text;
  Arguments arguments(context, "[CLUSTER_NAME]", "Wait until the cluster meets all given conditions.\n  Exit code: 0 met, 4 timed out");
  arguments.option("--for", conditions, "Condition to wait for; can be repeated: primary, writable, leader=NAME, streaming=NAME, streaming=all, protected, sync, no-pending-restart, timeline>=N, paused, resumed, verdict=ok", "CONDITION")
      .option("--timeout", timeout_text, "How long to wait (default: 60s)").option("--stable", stable_text, "How long the conditions must hold without interruption (default: 0s)").rest(names);
  arguments.parse(std::move(words));
  if (conditions.empty()) arguments.fail("Missing option '--for'.");
  const Patience patience{.timeout = duration_of(arguments, "--timeout", timeout_text, 60s), .stable = duration_of(arguments, "--stable", stable_text, 0s)};
  const auto cluster_name = context.cluster_in(names);
  json::array looked;
  std::string seen;
  try {
    wait_for(context, arguments, cluster_name, conditions, patience, looked, seen);
  } catch (const Failure&) {
    if (context.answers_in_json()) show_conditions(context, cluster_name, false, std::move(looked), seen);
    throw;
  }
  if (context.answers_in_json()) show_conditions(context, cluster_name, true, std::move(looked), seen);
  else if (context.streams().out_is_terminal) context.out() << seen << "\n";  // a script gets the exit code alone
  return 0;
}

}  // namespace matriarch::ctl
