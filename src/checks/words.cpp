#include "checks/words.hpp"

#include <fmt/format.h>

namespace matriarch::checks {

std::string bytes_text(std::uint64_t bytes) {
  constexpr const char* kUnits[] = {"B", "kB", "MB", "GB", "TB"};
  double value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < std::size(kUnits); ++unit) value /= 1024;
  const bool whole = unit == 0 || value >= 100 || value == static_cast<double>(static_cast<std::uint64_t>(value));
  return whole ? fmt::format("{:.0f} {}", value, kUnits[unit]) : fmt::format("{:.1f} {}", value, kUnits[unit]);
}

std::string state_of(const MemberFacts& member) {
  return (member.live.state.ends_with(" failed") ? "PostgreSQL's " : "PostgreSQL is ") + member.live.state;
}

std::string complaint_of(const MemberFacts& member) {
  return member.live.complaint.empty() ? "" : ": " + member.live.complaint;
}

}  // namespace matriarch::checks
