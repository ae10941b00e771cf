#include "rules/takeover/takeover.hpp"

#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/modes/failsafe.hpp"
#include "rules/sync/record.hpp"
#include "succession/proof.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;

bool is_void(const Situation& s, const model::LeaderKey& key) {
  const model::SyncKey& record = cluster(s).sync;
  if (record.has_deposed(key.name)) return has_committed(s);
  if (sync_requested(s)) return record.is_sealed() && record.leader == key.name;
  return s.seen.fenced_by_command == key && s.memory.suspicion.since && !in_standby_cluster(s);
}

// ---- cutting the stream ---------------------------------------------------------------------------------------------

// The stream is not cut during a task, which may start the server with the upstream that it was given earlier. Nor is
// it cut in a pause without an election, since a primary needs no key there.
bool must_cut(const Situation& s) {
  if (cluster(s).sync.fenced.empty() || !unlocked(s) || s.seen.is_leader() || has_committed(s)) return false;
  const auto& server = s.seen.postgres;
  const bool nobody_races =
      paused(s) && (!request_is_in_force(s) || server.replication_state == model::ReplicationState::kStreaming);
  return is_standby(s) && !server.is_starting() && !s.seen.task && s.seen.store.reachable && !nobody_races &&
         contest(s).all.needs_cuts() && !contest(s).me.has_cut;
}
Plan cut(const Situation& s) {
  if (s.seen.now < end_of_grace(s)) return {.wake_at = end_of_grace(s)};
  return {.needs = {.cut = cluster(s).sync.revision}, .memory = remembering(s, [&](Memory& memory) {
                                                        memory.standby.follow_asked.clear();
                                                        auto& times =
                                                            std::get<model::Electing>(memory.role).before_lease_end;
                                                        if (times && !times->cut_began_at)
                                                          times->cut_began_at = s.seen.now;
                                                      })};
}

bool cut_is_proven(const Situation& s) {
  return s.seen.store.void_key && contest(s).me.has_cut &&
         !std::get<model::Electing>(s.memory.role).before_lease_end->cut_at;
}
Plan note_cut(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            std::get<model::Electing>(memory.role).before_lease_end->cut_at = s.seen.now;
          })};
}

// ---- the commit -------------------------------------------------------------------------------------------------
//
// First /sync is written, then the leader key. In the opposite order, the old primary could still veto, and acknowledge
// commits at the same time as its successor.

bool holder_is_fenced(const Situation& s) {
  const auto& key = s.seen.store.void_key;
  return key && (has_committed(s) ? !may_be_older_copy(s) : !sync_requested(s));
}
Plan replace_key(const Situation& s) {
  Plan plan = acquire(s, fmt::format("taking the leader lock from {}, which is fenced", s.seen.store.void_key->name));
  plan.actions = {model::AcquireLease{.sync_revision = cluster(s).sync.revision, .replaces = s.seen.store.void_key}};
  return plan;
}

bool is_being_written(const Situation& s) {
  return under_way(s, model::WriteKind::kSync);
}
Plan await_write(const Situation&) {
  return {.says = "writing /sync for the fast failover"};
}

bool lacks_votes(const Situation& s) {
  return !has_fenced_the_leader(contest(s).me, contest(s).all);
}
Plan await_votes(const Situation& s) {
  return stand_back(s,
                    fmt::format("fast failover is not possible yet: it needs {} of the synchronous standbys, including "
                                "this one, to have caught up since their start and to have stopped replication",
                                cluster(s).sync.quorum + 1));
}

Plan commit(const Situation& s) {
  const SyncPlan planned = sync_plan(s);
  model::WriteSync record = own_record(s, planned.voters, planned.quorum);
  record.fenced.insert(cluster(s).sync.leader);
  return {.actions = {std::move(record)},
          .says = fmt::format("taking over: {} can no longer acknowledge commits", cluster(s).sync.leader),
          .memory = remembering(s, [&](model::Memory& memory) {
            if (auto& times = std::get<model::Electing>(memory.role).before_lease_end) times->committed_at = s.seen.now;
          })};
}

}  // namespace

std::vector<Rule> cut_duties() {
  return {
      {"cut-stream", must_cut, cut,
       "A member is fenced, and a leader is needed: stop replication, once the primary has had time to veto (S32)."},
      {"cut-proven", cut_is_proven, note_cut,
       "This standby can no longer acknowledge commits: its WAL position is its vote."},
  };
}

std::optional<model::Observation> view_without_void_key(const Situation& s) {
  if (!s.seen.store.cluster || unlocked(s) || !is_void(s, *cluster(s).leader)) return std::nullopt;
  if (has_lock(s) || paused(s) || may_write(s) || may_be_bound_by_consent(s)) return std::nullopt;
  auto free = std::make_shared<model::Cluster>(cluster(s));
  model::Observation seen = s.seen;
  seen.store.void_key = std::exchange(free->leader, std::nullopt);
  free->failover.reset();  // no request waives the votes
  seen.store.cluster = std::move(free);
  return seen;
}

Table takeover_table() {
  return {
      .name = "take-over",
      .about =
          "Fast failover: this standby would win the election, but the old primary has not been stopped by the expiry "
          "of its lease.",
      .verdicts =
          {
              {"replace-key", holder_is_fenced, replace_key,
               "/sync names this node and fences the lock holder, or fence_command has stopped the holder: replace its "
               "leader key (S32)."},
              {"take-over-on-its-way", is_being_written, await_write, "A write to /sync is in progress: wait for it."},
              {"not-fenced", lacks_votes, await_votes,
               "The old primary may still acknowledge commits: wait for more votes, or for its lease to expire (S32).",
               "following"},
              {"commit-take-over", always, commit,
               "Enough standbys have stopped replication: make this node the leader in /sync, unless /sync has changed "
               "since the fence (S32)."},
          },
  };
}

}  // namespace matriarch::rules
