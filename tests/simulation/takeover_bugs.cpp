// The deliberate bugs of the fenced take-over (docs/reference/invariants.md S32).
#include <algorithm>

#include "simulation/bugs.hpp"

namespace matriarch::simulation {
namespace {

using model::Decision;
using model::Observation;
using model::SyncKey;

void change_record(Observation& seen, const auto& change) {
  auto view = std::make_shared<model::Cluster>(seen.cluster());
  change(view->sync);
  seen.store.cluster = std::move(view);
}
void forget_fences(Observation& seen) {
  change_record(seen, [](SyncKey& record) { record.fenced.clear(); });
}
model::WriteSync* record_in(Decision& decision) {
  for (model::Action& action : decision.actions) {
    if (auto* write = std::get_if<model::WriteSync>(&action)) return write;
  }
  return nullptr;
}

// ---- votes ----

bool counts_votes(const Observation& seen) {
  return seen.cluster().sync.is_sealed() && !seen.cluster().is_unlocked() && seen.cut_for;
}
// The record that is written stays a right one.
void invent_votes(Observation& seen, int votes) {
  if (!counts_votes(seen)) return;
  for (const model::MemberName& name : seen.cluster().sync.voters) {
    if (name == seen.me() || votes-- <= 0) continue;
    seen.peers[name] = {.reachable = true,
                        .in_recovery = true,
                        .lsn = seen.postgres.lsn,
                        .asked_at = seen.now,
                        .cut_for = seen.cut_for};
  }
}
void spare_a_vote(Observation& seen) {
  invent_votes(seen, 1);
}
void count_from_settings(Observation& seen) {
  const SyncKey& record = seen.cluster().sync;
  invent_votes(seen, record.quorum -
                         std::max(0, static_cast<int>(record.voters.size()) - seen.dynamic().synchronous_node_count));
}
void take_any_cut(Observation& seen) {
  if (!counts_votes(seen)) return;
  for (auto& [name, answer] : seen.peers) answer.cut_for = seen.cut_for;
}
void overlook_who_is_ahead(Observation& seen) {
  if (!counts_votes(seen)) return;
  for (auto& [name, answer] : seen.peers) answer.lsn = std::min(answer.lsn, seen.postgres.lsn);
}
void trust_restarted(Observation& seen) {
  if (!counts_votes(seen)) return;
  for (auto& [name, answer] : seen.peers) answer.is_complete = true;
}

// Of a winner that replays slowly, and looks for a faster standby.
void overlook_missing_wal(Observation& seen) {
  if (!seen.has_lock() || seen.postgres.is_primary) return;
  for (auto& [name, answer] : seen.peers) {
    if (answer.replay) answer.lsn = answer.replay->position = std::max(answer.lsn, seen.postgres.lsn);
  }
}

// ---- the cut ----

void follow_fenced(const Observation& seen, Decision& decision) {
  const auto& fenced = seen.cluster().sync.fenced;
  if (fenced.empty() || fenced.contains(seen.me()) || seen.postgres.is_primary) return;
  std::erase_if(decision.actions,
                [](const auto& action) { return std::holds_alternative<model::FollowByReload>(action); });
  if (seen.postgres.upstream) return;
  decision.actions.emplace_back(model::FollowByReload{{.name = *fenced.begin(), .host = fenced.begin()->text}});
}
void reconnect_after_cut(const Observation& seen, Decision& decision) {
  if (seen.cut_for) follow_fenced(seen, decision);
}
void reconnect_after_restart(const Observation& seen, Decision& decision) {
  if (seen.now < seen.started_at + Milliseconds(500)) follow_fenced(seen, decision);
}

// ---- the fence ----

void end_fence_with_promotion(const Observation& seen, Decision& decision) {
  if (auto* record = record_in(decision); record && seen.is_leader() && !seen.postgres.is_primary)
    record->fenced.clear();
}
void lift_fence_early(Observation& seen) {
  if (seen.postgres.is_primary && seen.cluster().sync.leader == seen.me() && !seen.cluster().sync.is_sealed())
    forget_fences(seen);
}

// ---- the store, and the old primary ----

void replace_key_first(const Observation& seen, Decision& decision) {
  if (decision.rule != "commit-take-over") return;
  decision.actions = {model::GrantPermit{Milliseconds(5'000)}, model::AcquireLease{.replaces = seen.cluster().leader}};
}
void reclaim_record(Observation& seen) {
  if (seen.postgres.is_primary && seen.cluster().sync.has_deposed(seen.me())) forget_fences(seen);
}
void drop_names_unasked(const Observation& seen, Decision& decision) {
  if (seen.postgres.is_primary && seen.store.under_way.contains(model::WriteKind::kSync) &&
      decision.memory.primary.may_be_replaced && !seen.postgres.sync_names.text.empty())
    decision.actions.emplace_back(model::SetSyncNames{});
}
void start_without_names(const Observation&, Decision& decision) {
  if (decision.rule == "restart-in-place") decision.actions.emplace(decision.actions.begin(), model::SetSyncNames{});
}

}  // namespace

std::vector<NamedBug> takeover_bugs() {
  std::vector<NamedBug> all{
      {"one-cut-too-few", "a take-over with one vote less than the quorum asks for", kByChance, seeing(spare_a_vote)},
      {"quorum-from-settings", "the votes are counted from synchronous_node_count, not from the record", kByAStory,
       seeing(count_from_settings)},
      {"vote-without-its-cut", "a position counts that was measured before the cut, or for an earlier seal", kByAStory,
       seeing(take_any_cut)},
      {"candidate-behind", "the candidate has less than one whose vote it counts", kByAStory,
       seeing(overlook_who_is_ahead)},
      {"restarted-standby-votes", "a server that is not complete votes in a take-over", kByAStory,
       seeing(trust_restarted)},
      {"yields-too-early", "a slow winner names a faster standby that lacks some of its WAL", kByChance,
       seeing(overlook_missing_wal)},
      {"cut-without-proof", "a reload counts as the cut", kByAStory, {.postgres = {.cut_without_proof = true}}},
      {"cut-undone", "a standby that has voted follows the fenced primary again", kByChance,
       doing(reconnect_after_cut)},
      {"cut-forgotten", "it does so after a restart", kByAStory, doing(reconnect_after_restart)},
      {"fence-ends-with-the-term", "the record of a promotion drops the fences", kByChance,
       doing(end_fence_with_promotion)},
      {"fence-lifted-early", "the new primary lifts the fence of one that still runs", kByChance,
       seeing(lift_fence_early)},
      {"commit-without-version",
       "a take-over is written although its seal was vetoed",
       kByChance,
       {.client = {.commits_any_version = true}}},
      {"key-before-sync", "the leader key is replaced before /sync", kByChance, doing(replace_key_first)},
      {"deposed-reclaims-sync", "the old primary makes itself the leader in /sync again", kByChance,
       seeing(reclaim_record)},
      {"names-during-unknown-write",
       "a primary that is cut off stops waiting for its standbys before the store has answered", kByChance,
       doing(drop_names_unasked)},
      {"restart-without-names", "a primary is restarted in place, and waits for nobody", kByChance,
       doing(start_without_names)},
  };
  for (NamedBug& bug : all) bug.bugs.needs_takeover = true;
  return all;
}

}  // namespace matriarch::simulation
