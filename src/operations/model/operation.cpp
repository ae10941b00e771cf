#include "operations/model/operation.hpp"

#include <algorithm>
#include <numeric>

#include "model/store_move.hpp"

namespace matriarch::operations {
namespace {

constexpr std::size_t kLongestLine = 12 << 10, kRoomForLines = 24 << 10, kMostLines = 100;

struct NameOfKind {
  std::string operator()(const RollingRestart& rolling) const {
    return rolling.to.empty() ? "rolling-restart" : "upgrade-minor";
  }
  std::string operator()(const Restore& /*restore*/) const { return "restore"; }
  std::string operator()(const MajorUpgrade& /*upgrade*/) const { return "upgrade-major"; }
  std::string operator()(const BackupRun& /*backup*/) const { return "backup"; }
  std::string operator()(const Rotation& /*rotation*/) const { return "rotate-password"; }
  std::string operator()(const Renewal& /*renewal*/) const { return kRenewal; }
  std::string operator()(const StoreMove& /*move*/) const { return model::kStoreMove; }
  std::string operator()(const Import& /*import*/) const { return "import"; }
  std::string operator()(const SiteMove& /*move*/) const { return kSiteMove; }
  std::string operator()(const SiteFollow& /*follow*/) const { return kSiteFollow; }
};

}  // namespace

std::string Operation::name() const {
  return std::visit(NameOfKind(), kind);
}

std::string Operation::rollback_command() const {
  return name() + (std::holds_alternative<Import>(kind) ? " back" : " --rollback");
}

Words Operation::all() const {
  Words names;
  for (const auto& entry : members) names.push_back(entry.first);
  return names;
}

Words Operation::standbys() const {
  return without(all(), {primary});
}

void Transcript::say(const std::string& line) {
  ++said;
  lines.push_back(fit_for_record(line));
  const auto add_size = [](std::size_t sum, const std::string& one) { return sum + one.size(); };
  while (lines.size() > kMostLines ||
         std::accumulate(lines.begin(), lines.end(), std::size_t{0}, add_size) > kRoomForLines)
    lines.erase(lines.begin());
}

Words Transcript::lines_from(std::int64_t number) const {
  Words later;
  std::int64_t at = first_kept();
  for (const std::string& line : lines) {
    if (at++ >= number) later.push_back(line);
  }
  return later;
}

std::string fit_for_record(std::string text) {
  const std::size_t end = std::min(text.find("*** Path/Query"), kLongestLine);
  return end < text.size() ? text.erase(end) + "... (see the member's log for the rest)" : text;
}

}  // namespace matriarch::operations
