#include "succession/candidate.hpp"

namespace matriarch::succession {

Candidate candidate_of(const model::MemberName& name, const model::PeerStatus& answer, const model::Cluster& cluster) {
  const model::Member* key = cluster.find(name);
  const auto may_say = [&](std::string_view field) { return key == nullptr || key->data.contains(field); };
  const model::Lsn had = model::published_position(cluster, name).value_or(model::Lsn{});
  return {.name = name,
          .at = position_of(answer),
          .timeline_of_data = answer.timeline,
          .had = had,
          .has = model::reaches(answer.lsn, had) ? Completeness::kComplete : Completeness::kRolledBack,
          .may_have_own_wal = may_say("own_wal"),
          .is_standby = answer.in_recovery.value_or(false),
          .tags = answer.tags,
          .lacks_watchdog = answer.watchdog_failed,
          .disk_trouble = answer.disk_trouble,
          .lacks_slots = may_say("copies_slots") || may_say("lacks_slots"),
          .saw_store_at = answer.dcs_last_seen};
}

Candidate own_candidate(const model::Observation& seen, const model::Evidence& evidence) {
  const model::PostgresNode& server = seen.postgres;
  // Where nothing was published for this node, and a restart took what its agent saw, it needs all that the leader had.
  const model::Lsn witnessed = evidence.kept_up_to.known() ? evidence.kept_up_to : seen.cluster().status.optime;
  const model::Lsn had = model::published_position(seen.cluster(), seen.me()).value_or(witnessed);
  const bool is_standby = !server.is_primary && server.role != model::PostgresRole::kPromoted;
  return {.name = seen.me(),
          .at = position_of(server),
          .timeline_of_data = server.replica_timeline,
          .had = had,
          .has = model::reaches(server.lsn, had) ? Completeness::kComplete : Completeness::kRolledBack,
          .may_have_own_wal = server.may_have_own_wal || !is_standby,
          .is_standby = is_standby,
          .tags = seen.settings->tags,
          .lacks_watchdog = seen.settings->watchdog.mode == model::WatchdogMode::kRequired && !seen.watchdog_healthy,
          .disk_trouble = server.disk_trouble};
}

}  // namespace matriarch::succession
