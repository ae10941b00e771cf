#include "simulation/bugs.hpp"

#include <algorithm>
#include <memory>

#include "rules/house.hpp"
#include "rules/sync/sync_names.hpp"
#include "simulation/sim_node.hpp"

namespace matriarch::simulation {
namespace {

using rules::House;

Bugs deciding_by(House house) {
  const auto kept = std::make_shared<const House>(std::move(house));
  return {.decide = [kept](const model::Memory& memory, const model::Observation& seen) { return rules::decide(*kept, memory, seen); }};
}
}  // namespace

Bugs without(std::initializer_list<const char*> rows) {
  House house = rules::the_house();
  for (const auto* row : rows) house = rules::without(std::move(house), row);
  return deciding_by(std::move(house));
}
Bugs seeing(void (*change)(model::Observation&)) {
  return {.decide = [change](const model::Memory& memory, const model::Observation& seen) {
    model::Observation changed = seen;
    change(changed);
    return rules::decide(memory, changed);
  }};
}
Bugs doing(void (*change)(const model::Observation&, model::Decision&)) {
  return {.decide = [change](const model::Memory& memory, const model::Observation& seen) {
    model::Decision decision = rules::decide(memory, seen);
    change(seen, decision);
    return decision;
  }};
}

namespace {

void trust_names_at_once(model::Observation& seen) { seen.postgres.sync_names_pending = false; }
void forget_consent(model::Observation& seen) { seen.failsafe.reset(); }
void take_replay_for_the_end(model::Observation& seen) {
  for (auto& [name, answer] : seen.peers) answer.may_have_unread_wal = false;
}
void find_no_divergence(model::Observation& seen) {
  if (seen.divergence) seen.divergence->verdict = model::DivergenceReport::Verdict::kCompatible;
}

void count_consent_from_now(const model::Observation& seen, model::Decision& decision) {
  for (auto& action : decision.actions) {
    if (auto* extend = std::get_if<model::ExtendLease>(&action)) extend->sent_at = seen.now;
  }
}
void name_voters_unseen(const model::Observation& seen, model::Decision& decision) {
  const model::SyncKey& sync = seen.cluster().sync;
  for (auto& action : decision.actions) {
    auto* start = std::get_if<model::StartTask>(&action);
    if (!start || start->request.sync_names_before_start.text != rules::kNobody) continue;
    const int needed = std::max(1, static_cast<int>(sync.voters.size()) - sync.quorum);
    start->request.sync_names_before_start = model::parse_sync_names(rules::sync_names_text(sync.voters, needed, true));
  }
}
void trust_standbys_at_once(const model::Observation&, model::Decision& decision) {
  auto& flush = decision.memory.sync.flush_at_change;
  if (!flush.known()) flush = model::Lsn{1};
}
bool gives_way(const model::Decision& decision) {
  return std::any_of(decision.actions.begin(), decision.actions.end(), [](const model::Action& action) {
    const auto* start = std::get_if<model::StartTask>(&action);
    return start && start->request.demote == model::DemoteMode::kGraceful;
  });
}

}  // namespace

std::vector<NamedBug> deliberate_bugs() {
  std::vector<NamedBug> all{
      {"promote-without-lease", "whoever may take the lock promotes before it has it", kByChance, {.promote_without_lease = true}},
      {"lease-from-reply", "the lease is counted from the answer, not from the request", kByChance, {.client = {.lease_from_reply = true}}},
      {"fence-off", "the guardian and the store process never stop PostgreSQL", kByChance, {.guardian = {.fence_off = true}}},
      {"guc-before-sync", "a standby leaves synchronous_standby_names before it leaves /sync", kByChance, {.guc_before_sync = true}},
      {"fresh-leader-expires", "a new leader of the store expires leases at once", kByChance, {.store = {.fresh_leader_expires = true}}},
      {"past-votes", "a store from a snapshot votes as if it had never acknowledged more", kByChance, {.store = {.past_votes = true}}},
      {"own-notes-trusted", "a new leader of the store judges leases by its own notes alone", kByChance, {.store = {.asks_nobody = true}}},
      {"deposed-leader-confirms", "a deposed leader of the store gets its keep-alives noted", kByChance, {.store = {.deposed_confirms = true}}},
      {"restarted-voter-knows", "a restarted store claims to know of the keep-alives before its start", kByChance, {.store = {.restarted_knows = true}}},
      {"permit-never-expires", "the keeper renews for an agent that hangs", kByChance, {.permit_never_expires = true}},
      {"page-follows-recovery", "the guardian is told that a standby cannot write although it was told to promote", kByChance, {.page_follows_recovery = true}},
      {"unknown-is-success", "a write whose answer was lost counts as done", kByChance, {.client = {.unknown_is_success = true}}},
      {"stale-view", "the view before the promotion is the watch's, not a linearizable read", kByChance, {.client = {.stale_reads = true}}},
      {"outside-sync-races", "a standby that commits did not wait for takes the lock", kByChance, without({"outside-sync", "no-longer-in-sync-set"})},
      {"votes-ignored", "in quorum mode a standby takes the lock without votes", kByAStory, without({"votes-missing", "await-every-member"})},
      {"standbys-trusted-at-once", "a standby is recorded before it has what was confirmed without it", kByChance, doing(trust_standbys_at_once)},
      {"voters-named-unseen", "a new primary lets a voter confirm that is ahead on the old timeline", kByAStory, doing(name_voters_unseen)},
      {"nofailover-ignored", "a node tagged nofailover leads", kByChance, without({"not-allowed-to-promote", "no-longer-allowed"})},
      {"consent-forgotten", "a member that agreed to a primary without store takes the lock all the same", kByChance, seeing(forget_consent)},
      {"consent-from-answer", "consent is counted from the decision, not from the request", kByChance, doing(count_consent_from_now)},
      {"few-agree", "a primary without store goes on when one member agrees", kByChance, {.few_agree = true}},
      {"guardian-ignores-pause", "the guardian stops PostgreSQL in maintenance mode too", kByChance, {.guardian = {.ignores_pause = true}}},
      {"release-before-stop", "the lease is given back before the primary has stopped", kByChance, {.release_before_stop = true}},
      {"reads-count-as-changes", "pg_rewind fails before it changes a file, and the data directory is removed", kByAStory, {.postgres = {.reads_count_as_changes = true}}},
      {"mixes-moments", "a standby is compared by its position of now and its timeline of a moment ago", kByChance, {.postgres = {.mixes_moments = true}}},
      {"dead-block-the-living", "a dead postmaster that nobody reaped keeps PostgreSQL from starting", kByChance, {.postgres = {.dead_block_the_living = true}}},
      {"starts-uncompared", "a node starts as a standby, or follows, before it was compared with the leader", kByAStory, without({"comparison-before-start", "compare-before-following"})},
      {"timeline-not-claimed", "a promotion does not tell the others which timeline it begins", kByAStory, {.client = {.claims_nothing = true}}},
      {"slots-never-copied", "no standby gets the permanent logical slots of the primary", kByChance, without({"copy-slots"})},
      {"absent-slots-renewed", "the slot of an absent standby is made anew to be rid of its xmin", kByChance, {.slots = {.renews_absent = true}}},
      {"cancel-confirms", "with protected commits, a client that cancels is told of success", kByChance, {.cancel_confirms = true}},
      {"consumer-reads-ahead", "with protected commits, a consumer gets what no standby has", kByChance, {.consumer_reads_ahead = true}},
      {"subscription-confirms-early", "with protected commits, a publisher is told of rows that no standby has", kByChance, {.subscription_confirms_early = true}},
      {"stranger-takes-absent-name", "a stranger may confirm commits under the name of a member whose key is gone", kByChance, {.postgres = {.forgets_absent_names = true}, .needs_takeover = true}},
      {"namesakes-let-in", "a node starts although another one runs under its name", kByChance, {.namesakes_are_let_in = true}},
      {"names-trusted-at-once", "synchronous_standby_names counts as in force when a session shows it", kByChance, seeing(trust_names_at_once)},
      {"older-copy-leads", "a synchronous standby leads although it was set back to an older copy", kByAStory, without({"data-went-back", "lagging", "lags-after-all"})},
      {"absent-not-awaited", "servers that were restarted elect one of them without the others", kByAStory, without({"await-every-member"})},
      {"furthest-passed-over", "a restarted standby leads although the former primary has more", kByChance, without({"not-the-furthest"})},
      {"replay-taken-for-the-end", "a restarted standby votes with what it has replayed so far", kByAStory, seeing(take_replay_for_the_end)},
      {"pause-goes-on-elsewhere", "after a pause a standby leads though the primary has not heard that it is over", kByAStory, without({"pause-may-go-on"})},
      {"server-begins-anew", "after the crash of a process PostgreSQL starts by itself, and shows what no standby has confirmed", kByAStory, {.server_begins_anew = true}},
      {"divergence-ignored", "a standby with WAL of its own is never repaired", kByChance, seeing(find_no_divergence)},
  };
  for (NamedBug& bug : takeover_bugs()) all.push_back(std::move(bug));
  for (NamedBug& bug : operation_bugs()) all.push_back(std::move(bug));
  return all;
}

void spoil(Stage& stage, NodeId id, const model::Observation& seen, model::Decision& decision) {
  if (stage.bugs.page_follows_recovery && seen.postgres.is_running && !seen.postgres.is_primary) {
    stage.nodes[static_cast<std::size_t>(id)]->say_cannot_write();
  }
  // Past the keeper, who would have the server killed first.
  if (stage.bugs.release_before_stop && gives_way(decision)) {
    namespace machine = consensus::machine;
    machine::Transaction release{.success = {{.what = machine::DeleteRequest{.keys = {.key = "leader"}}}}};
    stage.raft.propose(id, {.body = std::move(release)}, [](const machine::Applied&) {});
  }
  if (stage.bugs.permit_never_expires) decision.actions.emplace_back(model::GrantPermit{.valid_for = std::chrono::hours(24)});
  std::vector<model::Action> first;
  for (const auto& action : decision.actions) {
    if (stage.bugs.promote_without_lease && std::holds_alternative<model::AcquireLease>(action)) stage.instances[static_cast<std::size_t>(id)]->promote();
    const auto* write = std::get_if<model::WriteSync>(&action);
    if (!stage.bugs.guc_before_sync || !write) continue;
    const auto& recorded = seen.store.cluster->sync.voters;
    const bool somebody_leaves = std::any_of(recorded.begin(), recorded.end(), [&](const auto& name) { return !write->voters.contains(name); });
    const std::string text = write->voters.empty() ? std::string() : "\"" + write->voters.begin()->text + "\"";
    if (somebody_leaves && stage.instances[static_cast<std::size_t>(id)]->sync_names().text != text) first.emplace_back(model::SetSyncNames{.text = text});
  }
  // The record follows at a later look.
  if (!first.empty()) std::erase_if(decision.actions, [](const model::Action& action) { return std::holds_alternative<model::WriteSync>(action); });
  decision.actions.insert(decision.actions.begin(), first.begin(), first.end());
}

}  // namespace matriarch::simulation
