#include "rules/following/replay.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "rules/election/contest.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/schedule.hpp"
#include "rules/sync/sync_names.hpp"

namespace matriarch::rules {
namespace {

bool serves_readers(const Situation& s) {
  const auto& node = s.seen.postgres;
  return node.is_running && !node.is_primary && node.state == model::PostgresState::kRunning;
}
bool is_on_timeline_of_primary(const Situation& s, model::Timeline timeline) {
  const model::Member* leader = cluster(s).leader_member();
  return leader != nullptr && leader->role == "primary" && timeline >= leader->timeline;
}
// PostgreSQL starts a WAL receiver, or ends one that waits for an unreachable host, only when replay has run out of
// WAL.
bool replay_keeps_from_streaming(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool streams = node.replication_state == model::ReplicationState::kStreaming &&
                       is_on_timeline_of_primary(s, standby_timeline(s));
  const bool moves =
      node.replay_hold == model::ReplayHold::kNothing && node.replay_busy_at == node.observed_at && !node.query_failed;
  return !streams && (moves || node.replay_hold == model::ReplayHold::kSessions);
}
Plan free_replay(const Situation& s, std::string reason) {
  return {.actions = {model::FreeReplay{std::move(reason)}}, .wake_at = s.seen.now + model::kFreeReplayFor / 2};
}

bool is_to_be_promoted(const Situation& s) {
  return serves_readers(s) && holds_lease(s) && !in_standby_cluster(s);
}
Plan free_for_promotion(const Situation& s) {
  return free_replay(s, "this member is being promoted");
}

// In quorum mode and in strict mode, the first commits of the next primary wait for the current synchronous standbys.
bool has_part_in_request(const Situation& s) {
  const auto& request = cluster(s).failover;
  if (!request || !serves_readers(s) || has_lock(s) || holds_lease(s) || !s.seen.store.reachable) return false;
  if (request->is_switchover() && !unlocked(s) && !cluster(s).is_led_by(request->leader)) return false;
  const bool is_synchronous = sync_active(s) && cluster(s).sync.is_voter(me(s));
  const bool may_lead = request->target().empty() ? is_synchronous || !sync_active(s) : request->candidate == me(s);
  return (may_lead && !my_tags(s).nofailover()) || (is_synchronous && (votes_are_counted(s) || min_sync(s) > 0));
}
Plan free_for_request(const Situation& s) {
  if (request_is_in_force(s)) return free_replay(s, fmt::format("a {} needs this member", action_name(s)));
  const auto& at = cluster(s).failover->scheduled_at;
  return at && *at > s.seen.wall_now ? Plan{.wake_at = instant_of(s, *at)} : Plan{};
}

bool synchronous_standby_streams(const Situation& s) {
  return std::ranges::any_of(cluster(s).sync.voters, [&](const model::MemberName& name) {
    const model::Member* member = cluster(s).find(name);
    return member != nullptr && member->replication_state == "streaming" &&
           is_on_timeline_of_primary(s, member->timeline);
  });
}
bool commits_need_my_stream(const Situation& s) {
  if (!serves_readers(s) || !sync_active(s) || paused(s) || holds_lease(s) || !replay_keeps_from_streaming(s))
    return false;
  if (cluster(s).sync.is_voter(me(s))) return s.seen.now >= end_of_grace(s);
  return min_sync(s) > 0 && !unlocked(s) && !my_tags(s).nosync() && !my_tags(s).nostream() &&
         !synchronous_standby_streams(s);
}
Plan free_for_commits(const Situation& s) {
  return free_replay(s, "this member has to resume streaming, so that commits can be acknowledged");
}

// This standby fetches the WAL that it lacks only after it has replayed its own (leading/faster_standby).
bool slow_winner_may_yield_to_me(const Situation& s) {
  if (!serves_readers(s) || s.seen.postgres.replay_hold != model::ReplayHold::kSessions) return false;
  if (!s.seen.store.reachable || paused(s) || has_lock(s) || in_standby_cluster(s)) return false;
  const model::Member* winner = cluster(s).leader_member();
  return winner != nullptr && winner->role == "replica" &&
         2 * s.seen.postgres.replay_takes < std::chrono::seconds(winner->notes.replay_seconds) &&
         !my_tags(s).nofailover() && my_tags(s).failover_priority() >= winner->tags.failover_priority() &&
         !(sync_active(s) && my_tags(s).nosync());
}
Plan free_for_slow_winner(const Situation& s) {
  return free_replay(s, "this member may be promoted in place of a standby that replays slowly");
}

}  // namespace

std::vector<Rule> replay_duties() {
  return {
      {"free-replay-for-commits", commits_need_my_stream, free_for_commits,
       "Commits need this standby, which resumes streaming only after it has replayed its WAL: terminate the sessions "
       "that block replay."},
      {"free-replay-for-request", has_part_in_request, free_for_request,
       "A requested switchover or failover needs this standby: once the request is due, terminate the sessions that "
       "block replay."},
      {"free-replay-for-slow-winner", slow_winner_may_yield_to_me, free_for_slow_winner,
       "The winner of the election replays slowly, and may yield to this standby: terminate the sessions that block "
       "replay."},
      {"free-replay-for-promotion", is_to_be_promoted, free_for_promotion,
       "This standby is being promoted: terminate the sessions that block replay."},
  };
}

}  // namespace matriarch::rules
