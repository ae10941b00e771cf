// What a node does whose name is in the leader key.
//
// Order matters: rows above protect data, rows below serve it.
#include <algorithm>
#include <fmt/format.h>

#include "rules/election/catch_up.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/leading/failed_promotion.hpp"
#include "rules/leading/other_site.hpp"
#include "rules/leading/unfit.hpp"
#include "rules/leading/failover_request.hpp"
#include "rules/leading/history.hpp"
#include "rules/leading/unresponsive.hpp"
#include "rules/sync/large_packets.hpp"
#include "rules/sync/standbys.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;
using model::PostgresRole;
using model::TaskKind;
using model::WriteKind;

// Longer than the others leave the lock to somebody who was preferred: else the same node would take it again, and again.
constexpr int kAbstainForTtls = 2;

bool holder(const Situation& s) { return holds_lease(s); }
bool serving(const Situation& s) { return holds_lease(s) && may_write(s) && s.seen.postgres.is_primary; }

// ---- duties --------------------------------------------------------------------------------------------------------

bool initialize_is_invalid(const Situation& s) {
  return holder(s) && !cluster(s).system_id() && system_id_is_known(s) && !under_way(s, WriteKind::kInitialize);
}
Plan write_initialize(const Situation& s) {
  const std::string id = s.seen.postgres.system_id->text;
  if (cluster(s).initialize) return {.actions = {model::SetInitialize{id}}};
  return {.actions = {model::CreateInitialize{id}}};
}

bool config_is_missing(const Situation& s) {
  const auto& config = cluster(s).config;
  return holder(s) && (!config || !config->valid) && !s.seen.dynamic().document.empty() && !under_way(s, WriteKind::kConfig);
}
Plan write_config(const Situation& s) { return {.actions = {write_own_config(s)}}; }

// The request that this lease answers was there when the lease was won; one that came later is judged as a request to this leader, and so
// is a switchover that it is to make at another time.
bool is_new_term(const Situation& s) { return serving(s) && as_leader(s).serving_term != s.seen.lease.term; }
bool request_was_answered(const Situation& s) {
  const auto& request = cluster(s).failover;
  if (!is_new_term(s) || !request || under_way(s, WriteKind::kFailover)) return false;
  const bool came_before = static_cast<std::uint64_t>(request->revision.value) < s.seen.lease.term;
  const bool is_ahead = request->leader == me(s) && request->scheduled_at && *request->scheduled_at > s.seen.wall_now;
  return came_before && !is_ahead && (!paused(s) || request->candidate == me(s));
}
Plan clear_answered_request(const Situation& s) {
  return {.actions = {model::ClearFailover{cluster(s).failover->revision}}, .notes = {"Cleaning up failover key after acquiring leader lock..."}};
}
bool term_begins(const Situation& s) { return is_new_term(s) && !request_was_answered(s) && !under_way(s, WriteKind::kFailover); }
Plan begin_term(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            as_leader(memory).serving_term = s.seen.lease.term;
            memory.primary.leads_since = s.seen.now;
            for (auto& [slot, seen_at] : memory.primary.retained_slots) seen_at = s.seen.now;  // and those of the published ones
          })};
}

// An outage of the store takes the members' keys along, and a new leader may be there before they have come back: without them it
// would ask nobody for consent (S14). Until they had time enough, names are only added.
bool absent_members_are_gone(const Situation& s) {
  return in_standby_cluster(s) || (as_leader(s).serving_term == s.seen.lease.term && s.seen.now >= s.memory.primary.leads_since + 2 * ttl(s));
}
std::map<model::MemberName, std::string> failsafe_topology(const Situation& s) {
  std::map<model::MemberName, std::string> members;
  if (cluster(s).failsafe && !absent_members_are_gone(s)) members = *cluster(s).failsafe;
  for (const auto& [name, member] : cluster(s).members) {
    if (!member.api_url.empty()) members.insert_or_assign(name, member.api_url);
  }
  members.insert_or_assign(me(s), s.seen.settings->restapi.api_url());
  return members;
}
bool failsafe_topology_changed(const Situation& s) {
  return holder(s) && s.seen.dynamic().failsafe_mode && cluster(s).failsafe != failsafe_topology(s) && !under_way(s, WriteKind::kFailsafe);
}
Plan write_failsafe_topology(const Situation& s) { return {.actions = {model::WriteFailsafe{failsafe_topology(s)}}}; }

bool request_is_pending(const Situation& s) {
  const bool is_addressed_to_me = as_leader(s).serving_term == s.seen.lease.term || in_standby_cluster(s);
  return holder(s) && is_addressed_to_me && cluster(s).failover && (!paused(s) || serving(s)) && !under_way(s, WriteKind::kFailover);
}

bool watchdog_sleeps(const Situation& s) { return holder(s) && !paused(s) && !in_standby_cluster(s) && !s.seen.watchdog_active && s.seen.settings->watchdog.mode != model::WatchdogMode::kOff; }
Plan wake_watchdog(const Situation&) { return {.actions = {model::ActivateWatchdog{}}}; }

bool keeps_standbys(const Situation& s) { return serving(s) && !in_standby_cluster(s); }

// ---- the lease -----------------------------------------------------------------------------------------------------

bool acquiring(const Situation& s) { return s.seen.lease.acquiring; }
Plan await_acquisition(const Situation&) { return {.says = "trying to acquire the leader lock", .keep_lease = true}; }

bool own_key_is_not_bound(const Situation& s) {
  return own_key_may_be_mine(s) && !s.seen.is_leader() && !under_way(s, WriteKind::kReleaseLease) && (!had_a_lease(s) || is_standby(s));
}

// The key is in the view before the keeper's own news of it, or the request was lost: it is asked for again a little later.
bool asked_lately(const Situation& s) {
  return !s.seen.is_leader() && s.seen.now < s.memory.candidacy.asked_at + kAskAgainAfter;
}
Plan await_news(const Situation& s) {
  return {.says = "trying to acquire the leader lock", .keep_lease = true, .wake_at = s.memory.candidacy.asked_at + kAskAgainAfter};
}

bool lost_in_pause(const Situation& s) { return paused(s) && !holds_lease(s); }
Plan go_on_in_pause(const Situation& s) {
  return {.says = may_write(s) ? "continue to run as primary after failing to update leader lock in DCS"
                               : "not promoting because failed to update leader lock in DCS"};
}

bool primary_lost_it(const Situation& s) { return !paused(s) && !holds_lease(s) && may_write(s) && had_a_lease(s); }
Plan demote_at_once(const Situation&) {
  return {.actions = {model::FencePostgres{"the lease was lost"}}, .says = "demoted self because failed to update leader lock in DCS"};
}

bool standby_lost_it(const Situation& s) { return !holds_lease(s); }
Plan stay_standby(const Situation& s) {
  return {.says = "not promoting because failed to update leader lock in DCS", .needs = {.linearizable_view = true}, .wake_at = s.seen.now + loop_wait(s)};
}

// ---- pause ---------------------------------------------------------------------------------------------------------

// Not for later, and never the leader of a standby cluster, which has no primary.
bool asked_for_in_pause(const Situation& s) {
  return paused(s) && !in_standby_cluster(s) && !s.seen.postgres.is_primary && request_is_in_force(s) && cluster(s).failover->candidate == me(s);
}
// Whatever it was for, the signal cannot be taken back: the server may begin to write at any moment (S8).
bool promoting_in_pause(const Situation& s) { return paused(s) && !s.seen.postgres.is_primary && s.seen.postgres.role == PostgresRole::kPromoted; }
Plan await_promotion_in_pause(const Situation&) { return {.says = "waiting to become primary after promote...", .keep_lease = true}; }

bool not_a_primary_in_pause(const Situation& s) { return paused(s) && !s.seen.postgres.is_primary && !in_standby_cluster(s); }
Plan give_back_in_pause(const Situation&) {
  return {.actions = {model::ReleaseLease{.reason = "postgres is not running as primary"}},
          .says = "removed leader lock because postgres is not running as primary"};
}

// ---- giving way ----------------------------------------------------------------------------------------------------

bool switchover_can_begin(const Situation& s) { return request_is_pending(s) && request_can_be_met(s); }
Plan step_down(const Situation& s) {
  const std::string name = fmt::format("{}: demote", action_name(s));
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote, .name = name, .demote = model::DemoteMode::kGraceful}}},
          .says = fmt::format("{}: demoting myself", action_name(s)),
          .keep_lease = true};
}

bool wishes_wait(const Situation& s) { return wish_needs_the_server(s); }
Plan lead_meanwhile(const Situation&) { return {.keep_lease = true}; }

// ---- a standby cluster ---------------------------------------------------------------------------------------------

bool primary_of_standby_cluster(const Situation& s) { return in_standby_cluster(s) && !paused(s) && s.seen.postgres.is_primary; }
Plan become_standby_cluster(const Situation&) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote, .name = "demoting to a standby cluster", .role = PostgresRole::kStandbyLeader,
                                        .demote = model::DemoteMode::kCluster}}},
          .says = "cannot be a real primary in standby cluster",
          .keep_lease = true};
}

bool leads_standby_cluster(const Situation& s) { return in_standby_cluster(s); }
Plan lead_standby_cluster(const Situation& s) {
  const bool is_new = s.seen.postgres.role != PostgresRole::kStandbyLeader;
  Plan plan{.says = is_new && as_leader(s).takeover ? "promoted self to a standby leader by acquiring session lock"
                  : is_new                        ? "promoted self to a standby leader because i had the session lock"
                           : fmt::format("no action. I am ({}), the standby leader with the lock", me(s)),
            .is_calm = !is_new,
            .keep_lease = true};
  // That election says nothing of what a later promotion of this site loses.
  if (!is_new && as_leader(s).takeover) plan.memory = remembering(s, [](Memory& memory) { as_leader(memory).takeover.reset(); });
  return plan;
}

// ---- a normal cluster ----------------------------------------------------------------------------------------------

bool watchdog_failed(const Situation& s) {
  return !paused(s) && s.seen.settings->watchdog.mode == model::WatchdogMode::kRequired && !s.seen.watchdog_active && !s.seen.watchdog_healthy;
}
bool primary_without_watchdog(const Situation& s) { return watchdog_failed(s) && may_write(s); }
Plan demote_without_watchdog(const Situation&) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote, .name = "immediate: demote", .demote = model::DemoteMode::kImmediate}}},
          .says = "Demoting self because watchdog could not be activated",
          .keep_lease = true};
}
Plan give_back_without_watchdog(const Situation& s) {
  return {.actions = {model::ReleaseLease{.reason = "the watchdog could not be activated"}},
          .says = "Not promoting self because watchdog could not be activated",
          .memory = remembering(s, [&](Memory& memory) { memory.candidacy.abstain_until = s.seen.now + kAbstainForTtls * ttl(s); })};
}

bool is_primary(const Situation& s) { return s.seen.postgres.is_primary; }
Plan serve(const Situation& s) {
  Plan plan{.says = fmt::format("no action. I am ({}), the leader with the lock", me(s)), .is_calm = true, .keep_lease = true};
  if (s.seen.postgres.role != PostgresRole::kPrimary) plan.actions.emplace_back(model::SetRole{PostgresRole::kPrimary});
  return plan;
}

// The promote signal was accepted, and the time for it is over. The last WAL may still be replayed; or a process of the server crashed,
// and it began its recovery anew without the signal. To give it again does no harm.
bool is_promoted(const Situation& s) { return s.seen.postgres.role == PostgresRole::kPromoted; }
Plan promote_again(const Situation& s) {
  constexpr Milliseconds kPromoteBudget{200}, kAfterFailure{1'000};
  const bool may_promote = holds_lease(s) && s.seen.lease.outcome == model::LeaseOutcome::kHeld && has_lock(s) && s.seen.lease.armed && s.seen.store.fresh && lease_left(s) > s.seen.fence_budget + kPromoteBudget && !in_standby_cluster(s);
  if (may_promote && s.seen.now >= s.memory.candidacy.failed_at + kAfterFailure) {
    return {.actions = {model::StartTask{{.kind = TaskKind::kPromote, .name = "promote", .role = PostgresRole::kPrimary}}},
            .says = "signalling the promotion again: recovery has not ended yet",
            .keep_lease = true};
  }
  return {.says = fmt::format("no action. I am ({}), the leader with the lock", me(s)), .is_calm = true, .keep_lease = true,
          .needs = {.fresh_positions = true, .linearizable_view = !s.seen.store.fresh}, .wake_at = s.seen.now + Milliseconds(100)};
}

}  // namespace

Table leader_table() {
  std::vector<Rule> duties = catch_up_duties();
  duties.insert(duties.end(), {
      {"activate-watchdog", watchdog_sleeps, wake_watchdog, "The lock holder's watchdog is not active: activate it."},
      {"write-initialize", initialize_is_invalid, write_initialize, "The store has no valid system identifier: write this node's."},
      {"write-config", config_is_missing, write_config, "The store has no valid configuration: write the one that is in effect."},
      {"failsafe-topology", failsafe_topology_changed, write_failsafe_topology, "failsafe_mode is on: keep the list of members in the store up to date."},
      {"answered-request", request_was_answered, clear_answered_request, "The request that made this node the leader has been fulfilled: clear it (S20)."},
      {"term-begins", term_begins, begin_term, "A new term begins: from now on, a request in /failover is addressed to this leader."},
      {"failover-request", request_is_pending, hand_over, "An operator asked this leader to step down: check whether that is possible.", "failover-request"},
      unresponsive_duty(),
      stalled_disk_duty(),
      unfit_duty(),
      large_packets_duty(),
      lost_packets_duty(),
      forget_sync_of_site_duty(),
      end_consent_duty(),
  });
  for (const Rule& rule : standby_duties()) duties.push_back(rule);
  duties.insert(duties.end(), {
      {"synchronous-replication", keeps_standbys, hand_over, "Keep /sync and synchronous_standby_names as configured.", "synchronous"},
  });
  for (const Rule& rule : leader_history_duties()) duties.push_back(rule);
  return {
      .name = "leader",
      .about = "This node's name is in the leader key.",
      .duties = std::move(duties),
      .verdicts =
          {
              {"lease-ran-out", primary_lost_it, demote_at_once, "The lease was lost: kill the primary at once (S15)."},
              {"binding", acquiring, await_acquisition, "This node's request for the lock is in progress."},
              {"lock-awaited", asked_lately, await_news, "This node has just requested the lock, and the key has its name: wait for the confirmation of the lease."},
              {"own-key", own_key_is_not_bound, take_over_own_key, "The leader key has this node's name, but comes from a previous run of the agent: bind it to the current session."},
              {"lost-lock-in-pause", lost_in_pause, go_on_in_pause, "The lease was lost while the cluster is paused: change nothing."},
              {"lease-ran-out-as-standby", standby_lost_it, stay_standby, "The lease was lost before a promotion: do not promote (S4)."},
              {"promoting-in-pause", promoting_in_pause, await_promotion_in_pause, "The cluster is paused, and a promotion is in progress: wait for it to finish."},
              {"promote-in-pause", asked_for_in_pause, hand_over, "The cluster is paused, and an operator requested the promotion of this node.", "promotion"},
              {"not-primary-in-pause", not_a_primary_in_pause, give_back_in_pause, "The cluster is paused, and the lock holder is not a primary: release the lock."},
              close_site_verdict(),
              unresponsive_verdict(),
              stalled_disk_verdict(),
              lost_packets_verdict(),
              unfit_verdict(),
              {"give-way", switchover_can_begin, step_down, "An operator asked this leader to step down, and another member can take over: start the demotion."},
              {"leader-wishes", wishes_wait, lead_meanwhile, "An operator requested an action on this server.", "wishes"},
              {"become-standby-cluster", primary_of_standby_cluster, become_standby_cluster, "This cluster has become a standby cluster: demote its primary, which then follows the remote primary."},
              {"lead-standby-cluster", leads_standby_cluster, lead_standby_cluster, "The leader of a standby cluster follows the remote primary.", "following"},
              {"primary-without-watchdog", primary_without_watchdog, demote_without_watchdog, "The watchdog is required and cannot be activated: step down."},
              {"standby-without-watchdog", watchdog_failed, give_back_without_watchdog, "The watchdog is required and cannot be activated: do not promote."},
              await_successor_verdict(),
              refused_promotion_verdict(),
              failed_promotion_verdict(),
              {"serve", is_primary, serve, "This node is the primary, and healthy: keep serving."},
              {"promoted", is_promoted, promote_again, "The promote signal was accepted, but recovery has not ended in time: send the signal again, since the server may have lost it."},
              {"promote-me", always, hand_over, "The lock holder is still a standby: promote it.", "promotion"},
          },
  };
}

}  // namespace matriarch::rules
