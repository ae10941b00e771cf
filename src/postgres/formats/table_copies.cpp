#include "postgres/formats/table_copies.hpp"

#include <fmt/format.h>

namespace matriarch::postgres {

ProbeFindings judge_table_copies(const std::string& database, const CopiesBySubscription& before,
                                 CopiesBySubscription& now, std::chrono::steady_clock::time_point at) {
  constexpr std::chrono::seconds kLongestGap{3};
  ProbeFindings findings;
  for (auto& [subscription, copies] : now) {
    const auto earlier = before.find(subscription);
    const bool is_unchanged = earlier != before.end() && earlier->second.tables_left == copies.tables_left;
    copies.unchanged_since = is_unchanged ? earlier->second.unchanged_since : at;
    const bool has_failed = !copies.has_worker && at >= copies.unchanged_since + kLongestGap;
    findings.push_back({.says = fmt::format("{} the table {} for the subscription {} (database {})",
                                            has_failed ? "fails to copy" : "has not yet copied", copies.first_table,
                                            subscription, database),
                        .kind = has_failed ? ProbeFinding::Kind::kFailed : ProbeFinding::Kind::kExcused});
  }
  return findings;
}

}  // namespace matriarch::postgres
