#include "succession/divergence.hpp"

#include <algorithm>

namespace matriarch::succession {

bool can_be_rewound(const model::PostgresSettings& settings, const model::PostgresNode& server) {
  const auto& control = server.control;
  return settings.use_pg_rewind && (!control || control->wal_log_hints || control->data_checksums);
}

bool has_diverged(const model::Comparison& comparison, const model::PostgresNode& server,
                  const model::Cluster& cluster) {
  if (comparison.state != model::RewindState::kNeeded || server.is_primary) return false;
  const model::Member* leader = cluster.leader_member();
  const bool follows = server.replication_state == model::ReplicationState::kStreaming && leader != nullptr &&
                       leader->timeline == server.received_timeline;
  return comparison.only_a_copy_helps || !follows;
}

bool has_strayed(const model::Comparison& comparison, const model::PostgresNode& server,
                 const model::Cluster& cluster) {
  if (server.is_primary) return false;
  const model::Timeline own = server.replica_timeline, last = std::max(cluster.timeline(), cluster.claimed_timeline);
  const auto lines = cluster.history.value_or(model::HistoryKey()).lines;
  const auto end = std::ranges::find(lines, own, &model::HistoryLine::timeline);
  if (end != lines.end() && end->lsn.known() && server.replayed > end->lsn) return true;
  if (!server.may_have_own_wal) return false;
  if (comparison.state == model::RewindState::kNeeded) return true;
  // A restore has reset the cluster, and there has been no leader since.
  if (!cluster.status.optime.known()) return false;
  if (!own.known() || !last.known() || own >= last) return last.known() && own > last;
  // The beginning of the history may have been cut off.
  return !lines.empty() && own > lines.front().timeline && end == lines.end();
}

}  // namespace matriarch::succession
