#include "postgres/formats/trial.hpp"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

namespace matriarch::postgres {
namespace {

boost::json::object finding_object(const ProbeFinding& finding) {
  boost::json::object told{{"says", finding.says}};
  if (!finding.next.empty()) told["next"] = finding.next;
  if (finding.kind != ProbeFinding::Kind::kFailed) told["unknown"] = true;
  if (finding.kind == ProbeFinding::Kind::kExcused) told["excused"] = true;
  if (!finding.if_serving.empty()) told["if_serving"] = finding.if_serving;
  return told;
}

}  // namespace

bool Trial::is_due(const std::string& occasion, Moment now) const {
  if (began_at_) return false;
  const auto pause = std::chrono::milliseconds(250) * (1U << (2 * setbacks_));  // 1, 4, 16, 64 s
  return occasion != occasion_ || (is_retry() && now >= ended_at_ + pause);
}

void Trial::begin(std::string occasion, Moment now) {
  occasion_ = std::move(occasion);
  began_at_ = now;
}

void Trial::end(std::optional<Probed> result, Moment now) {
  setbacks_ = !result || result->wants_retry ? std::min(setbacks_ + 1, 4U) : 0;
  result_ = std::move(result);
  began_at_.reset();
  ended_at_ = now;
}

const Probed* Trial::result(Moment now) const {
  constexpr std::chrono::seconds kLongestRenewal{8};
  const Moment due_at = std::min(began_at_.value_or(Moment::max()), ended_at_ + kPeriod);
  return result_ && now < due_at + kLongestRenewal ? &*result_ : nullptr;
}

void RehearsalReport::mention(std::span<const char* const> checks) {
  for (const char* check : checks) all_.findings.try_emplace(check);
}

void RehearsalReport::add(const Trial& trial, std::span<const char* const> checks, const std::string& member) {
  mention(checks);
  if (const Probed* result = trial.result(now_)) {
    for (const auto& [check, findings] : result->findings)
      std::ranges::copy(findings, std::back_inserter(all_.findings[check]));
    all_.inventory.insert(result->inventory.begin(), result->inventory.end());
    return;
  }
  std::string says = trial.has_ever_ended() ? "is overdue with its rehearsal" : "has not finished a rehearsal";
  if (!member.empty()) says += " at " + member;
  for (const char* check : checks)
    all_.findings[check].push_back({.says = says, .kind = ProbeFinding::Kind::kUnknown, .if_serving = member});
}

boost::json::object RehearsalReport::document() const {
  boost::json::object probes;
  for (const auto& [check, findings] : all_.findings)
    std::ranges::transform(findings, std::back_inserter(probes[check].emplace_array()), finding_object);
  return {{"probes", std::move(probes)}, {"inventory", all_.inventory}};
}

}  // namespace matriarch::postgres
