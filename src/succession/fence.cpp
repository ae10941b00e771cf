#include "succession/fence.hpp"

#include <algorithm>

#include "model/timestamp.hpp"

namespace matriarch::succession {

std::string why_no_offer(const model::Cluster& cluster, const model::DynamicSettings& settings) {
  if (!settings.takeover) return "fast failover is off";
  if (settings.standby_cluster) return "this is a standby cluster";
  if (!settings.synchronous()) return "fast failover needs a synchronous mode";
  for (const auto& [name, member] : cluster.members) {
    if (!member.notes.knows_fence) return fmt::format("{} runs Patroni or PostgreSQL 12", name);
  }
  return {};
}

bool is_offered(const model::Cluster& cluster) {
  const model::SyncKey& record = cluster.sync;
  return record.offer != 0 && !record.revision.absent() && cluster.is_led_by(record.leader) &&
         cluster.leader->session == record.offer;
}

bool somebody_is_deposed(const model::SyncKey& record) {
  return record.fenced.size() > record.fenced.count(record.leader);
}

bool is_standby_on(const model::Member& member, model::Timeline timeline) {
  return member.role == "replica" && timeline.known() && member.timeline == timeline;
}

// Some causes, such as a full disk, follow the primary role from node to node. Changes are counted by the timelines in
// the history, so a primary that is merely restarted does not count.
int changes_too_many(const model::Cluster& cluster, const model::DynamicSettings& settings, model::WallTime now) {
  const int most = settings.failover_backoff_after;
  if (most == 0 || !cluster.history) return 0;
  const auto is_recent = [&](const model::HistoryLine& line) {
    const auto at = model::parse_timestamp(line.timestamp);
    return at && *at > now - settings.failover_window && !cluster.status.planned_ends.contains(line.timeline);
  };
  return std::max(0, static_cast<int>(std::ranges::count_if(cluster.history->lines, is_recent)) - most + 1);
}

}  // namespace matriarch::succession
