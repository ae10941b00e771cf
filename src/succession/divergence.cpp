#include "succession/divergence.hpp"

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

}  // namespace matriarch::succession
