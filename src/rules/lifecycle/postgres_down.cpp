// There is data, but no postmaster.
//
// The lock holder decides between bringing its server up where it is and giving way to a standby that has everything;
// everybody else becomes a standby, after repairing what diverged.
#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "model/timestamp.hpp"
#include "rules/election/lock.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/rewind.hpp"
#include "rules/following/upstream.hpp"
#include "rules/leading/other_site.hpp"
#include "rules/modes/failsafe.hpp"
#include "rules/modes/maintenance.hpp"
#include "rules/sync/unconfirmed.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;
using model::PostgresRole;
using model::PostgresState;
using model::RewindState;
using model::TaskKind;

// A complete standby is looked for this long; then the server is brought up where it is.
constexpr Milliseconds kHandOverPatience{500};

bool is_one_of(std::string_view state, std::initializer_list<std::string_view> states) {
  return std::find(states.begin(), states.end(), state) != states.end();
}
std::string_view cluster_state(const Situation& s) {
  const auto& control = s.seen.postgres.control;
  return control ? std::string_view(control->cluster_state) : std::string_view();
}
bool stopped_in_the_middle(const Situation& s) {
  return is_one_of(cluster_state(s), {"in production", "shutting down", "in crash recovery"});
}
bool was_primary(const Situation& s) {
  return s.seen.postgres.role == PostgresRole::kPrimary && !s.seen.postgres.has_recovery_signal &&
         (stopped_in_the_middle(s) || cluster_state(s) == "shut down");
}

// ---- pause ---------------------------------------------------------------------------------------------------------

bool asked_for_in_pause(const Situation& s) { return paused(s) && server_is_asked_for(s); }

bool asked_for_in_maintenance(const Situation& s) { return stays_down_in_maintenance(s) && server_is_asked_for(s); }
Plan leave_stopped(const Situation& s) {
  Plan plan{.says = "postgres is not running: this member is in maintenance" + to_text(s.seen.dynamic().maintenance.at(me(s)))};
  if (s.seen.postgres.state != PostgresState::kStopped) plan.actions.emplace_back(model::SetStopped{});
  return plan;
}

bool holder_in_pause(const Situation& s) { return paused(s) && (has_lock(s) || s.seen.is_leader()); }
Plan drop_lock_in_pause(const Situation&) {
  return {.actions = {model::SetStopped{}, model::ReleaseLease{.reason = "PostgreSQL is not running"}},
          .says = "removed leader lock because postgres is not running"};
}

Plan mirror_stopped(const Situation& s) {
  Plan plan{.says = "postgres is not running"};
  if (s.seen.postgres.state != PostgresState::kStopped) plan.actions.emplace_back(model::SetStopped{});
  return plan;
}

// A new copy may replace it; a restart fails, and says why.
bool asked_for_during_manual_work(const Situation& s) { return stays_down_for_manual_work(s) && server_is_asked_for(s) && !holds_lease(s); }
Plan leave_to_operator(const Situation& s) {
  Plan plan = holds_lease(s) ? drop_lock_in_pause(s) : mirror_stopped(s);
  plan.warnings.push_back(s.seen.postgres.manual_work->what);
  plan.memory = remembering(s, [](Memory& memory) { memory.comparison.state = RewindState::kInitial; });  // what was compared is other data
  return plan;
}

// ---- what is known -------------------------------------------------------------------------------------------------

bool state_is_out_of_date(const Situation& s) {
  const auto state = s.seen.postgres.state;
  return state == PostgresState::kRunning || state == PostgresState::kStarting || state == PostgresState::kStopFailed;
}
Plan mark_crashed(const Situation& s) {
  return {.actions = {model::MarkCrashed{}, model::RecordEvent{"postgres_died", {}}}, .says = "PostgreSQL has exited: reading pg_control", .keep_lease = holds_lease(s), .needs = {.control_data = true}};
}

bool control_is_unknown(const Situation& s) { return !s.seen.postgres.control; }
// A disk that hangs, or is gone: whoever waits for it keeps the lock from the others. One that is slow has this long.
constexpr Milliseconds kPatienceWithDisk{10'000};
bool holder_cannot_read_control(const Situation& s) {
  return control_is_unknown(s) && holds_lease(s) && s.seen.now >= s.seen.postgres.state_since + std::max(ttl(s), kPatienceWithDisk);
}
// The file may be gone for good, and a new copy does not need it.
bool control_is_needed(const Situation& s) {
  return control_is_unknown(s) && (has_lock(s) || s.seen.is_leader() || !new_copy_is_asked(s));
}
Plan read_control(const Situation& s) {
  return {.says = "reading pg_control of the stopped server", .keep_lease = holds_lease(s), .needs = {.control_data = true},
          .wake_at = s.seen.now + loop_wait(s)};
}

// What was dirty when the primary went down must be compared with whoever leads next.
bool comparison_is_due(const Situation& s) {
  const bool is_settled = s.memory.comparison.state == RewindState::kSucceeded || rewind_failed_lately(s) ||
                          s.memory.comparison.state == RewindState::kCheck || s.memory.comparison.state == RewindState::kNeeded ||
                          s.memory.comparison.state == RewindState::kNotNeeded;
  return !stays_down(s) && !holds_lease(s) && !is_settled;
}
Plan want_it(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) { want_comparison(s, memory); })};
}

// ---- the lock holder -----------------------------------------------------------------------------------------------

int extra_starts(const Situation& s) { return std::min(2 * changes_too_many(s), 10); }

// The longer the more often the primary has moved lately.
bool may_try_again(const Situation& s) {
  return s.memory.starts.last_failed && holds_lease(s) && was_primary(s) && s.memory.starts.failures <= extra_starts(s);
}
bool waits_to_try_again(const Situation& s) { return may_try_again(s) && s.seen.now < s.memory.starts.retry_at; }
Plan await_next_try(const Situation& s) {
  return {.says = "the primary has changed too often recently: retrying the start of PostgreSQL on this node", .keep_lease = true, .wake_at = s.memory.starts.retry_at};
}

bool lost_its_start(const Situation& s) { return s.memory.starts.last_failed && !may_try_again(s) && (has_lock(s) || s.seen.is_leader()); }
Plan give_up_after_failed_start(const Situation& s) {
  return {.actions = {model::SetRole{PostgresRole::kDemoted}, model::RunCallback{"on_role_change"},
                      model::ReleaseLease{.reason = "PostgreSQL could not be started"}},
          .says = "removed leader key after trying and failing to start postgres",
          .memory = remembering(s, [&](Memory& memory) {
            memory.starts.recovering = false;
            memory.starts.last_failed = false;
            want_comparison(s, memory);
          })};
}

bool own_key_while_down(const Situation& s) {
  return own_key_may_be_mine(s) && !s.seen.is_leader() && s.seen.lease.outcome != model::LeaseOutcome::kLost &&
         s.seen.lease.outcome != model::LeaseOutcome::kReleased && !under_way(s, model::WriteKind::kReleaseLease);
}
Plan bind_it(const Situation& s) {
  if (s.seen.lease.acquiring || asked_for_the_lock_already(s)) {
    return {.says = "taking over the leader lock from a previous run of this agent", .keep_lease = true, .wake_at = s.seen.now + Milliseconds(300)};
  }
  return take_over_own_key(s);
}

bool successor_is_ready(const Situation& s) {
  return prefers_to_give_way(s) && !is_superseded(s) && successors(s, false).answer == Successors::Answer::kYes;
}
Plan give_way(const Situation& s) {
  return {.actions = {model::SetRole{PostgresRole::kDemoted},
                      model::ReleaseLease{.reason = "PostgreSQL crashed, and a standby has all acknowledged commits"}},
          .says = "stopped PostgreSQL to fail over after a crash",
          .memory = remembering(s, [&](Memory& memory) {
            memory.starts.unresponsive_again = false;
            want_comparison(s, memory);
          })};
}
bool successors_are_asked(const Situation& s) {
  if (!prefers_to_give_way(s) || is_superseded(s)) return false;
  const auto answer = successors(s, false).answer;
  if (answer == Successors::Answer::kAsk) return true;
  return answer == Successors::Answer::kWait && s.seen.now < s.seen.peers_asked_at + kHandOverPatience;
}
Plan ask_successors(const Situation& s) {
  return {.says = "PostgreSQL crashed: checking whether a standby can take over", .keep_lease = true,
          .needs = {.poll_peers = successors(s, false).ask},
          .wake_at = std::max(s.seen.now, s.seen.peers_asked_at) + kHandOverPatience};
}

Plan with_recovery_judged(const Situation& s, Plan plan) {
  Memory memory = plan.memory.value_or(s.memory);
  memory.starts.recovering = true;
  memory.starts.last_failed = false;
  plan.memory = std::move(memory);
  return plan;
}

bool crashed_as_primary(const Situation& s) {
  return holds_lease(s) && was_primary(s) && s.seen.dynamic().primary_start_timeout.count() > 0 && !in_standby_cluster(s) &&
         !own_wal_must_be_shared(s) && !may_be_older_copy(s) && !is_superseded(s);
}
Plan start_in_place(const Situation& s) {
  Plan plan{.actions = {model::StartTask{{.kind = TaskKind::kStart, .name = "starting primary after failure",
                                          .role = PostgresRole::kPrimary, .timeout = s.seen.dynamic().primary_start_timeout}}},
            .says = "starting primary after failure",
            .keep_lease = true};
  if (!s.seen.watchdog_active && !paused(s)) plan.actions.emplace(plan.actions.begin(), model::ActivateWatchdog{});
  if (sync_active(s) && changes_too_many(s) > 0) {
    plan.notes.push_back(fmt::format("the primary has changed {} times within {} min: restarting PostgreSQL on this node, although a standby could take over",
                                     s.seen.dynamic().failover_backoff_after + changes_too_many(s) - 1,
                                     std::chrono::duration_cast<std::chrono::minutes>(s.seen.dynamic().failover_window).count()));
  }
  return with_recovery_judged(s, std::move(plan));
}

// A start as a standby would empty the unlogged tables. It serves to find the member with the newest data, and nobody else can have any.
bool is_alone_with_unlogged_rows(const Situation& s) {
  const auto& node = s.seen.postgres;
  if (!node.has_unlogged_rows || cluster_state(s) != "shut down" || node.has_recovery_signal || in_standby_cluster(s) || stays_down(s) || is_superseded(s)) return false;
  const model::Cluster& all = cluster(s);
  const auto is_mine = [&](const auto& entry) { return entry.first == me(s) || all.roster.has_removed(entry.first); };
  const auto is_my_slot = [&](const std::string& slot) { return slot == model::slot_name_of(me(s)); };
  const bool is_alone = std::ranges::all_of(all.roster.entries, is_mine) && std::ranges::all_of(all.members, is_mine) &&
                        std::ranges::all_of(all.status.retain_slots, is_my_slot) && all.sync.voters.empty() &&
                        (!all.sync.active() || all.sync.leader == me(s));
  const bool lacks_watchdog = s.seen.settings->watchdog.mode == model::WatchdogMode::kRequired && !s.seen.watchdog_healthy;
  const bool is_newest = all.system_id() == node.control->system_id && node.control->checkpoint_timeline >= all.newest_timeline() &&
                         node.control->checkpoint_lsn >= all.status.optime;
  return is_alone && is_newest && !lacks_watchdog && !my_tags(s).nofailover() && !all.failover;
}
bool may_lead_as_it_was(const Situation& s) { return is_alone_with_unlogged_rows(s) && unlocked(s) && !holds_lease(s); }
Plan take_lock_while_down(const Situation& s) {
  const std::string says = "acquiring the leader lock before the start, so that unlogged tables keep their rows";
  if (s.seen.lease.acquiring || asked_for_the_lock_already(s)) return {.says = says, .keep_lease = true, .wake_at = s.seen.now + Milliseconds(300)};
  return acquire(s, says);
}
bool leads_as_it_was(const Situation& s) { return is_alone_with_unlogged_rows(s) && holds_lease(s); }
Plan start_as_it_was(const Situation& s) {
  Plan plan = start_in_place(s);
  plan.says = "starting as the primary again";
  return plan;
}

bool holds_it_outside_standby_cluster(const Situation& s) { return holds_lease(s) && !in_standby_cluster(s); }
Plan start_read_only(const Situation& s) {
  Plan plan{.actions = {model::StartTask{{.kind = TaskKind::kFollow, .name = "restarting after failure",
                                          .timeout = s.seen.dynamic().primary_start_timeout}}},
            .says = "starting as readonly because i had the session lock",
            .keep_lease = true};
  plan.memory = remembering(s, [](Memory& memory) { memory.comparison.state = RewindState::kInitial; });
  return with_recovery_judged(s, std::move(plan));
}

// ---- everybody else ------------------------------------------------------------------------------------------------

bool start_failed_lately(const Situation& s) { return s.seen.now < s.memory.starts.retry_at; }
Plan wait_before_start(const Situation& s) { return {.says = "failed to start postgres", .wake_at = s.memory.starts.retry_at}; }

// What it writes itself is no part of the leader's WAL, so it comes after everything else that may tell.
bool must_recover_first(const Situation& s) { return !holds_lease(s) && !s.seen.postgres.was_restored && recovery_is_needed(s); }

// As a standby it could not follow, and might not even start.
bool waits_to_rewind_again(const Situation& s) { return rewind_failed_lately(s) && !holds_lease(s); }
Plan stay_stopped(const Situation& s) {
  return {.says = fmt::format("PostgreSQL stays stopped: this node has diverged from {}, and pg_rewind fails. Fix the cause (pg_rewind is retried every 30 s), or run `matriarch reinit`. {}", leader_name(s), s.memory.comparison.failed_rewind.why),
          .wake_at = s.memory.comparison.failed_rewind.again_at};
}

bool waits_for_comparison(const Situation& s) { return comparison_is_awaited(s); }
Plan await_comparison(const Situation& s) {
  return {.says = "comparing timelines with the leader before starting", .wake_at = s.seen.now + loop_wait(s)};
}

// In a synchronous mode the lock holder may be waiting for this standby, to send it WAL.
bool may_be_waited_for(const Situation& s) {
  const auto& node = s.seen.postgres;
  return sync_active(s) && !node.may_have_own_wal && node.control && !node.control->was_primary();
}
// A promotion that takes longer may come to nothing, and only a server that runs can stand in.
model::Instant end_of_waiting(const Situation& s) { return s.seen.postgres.state_since + Milliseconds(2'000); }
bool leader_is_not_ready(const Situation& s) {
  if (may_be_waited_for(s) || s.seen.now >= end_of_waiting(s)) return false;
  const auto leader = reference(s);
  return s.memory.comparison.state == RewindState::kCheck && !unlocked(s) && (!leader || !leader->is_primary) && !holds_lease(s) &&
         !in_standby_cluster(s);
}
Plan await_leader(const Situation& s) {
  return {.says = fmt::format("waiting for leader {} to become the primary before starting", leader_name(s)), .wake_at = end_of_waiting(s)};
}

// Nobody is streamed from before the comparison: not a leader that could not be asked, and not, while nobody leads, whoever was followed
// before this node had WAL of its own.
std::optional<model::Upstream> first_upstream(const Situation& s) {
  const bool differs_perhaps = reference(s) ? must_compare_before_following(s) : s.seen.postgres.may_have_own_wal;
  const bool is_to_be_compared = s.memory.comparison.state == RewindState::kCheck && differs_perhaps;
  return is_to_be_compared ? model::Upstream{} : upstream_for(s);
}

Plan start_as_standby(const Situation& s, PostgresRole role, std::string says) {
  const Milliseconds timeout = holds_lease(s) ? s.seen.dynamic().primary_start_timeout : kStandbyStartsWithin;
  Plan plan{.actions = {model::StartTask{{.kind = TaskKind::kFollow, .name = "restarting after failure", .upstream = first_upstream(s),
                                          .role = role, .timeout = timeout}}},
            .says = std::move(says),
            .keep_lease = holds_lease(s)};
  plan = with_recovery_judged(s, std::move(plan));
  // The server itself tells it some moments later.
  if (s.seen.postgres.control) plan.memory->standby.last_timeline = timeline_of(*s.seen.postgres.control);
  return plan;
}

bool holds_it(const Situation& s) { return holds_lease(s); }
Plan start_as_standby_leader(const Situation& s) {
  return start_as_standby(s, PostgresRole::kStandbyLeader, "starting as a standby leader because i had the session lock");
}
bool standby_cluster_without_leader(const Situation& s) { return in_standby_cluster(s) && unlocked(s); }
Plan follow_remote(const Situation& s) {
  return start_as_standby(s, PostgresRole::kReplica, "trying to follow a remote member because standby cluster is unhealthy");
}
Plan start_as_secondary(const Situation& s) { return start_as_standby(s, PostgresRole::kReplica, "starting as a secondary"); }

}  // namespace

Table postgres_down_table() {
  std::vector<Rule> duties = comparison_duties_when_down();
  duties.insert(duties.begin(), {
      {"comparison-due-before-start", comparison_is_due, want_it, "Remember that this node must be compared with the leader before it starts."},
  });
  return {
      .name = "postgres-down",
      .about = "This node has data, but PostgreSQL is not running.",
      .duties = std::move(duties),
      .verdicts =
          {
              {"wishes-in-pause", asked_for_in_pause, hand_over, "The cluster is paused, and an operator asked to start this stopped server or to reinitialize it.", "wishes"},
              {"holder-down-in-pause", holder_in_pause, drop_lock_in_pause, "The cluster is paused, and the lock holder's server was stopped manually: release the lock."},
              {"wishes-during-manual-work", asked_for_during_manual_work, hand_over, "An operator is restoring or upgrading the data manually, and requested a restart or a reinitialization.", "wishes"},
              {"manual-work", stays_down_for_manual_work, leave_to_operator, "The data directory holds an unfinished restore, or pg_upgrade is working on it: change nothing, and do not hold the lock."},
              {"down-in-pause", stays_down_in_pause, mirror_stopped, "The cluster is paused: leave a stopped server stopped."},
              {"postmaster-died", state_is_out_of_date, mark_crashed,
               "The postmaster has exited, and the agent did not stop it: record that, and read pg_control."},
              {"pg-control-unreadable", holder_cannot_read_control, give_up_after_failed_start,
               "The lock holder's server is down, and pg_control has been unreadable for a ttl and at least 10 s: release the lock."},
              {"pg-control-unknown", control_is_needed, read_control, "Read pg_control first."},
              {"start-again-after-a-while", waits_to_try_again, await_next_try,
               "The lock holder's server failed to start, and the primary has changed too often recently: retry on this node first."},
              {"start-failed-as-holder", lost_its_start, give_up_after_failed_start,
               "The lock holder's server failed to start: release the lock."},
              {"own-key-while-down", own_key_while_down, bind_it,
               "The leader key has this node's name from a previous run of the agent: bind it to the current session."},
              {"lock-before-start", may_lead_as_it_was, take_lock_while_down,
               "The cluster's only member was shut down cleanly as the primary, and has rows in unlogged tables: acquire the lock before the start."},
              stay_down_for_other_site_verdict(),
              {"start-as-it-was", leads_as_it_was, start_as_it_was, "The cluster's only member holds the lock: start it as the primary, so that unlogged tables keep their rows."},
              {"give-way-after-crash", successor_is_ready, give_way,
               "The lock holder's server has crashed, and a standby has every acknowledged commit (or primary_start_timeout is 0): step down at once."},
              {"ask-before-restart", successors_are_asked, ask_successors, "The lock holder's server has crashed: check, for at most half a second, whether a standby can take over."},
              {"restart-in-place", crashed_as_primary, start_in_place, "The lock holder's server has crashed: restart it on this node, which loses nothing."},
              {"start-read-only", holds_it_outside_standby_cluster, start_read_only, "The lock holder's server was not a primary, is not complete, or has to send its last WAL first (strict mode): start it as a standby."},
              {"wishes-in-maintenance", asked_for_in_maintenance, hand_over, "This member is in maintenance, and the operator requested a restart or a reinitialization.", "wishes"},
              {"down-in-maintenance", stays_down_in_maintenance, leave_stopped, "This member is in maintenance: leave its stopped server stopped."},
              {"reinitialize-while-down", new_copy_is_asked, hand_over, "An operator requested a reinitialization.", "wishes"},
              {"rewind-failed-lately", waits_to_rewind_again, stay_stopped, "pg_rewind failed although the leader is healthy: leave the data alone, and try again later."},
              {"start-failed-lately", start_failed_lately, wait_before_start, "The last start failed: wait before the next attempt, a little longer each time."},
              {"crash-recovery", must_recover_first, single_user_recovery, "The server has crashed, and the end of its WAL cannot be determined: run crash recovery in single-user mode, so that it can be compared with the leader."},
              {"leader-not-a-primary-yet", leader_is_not_ready, await_leader, "The leader is not a primary yet, so there is nothing to compare with: wait 2 s."},
              {"comparison-before-start", waits_for_comparison, await_comparison, "Wait for the comparison with the leader."},
              {"repair-before-start", repair_is_due, hand_over, "This node has diverged: repair it before it starts.", "repair"},
              {"start-standby-leader", holds_it, start_as_standby_leader, "This node holds the lock of a standby cluster: start it as the standby leader."},
              {"start-from-remote", standby_cluster_without_leader, follow_remote, "The standby cluster has no leader: follow the remote primary."},
              {"start-standby", always, start_as_secondary, "Start PostgreSQL as a standby of the leader."},
          },
  };
}

}  // namespace matriarch::rules
