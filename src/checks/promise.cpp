#include "checks/promise.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/words.hpp"

namespace matriarch::checks {
namespace {

bool counts_for(Whose whose, const std::string& name, const Look& look) {
  const MemberFacts* member = look.facts.find(name);
  if (name.empty() || whose == Whose::kAnybody || look.facts.cluster.is_led_by(model::MemberName(name))) return true;
  if (member != nullptr && look.facts.leads(*member)) return true;
  if (whose == Whose::kConfirming) return look.facts.cluster.sync.is_voter(model::MemberName(name));
  return whose == Whose::kSuccessor && !look.candidates.empty() && look.candidates.front().name == name;
}

// "Not kept" wins over "unknown". Among causes of the same kind the first one stays.
void hold_against(Statement& statement, PromiseState state, const std::string& cause) {
  if (statement.state == PromiseState::kNotKept || statement.state == state) return;
  statement.state = state;
  statement.text = fmt::format("{}: {}", to_label(state), cause);
}

void judge_condition(const Condition& condition, const Look& look, std::span<const Result> results,
                     Statement& statement) {
  for (const std::string_view name : condition.checks) {
    const auto result = std::ranges::find(results, name, [](const Result& one) { return one.check->name; });
    const Findings not_made{not_known("", "a check was not run")};
    for (const Finding& finding : result == results.end() ? not_made : result->findings) {
      if (!counts_for(condition.whose, finding.member, look)) continue;
      const bool has_failed = finding.kind == Finding::Kind::kFailed;
      hold_against(statement, has_failed && !condition.only_shows ? PromiseState::kNotKept : PromiseState::kUnknown,
                   finding.member.empty() ? finding.text : finding.member + " " + finding.text);
      if (has_failed && !std::ranges::contains(statement.checks, name)) statement.checks.push_back(name);
    }
  }
}

Statement state_promise(const Promise& promise, const Look& look, std::span<const Result> results) {
  Statement statement{.promise = &promise, .state = PromiseState::kKept};
  if (promise.notes != nullptr) statement.notes = promise.notes(look);
  // Without the store the configuration is unknown, so no guarantee counts as declined.
  if (const auto chosen = look.facts.store_answered() ? promise.declined(look) : std::nullopt) {
    statement.state = PromiseState::kNotAsked;
    statement.text = *chosen;
    return statement;
  }
  for (const Condition& condition : promise.conditions) judge_condition(condition, look, results, statement);
  if (!look.facts.store_answered()) hold_against(statement, PromiseState::kUnknown, "the store is unreachable");
  for (const Evidence& evidence : promise.evidence) {
    if (const std::string why = statement.is_kept() ? evidence.lacks(look) : ""; !why.empty())
      hold_against(statement, PromiseState::kUnknown, why);
  }
  if (statement.is_kept()) {
    statement.text = promise.sentence(look);
  } else if (const std::string plainer = promise.otherwise != nullptr ? promise.otherwise(look) : "";
             !plainer.empty()) {
    statement.text = plainer;
  }
  statement.text = with_plain_times(std::move(statement.text));
  return statement;
}

}  // namespace

std::string_view to_text(PromiseState state) {
  switch (state) {
    case PromiseState::kKept:
      return "kept";
    case PromiseState::kNotKept:
      return "not kept";
    case PromiseState::kNotAsked:
      return "not asked for";
    case PromiseState::kUnknown:
      break;
  }
  return "unknown";
}

std::string_view to_label(PromiseState state) {
  if (state == PromiseState::kNotKept) return "not guaranteed";
  return state == PromiseState::kNotAsked ? "not configured" : to_text(state);
}

std::vector<Statement> state_promises(const Look& look, std::span<const Result> results) {
  std::vector<Statement> statements;
  for (const Promise& promise : all_promises()) statements.push_back(state_promise(promise, look, results));
  return statements;
}

std::vector<std::string_view> promises_resting_on(const Check& check) {
  std::vector<std::string_view> names;
  for (const Promise& promise : all_promises()) {
    const auto names_it = [&](const Condition& one) { return std::ranges::contains(one.checks, check.name); };
    if (std::ranges::any_of(promise.conditions, names_it)) names.push_back(promise.name);
  }
  return names;
}

const std::vector<Promise>& all_promises() {
  static const std::vector<Promise> table{writes_promise(),    commits_promise(),       failover_promise(),
                                          consumers_promise(), subscriptions_promise(), ways_in_promise(),
                                          restore_promise(),   sites_promise()};
  return table;
}

}  // namespace matriarch::checks
