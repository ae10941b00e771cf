#include "checks/judgement.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/times.hpp"

#include "checks/operation.hpp"

namespace matriarch::checks {
namespace {

void note_unknown(const Check& check, const Finding& finding, std::vector<Unknown>& unknowns) {
  auto known = std::ranges::find_if(
      unknowns, [&](const Unknown& one) { return one.member == finding.member && one.text == finding.text; });
  if (known == unknowns.end()) known = unknowns.insert(known, {.member = finding.member, .text = finding.text});
  known->checks.push_back(check.name);
}

Cause cause_of(const Check& check, const Finding& finding, std::string_view program, const Facts& facts) {
  Cause cause{.weight = check.severity,
              .code = std::string(check.name),
              .member = finding.member,
              .text = with_plain_times(finding.text),
              .about = finding.about};
  for (const Step& step : finding.next.value_or(Steps{check.next}))
    cause.next.push_back(advice_from(step, program, facts.cluster_name, finding.member));
  return cause;
}

// What a restore or upgrade has stopped on purpose must not be mended by a failover or a new copy.
void leave_to_operation(const model::Cluster& cluster, std::vector<Cause>& causes) {
  const OperationNote note = read_operation(cluster.operation.document);
  if (note.primary.empty() || !note.has_members) return;
  std::erase_if(causes, [&](const Cause& cause) {
    return !cause.member.empty() && cause.weight != Verdict::kSplit &&
           (!cluster.leader || cause.member == note.kept_back || std::ranges::count(note.missing, cause.member) > 0);
  });
  for (Cause& cause : causes) {
    if (!cluster.leader && cause.code != "operation_unfinished") cause.next.clear();
  }
}

}  // namespace

std::vector<std::string> Judgement::next() const {
  std::vector<std::string> texts;
  std::ranges::transform(steps, std::back_inserter(texts), &Advice::text);
  return texts;
}

const Statement& Judgement::promise(std::string_view name) const {
  return *std::ranges::find(promises, name, [](const Statement& one) { return one.promise->name; });
}

Judgement judge(const Facts& facts, std::string_view program, Depth depth) {
  return judge_by(facts, program, [depth](const Check& check) { return check.depth <= depth; });
}

Judgement judge_by(const Facts& facts, std::string_view program, const std::function<bool(const Check&)>& applies) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  Judgement judgement{.candidates = candidates_of(facts)};
  const Look look{.facts = facts, .dynamic = dynamic, .candidates = judgement.candidates};
  bool lacks_an_answer = false;
  for (const Check& check : all_checks()) {
    if (!applies(check)) continue;
    Result& result = judgement.results.emplace_back(Result{.check = &check, .findings = check.find(look)});
    for (const Finding& finding : result.findings) {
      if (finding.kind == Finding::Kind::kFailed) {
        result.state = check.severity;
        judgement.causes.push_back(cause_of(check, finding, program, facts));
        continue;
      }
      if (result.state == Verdict::kOk) result.state = Verdict::kUnknown;
      lacks_an_answer |= finding.kind == Finding::Kind::kUnknown;
      note_unknown(check, finding, judgement.unknowns);
    }
  }
  if (lacks_an_answer && judgement.causes.empty())
    judgement.causes.push_back({.code = "unknown", .text = "some checks could not be made"});
  std::ranges::stable_sort(judgement.causes, {}, &Cause::weight);
  leave_to_operation(facts.cluster, judgement.causes);
  trace_causes(judgement.causes);
  judgement.steps = steps_of(judgement.causes);
  judgement.verdict = judgement.causes.empty() ? Verdict::kOk : judgement.causes.front().weight;
  const bool somebody_answers =
      std::ranges::any_of(facts.members, [](const MemberFacts& member) { return member.live.there; });
  if (!facts.store_answered() && !somebody_answers) judgement.verdict = Verdict::kUnknown;
  judgement.promises = state_promises(look, judgement.results);
  judgement.failover_is_ready =
      facts.store_answered() && !dynamic.pause && std::ranges::any_of(judgement.candidates, &Candidate::eligible);
  return judgement;
}

}  // namespace matriarch::checks
