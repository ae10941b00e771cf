#include "postgres/rehearsal/trial.hpp"

#include <algorithm>

namespace matriarch::postgres {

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
  for (const char* check : checks) all_.probes.try_emplace(check);
}

void RehearsalReport::add(const Trial& trial, std::span<const char* const> checks, const std::string& member) {
  mention(checks);
  if (const Probed* result = trial.result(now_)) {
    for (const auto& [check, findings] : result->findings) {
      auto& told = all_.probes[check];
      for (const auto& [says, next, kind, if_serving, unreached, for_admin] : findings) {
        told.push_back({says, next.text(), kind != ProbeFinding::Kind::kFailed, kind == ProbeFinding::Kind::kExcused,
                        if_serving, unreached});
        if (!next.action.empty()) told.back().step = next;
        told.back().for_admin = for_admin;
      }
    }
    model::codec::Reader().read_members(model::encode(result->inventory), all_.inventory);  // the parts that it has
    return;
  }
  std::string says = trial.has_ever_ended() ? "has an overdue readiness check" : "has not finished a readiness check";
  if (!member.empty()) says += " against " + member;
  for (const char* check : checks) all_.probes[check].push_back({.says = says, .unknown = true, .if_serving = member});
}

}  // namespace matriarch::postgres
