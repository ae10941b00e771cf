// From the lock to the promote signal.
//
// The lease was won on a view that may have been old. So: the guardian watches the lease first, the store is read again,
// and everything that made this node the right one must still be true there (docs/reference/invariants.md S4, S10).
#include <algorithm>
#include <fmt/format.h>

#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/archive.hpp"
#include "rules/leading/faster_standby.hpp"
#include "rules/leading/other_site.hpp"
#include "rules/sync/record.hpp"
#include "rules/sync/sync_names.hpp"
#include "rules/sync/unconfirmed.hpp"

namespace matriarch::rules {
namespace {

using model::Lsn;
using model::Memory;
using model::MemberName;
using model::Milliseconds;
using model::SyncKey;
using model::TaskKind;
using model::WriteKind;

constexpr const char* kElected = "promoted self to leader by acquiring session lock";
constexpr const char* kPromoting = "promoted self to leader because I had the session lock";
// A lease shorter than this is renewed before the signal is sent.
constexpr Milliseconds kPromoteBudget{200};

bool not_armed(const Situation& s) { return !s.seen.lease.armed || s.seen.lease.outcome != model::LeaseOutcome::kHeld; }
// It is asked again with each renewal; one that still refuses must not keep the others from leading.
bool never_armed(const Situation& s) { return not_armed(s) && s.memory.candidacy.asked_at && s.seen.now > s.memory.candidacy.asked_at + 2 * ttl(s); }
Plan give_back_unguarded(const Situation& s) { return give_back(s, "the guardian is not watching the lease"); }
Plan await_guardian(const Situation& s) {
  return {.says = "waiting for the guardian to watch the lease before promoting", .keep_lease = true, .wake_at = s.seen.now + Milliseconds(200)};
}

bool view_is_old(const Situation& s) { return !s.seen.store.fresh || view_predates_lease(s); }
Plan read_again(const Situation& s) {
  return {.says = "reading the store again before promoting", .keep_lease = true, .needs = {.linearizable_view = true},
          .wake_at = s.seen.now + Milliseconds(200)};
}

// ---- still the right one? ------------------------------------------------------------------------------------------

template <Reason reason>
Plan give_back_for(const Situation& s) { return give_back(s, *contest(s).obstacle(reason)); }

// What this node already wrote as the winner names it as the leader.
bool sync_is_ours(const Situation& s) { return cluster(s).sync.leader == me(s); }

bool won_as_furthest(const Situation& s) { return s.memory.evidence.won_as_furthest_on == cluster(s).sync.revision; }
bool left_the_sync_set(const Situation& s) { return has<Reason::kOutsideSyncSet>(s) && !won_as_furthest(s); }

// A restored store brings back the key of a node that has followed its successor since.
bool follows_a_member(const Situation& s) {
  const auto& upstream = s.seen.postgres.upstream;
  return upstream && !upstream->name.empty();
}
// The leader of a standby cluster has confirmed nothing.
bool was_not_elected(const Situation& s) {
  return !as_leader(s).takeover && (may_be_older_copy(s) || follows_a_member(s)) && !was_asked_for(s) && s.seen.postgres.role != model::PostgresRole::kStandbyLeader;
}
Plan give_back_unelected(const Situation& s) {
  return give_back(s, may_be_older_copy(s) ? "this server has been restarted since it acquired the lock, and may be an older copy" : "this server follows another member, and has not won an election");
}

// Votes were counted for one version of /sync; another version has other voters.
bool votes_are_for_another_version(const Situation& s) {
  return (votes_are_counted(s) || (sync_active(s) && !cluster(s).sync.fenced.empty())) && !sync_is_ours(s) && cluster(s).sync.revision != s.memory.evidence.sync_revision_won_on;
}
Plan give_back_for_votes(const Situation& s) { return give_back(s, "/sync has changed since the votes were counted"); }

bool tagged_nofailover(const Situation& s) { return has<Reason::kNotAllowed>(s) && !paused(s); }

bool lags(const Situation& s) { return has<Reason::kWentBack>(s) || has<Reason::kLagging>(s); }
Plan give_back_lagging(const Situation& s) { return give_back(s, "this node lags behind the leader's last published WAL position"); }

bool not_a_standby(const Situation& s) { return !s.seen.postgres.is_running || s.seen.postgres.is_starting(); }
Plan await_standby(const Situation& s) {
  return {.says = "waiting for PostgreSQL before promoting", .keep_lease = true, .needs = {.fresh_positions = true}, .wake_at = s.seen.now + Milliseconds(200)};
}

// ---- the synchronous record first ----------------------------------------------------------------------------------

bool sync_must_be_written(const Situation& s);

bool took_over(const Situation& s) { return as_leader(s).takeover && as_leader(s).takeover->before_lease_end; }
const MemberName& leader_before(const Situation& s) { return took_over(s) ? as_leader(s).takeover->from : cluster(s).sync.leader; }

// The leader of before sent us all that is here, and may be promoted again while it stays in the set. An older copy of its data is known
// by what was published, which can be as old as a loop_wait.
bool former_leader_stays(const Situation& s) {
  const SyncKey& sync = cluster(s).sync;
  if (took_over(s)) return sync_must_be_written(s) && sync.is_voter(leader_before(s)) && !s.seen.postgres.may_have_own_wal;
  const bool is_known_to_have_it_all = sync.active() && (sync.is_voter(me(s)) || won_as_furthest(s)) && !s.seen.postgres.may_have_own_wal;
  return is_known_to_have_it_all && !sync_is_ours(s) && sync_must_be_written(s) && sync_plan(s).voters.contains(sync.leader);
}
// The same position for all attempts of a term.
Lsn mark_of(const Situation& s) {
  const auto& rhythm = s.memory.rhythm;
  return rhythm.status_term == s.seen.lease.term ? rhythm.status_optime : s.seen.postgres.lsn;
}
bool is_marked(const Situation& s, const MemberName& name) { return published_in_this_term(s) && model::published_position(cluster(s), name) == mark_of(s); }
Plan write_mark(const Situation& s, const MemberName& name, std::string says) {
  const Lsn mark = mark_of(s);
  model::StatusKey status = cluster(s).status;
  for (auto& [slot, position] : status.slots) position = std::min(position, mark);  // what lies beyond is given up
  status.slots[model::slot_name_of(name)] = status.optime = mark;
  return {.actions = {model::WriteStatus{std::move(status)}},
          .says = std::move(says),
          .keep_lease = true,
          .memory = remembering(s, [&](Memory& memory) { note_status(s, mark, memory); })};
}
bool former_leader_is_unmarked(const Situation& s) { return former_leader_stays(s) && !is_marked(s, leader_before(s)); }
Plan mark_former_leader(const Situation& s) { return write_mark(s, leader_before(s), "recording the previous leader's WAL position"); }

// Without a record, or by an operator's failover, a standby may lag, and lead. Once it is on record the same lag would make it an older copy, and the only one who may lead.
// So too if only this agent's memory speaks for it, which a restart takes away.
bool own_lag_is_unmarked(const Situation& s) {
  if (!sync_requested(s) || (cluster(s).sync.active() && !was_asked_for(s) && !won_as_furthest(s)) || is_marked(s, me(s))) return false;
  const Lsn mine = s.seen.postgres.lsn, published = model::published_position(cluster(s), me(s)).value_or(cluster(s).status.optime);
  return contest(s).me.has == succession::Completeness::kRolledBack || !model::reaches(mine, published);
}
Plan mark_own_position(const Situation& s) { return write_mark(s, me(s), "recording this node's WAL position"); }

constexpr Milliseconds kMarkAgainAfter{100};
bool mark_is_on_its_way(const Situation& s) {
  const bool was_tried_just_now = s.memory.rhythm.status_term == s.seen.lease.term && s.seen.now < s.memory.rhythm.status_written_at + kMarkAgainAfter;
  return (former_leader_is_unmarked(s) || own_lag_is_unmarked(s)) && (under_way(s, WriteKind::kStatus) || was_tried_just_now);
}
Plan await_mark(const Situation& s) {
  return {.says = "writing /status before promoting", .keep_lease = true, .wake_at = s.memory.rhythm.status_written_at + kMarkAgainAfter};
}

bool sync_write_is_under_way(const Situation& s) { return sync_requested(s) ? under_way(s, WriteKind::kSync) : cluster(s).sync.fenced.contains(me(s)); }
Plan await_sync_write(const Situation&) { return {.says = "writing /sync before promoting", .keep_lease = true}; }

// Also when it names us from an earlier term: its voters may miss what we are going to confirm without them (S5).
bool sync_must_be_written(const Situation& s) {
  if (!sync_requested(s)) return false;
  const SyncPlan planned = sync_plan(s);
  return s.seen.store.sync_is_in_doubt || !sync_is_ours(s) || cluster(s).sync.offer != 0 || cluster(s).sync.is_sealed() ||
         cluster(s).sync.voters != planned.voters || cluster(s).sync.quorum != planned.quorum;
}
Plan write_sync(const Situation& s) {
  const SyncPlan planned = sync_plan(s);
  return {.actions = {own_record(s, planned.voters, planned.quorum)},
          .says = "writing /sync before promoting",
          .keep_lease = true};
}

// ---- the signal ----------------------------------------------------------------------------------------------------

bool lease_is_short(const Situation& s) { return lease_left(s) < s.seen.fence_budget + kPromoteBudget; }
Plan await_renewal(const Situation& s) {
  return {.says = "waiting for the lease to be renewed before promoting", .keep_lease = true, .wake_at = s.seen.now + Milliseconds(100)};
}

bool failed_lately_in_pause(const Situation& s) {
  return paused(s) && (s.memory.candidacy.failed_promotions > 0 || s.memory.candidacy.pre_promote_failed) && s.seen.now < s.memory.starts.retry_at;
}
Plan await_next_try(const Situation& s) { return {.says = "the promotion failed; retrying soon", .keep_lease = true, .wake_at = s.memory.starts.retry_at}; }

// No voter is named before it is seen to stream from here. One with more WAL than this node would report its position on
// the old timeline, and PostgreSQL would confirm every new commit up to there (S5).
std::string first_names(const Situation& s) {
  if (!sync_requested(s)) return own_sync_names(s);
  return min_sync(s) > 0 || !sync_plan(s).voters.empty() ? kNobody : "";
}

Plan promote(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kPromote,
                                        .name = "promote",
                                        .role = model::PostgresRole::kPrimary,
                                        .sync_names_before_start = model::parse_sync_names(first_names(s)),
                                        .archive = archive_reading(s)}}},
          .says = as_leader(s).takeover ? kElected : kPromoting,
          .keep_lease = true};
}

}  // namespace

Table promotion_table() {
  Table table{
      .name = "promotion",
      .about = "The steps from the lock to the promote signal. Everything that qualified this node must still be true in a fresh view of the store.",
      .verdicts =
          {
              {"guardian-never-armed", never_armed, give_back_unguarded, "The guardian refuses to watch this lease: release the lock (S4)."},
              {"guardian-not-armed", not_armed, await_guardian, "The guardian is not watching this lease yet: wait (S4)."},
              {"view-not-fresh", view_is_old, read_again, "The store has not been read since the lease was acquired: read it again (S4)."},
              stay_standby_for_other_site_verdict(),
              {"not-a-running-standby", not_a_standby, await_standby, "PostgreSQL is not running as a standby yet: wait."},
              lacks_wal_of_other_site_verdict(),
              {"no-longer-in-sync-set", left_the_sync_set, give_back_for<Reason::kOutsideSyncSet>, "This node has left the synchronous set in the meantime: release the lock (S10)."},
              {"votes-for-another-version", votes_are_for_another_version, give_back_for_votes, "The votes were counted for another version of /sync: release the lock (S6)."},
              {"no-longer-allowed", tagged_nofailover, give_back_for<Reason::kNotAllowed>, "This node is tagged nofailover: release the lock (S10)."},
              {"no-longer-in-failsafe", has<Reason::kOutsideFailsafe>, give_back_for<Reason::kOutsideFailsafe>, "This node is not in the failsafe topology: release the lock (S14)."},
              {"timeline-fell-behind", has<Reason::kTimelineBehind>, give_back_for<Reason::kTimelineBehind>, "The cluster has moved to a newer timeline: release the lock (S11)."},
              {"lags-after-all", lags, give_back_lagging, "This node lags too far behind the last published WAL position: release the lock (S10)."},
              {"not-elected", was_not_elected, give_back_unelected, "The leader key comes from a previous run, and this server is not complete or follows another member: release the lock, and hold an election (S31)."},
              share_own_wal_verdict(),
              {"former-leader-being-marked", mark_is_on_its_way, await_mark, "The WAL position of the previous leader, or of this node, is being written to the store: wait."},
              {"mark-former-leader", former_leader_is_unmarked, mark_former_leader,
               "The previous leader stays in the synchronous set: publish that it had all of this node's WAL, so that an older copy of it is never promoted (S10)."},
              {"mark-own-position", own_lag_is_unmarked, mark_own_position,
               "This node lags, which is allowed without /sync or in a manual failover: publish its WAL position, so that it does not count as an older copy."},
              {"sync-on-its-way", sync_write_is_under_way, await_sync_write, "The new /sync is being written to the store: wait."},
              {"write-sync-first", sync_must_be_written, write_sync, "Name this node as the leader in /sync before its first commit (S7')."},
              {"lease-too-short", lease_is_short, await_renewal, "Too little of the lease remains for the promotion: wait for a renewal (S4')."},
              {"promotion-failed-in-pause", failed_lately_in_pause, await_next_try, "A promotion failed while the cluster is paused: try again after loop_wait."},
              {"promote", always, promote, "Promote."},
          },
  };
  const auto yielding = yielding_verdicts();
  table.verdicts.insert(std::ranges::find(table.verdicts, "former-leader-being-marked", &Rule::name), yielding.begin(), yielding.end());
  return table;
}

}  // namespace matriarch::rules
