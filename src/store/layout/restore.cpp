#include "store/layout/restore.hpp"

#include <fmt/format.h>

#include <array>

#include "store/layout/read.hpp"

namespace matriarch::store::layout {
namespace {

constexpr std::array kRecordsOfTheData{kStatus,   kLegacyOptime, kFailover,  kHistory, kSync, kFailsafe,
                                       kTimeline, kRoster,       kOperation, kBackups, kHarms};

std::string value_in(const Keys& keys, const std::string& prefix, std::string_view name) {
  const auto found = keys.find(prefix + std::string(name));
  return found == keys.end() ? std::string() : found->second;
}

// Whether the present keys are at least as new as the snapshot's. The timeline is compared first, because a failover
// may lower the position. A recreated store has no position until it has had a leader, and counts as older.
bool is_no_older(const Keys& present, const Keys& snapshot, const std::string& prefix) {
  const auto claimed = [&](const Keys& keys) { return read_timeline(value_in(keys, prefix, kTimeline)); };
  const auto position = [&](const Keys& keys) { return read_status(value_in(keys, prefix, kStatus)).optime; };
  if (claimed(present).known() && claimed(present) != claimed(snapshot)) return claimed(present) > claimed(snapshot);
  return position(present).known() && position(present) >= position(snapshot);
}

}  // namespace

Keys keys_after_restore(const Keys& snapshot, const Keys& present) {
  Keys after = snapshot;
  for (const auto& [key, system_id] : snapshot) {
    if (!key.ends_with(fmt::format("/{}", kInitialize))) continue;
    const std::string prefix = key.substr(0, key.size() - kInitialize.size());
    if (value_in(present, prefix, kInitialize) != system_id || !is_no_older(present, snapshot, prefix)) continue;
    for (const std::string_view name : kRecordsOfTheData) {
      after.erase(prefix + std::string(name));
      if (const auto kept = present.find(prefix + std::string(name)); kept != present.end()) after.insert(*kept);
    }
  }
  return after;
}

}  // namespace matriarch::store::layout
