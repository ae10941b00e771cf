#include "succession/candidate.hpp"

#include "model/fitness.hpp"
#include "succession/divergence.hpp"

namespace matriarch::succession {
namespace {

Completeness completeness(model::Lsn has, model::Lsn had, bool is_proven, bool may_have_more) {
  if (!model::reaches(has, had)) return Completeness::kRolledBack;
  return is_proven ? Completeness::kComplete : may_have_more ? Completeness::kReplaying : Completeness::kUnproven;
}

}  // namespace

bool is_complete(const model::PostgresNode& server, const model::Evidence& evidence) {
  const auto& goal = evidence.goal;
  if (evidence.has_served || !goal || goal->server_start != server.postmaster_start_time) return evidence.has_served;
  return goal->is_reached || (position_of(server).timeline == goal->timeline && server.lsn >= goal->lsn);
}

std::optional<model::Lsn> end_of_primary(const model::PeerStatus& answer, model::Timeline timeline) {
  return answer.written.known() && timeline.known() && answer.timeline == timeline ? std::optional(answer.written)
                                                                                   : std::nullopt;
}

Candidate candidate_of(const model::MemberName& name, const model::PeerStatus& answer, const model::Cluster& cluster) {
  const model::Member* key = cluster.find(name);
  const model::Lsn had = model::published_position(cluster, name).value_or(model::Lsn{});
  return {.name = name,
          .at = position_of(answer),
          .timeline_of_data = answer.timeline,
          .whole_records_to = answer.replay ? answer.replay->position : answer.lsn,
          .had = had,
          .has = completeness(answer.lsn, had, answer.is_complete.value_or(true), answer.may_have_unread_wal),
          .is_replaying = answer.may_have_unread_wal && !answer.is_complete.value_or(true),
          .may_have_own_wal = key != nullptr && key->notes.own_wal,
          .is_standby = answer.in_recovery.value_or(false),
          .tags = answer.tags,
          .site = key != nullptr ? key->site() : "",
          .lacks_watchdog = answer.watchdog_failed,
          .handicaps = handicaps_of(answer.troubles),
          .lacks_slots = key == nullptr || key->notes.copies_slots || !key->notes.lacks_slots.empty(),
          .saw_store_at = answer.dcs_last_seen,
          .would_lead_as_furthest = answer.is_complete.has_value(),
          .has_cut = answer.cut_for == cluster.sync.revision,
          .has_strayed = answer.has_strayed,
          .replay_takes = answer.replay ? answer.replay->takes : model::Milliseconds(0)};
}

Candidate own_candidate(const model::Observation& seen, const model::Memory& memory) {
  const model::Evidence& evidence = memory.evidence;
  const model::PostgresNode& server = seen.postgres;
  // If no position was published for this node, and a restart erased what its agent saw, the node needs all the WAL
  // that the leader had.
  const model::Lsn witnessed = evidence.kept_up_to.known() ? evidence.kept_up_to : seen.cluster().status.optime;
  const model::Lsn had = model::published_position(seen.cluster(), seen.me()).value_or(witnessed);
  const bool is_standby = !server.is_primary && server.role != model::PostgresRole::kPromoted;
  return {.name = seen.me(),
          .at = position_of(server),
          .timeline_of_data = server.replica_timeline,
          .had = had,
          .has = completeness(server.lsn, had, is_complete(server, evidence), server.may_have_unread_wal),
          .may_have_own_wal = server.may_have_own_wal || !is_standby,
          .is_standby = is_standby,
          .tags = seen.settings->tags,
          .site = seen.settings->site,
          .lacks_watchdog = seen.settings->watchdog.mode == model::WatchdogMode::kRequired && !seen.watchdog_healthy,
          .handicaps = handicaps_of(server.troubles),
          .has_cut = seen.cut_for == seen.cluster().sync.revision,
          .has_strayed = has_strayed(memory.comparison, server, seen.cluster()),
          .replay_takes = server.replay_takes};
}

}  // namespace matriarch::succession
