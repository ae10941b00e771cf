// The store does not answer.
//
// What was granted still runs: a hiccup shorter than the lease is a non-event. A primary begins to step down while there
// is still time for an orderly stop, and is fenced when there is not (docs/reference/invariants.md S2).
#include <algorithm>
#include <fmt/format.h>

#include "model/lease_times.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/modes/failsafe.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::Memory;
using model::Milliseconds;
using model::TaskKind;

constexpr const char* kDemoted = "demoted self because DCS is not accessible and I was a leader";
constexpr const char* kNotAccessible = "DCS is not accessible";

Milliseconds stop_budget(const Situation& s) {
  return model::time_to_stop({.ttl = ttl(s)});
}
// A store that is away is no reason to reset the machine: PostgreSQL ends before the watchdog bites, which is then
// disabled.
Instant last_moment_to_fence(const Situation& s) {
  const Instant time_to_disarm = s.seen.watchdog_bites_at.value_or(Instant::max()) - stop_budget(s) / 3;
  return std::min(s.seen.lease.valid_until, time_to_disarm) - s.seen.fence_budget;
}
Instant last_moment_to_stop(const Situation& s) {
  return std::min(s.seen.lease.valid_until - s.seen.fence_budget - stop_budget(s), last_moment_to_fence(s) - stop_budget(s) / 3);
}

bool in_pause(const Situation& s) { return paused(s); }
Plan change_nothing(const Situation& s) { return {.says = kNotAccessible, .keep_lease = holds_lease(s)}; }

bool is_being_fenced(const Situation& s) {
  return runs_task(s, TaskKind::kDemote) && s.seen.task->request.demote == model::DemoteMode::kImmediateNoLock;
}
Plan await_fence(const Situation&) { return {.says = kDemoted}; }

// No lease was ever needed to create the cluster, and nobody else can lead it before it exists.
bool is_creating_the_cluster(const Situation& s) { return s.memory.bootstrap && !s.seen.is_leader(); }
Plan go_on_creating(const Situation&) { return {.says = kNotAccessible}; }

bool writes_without_lease(const Situation& s) { return may_write(s) && (!holds_lease(s) || s.seen.now >= last_moment_to_fence(s)); }
Plan fence(const Situation&) {
  return {.actions = {model::FencePostgres{"the lease expired while the store was unreachable"}}, .says = kDemoted};
}

// ---- failsafe ------------------------------------------------------------------------------------------------------

bool goes_on_by_consent(const Situation& s) {
  const auto& round = s.seen.failsafe_round;
  const bool is_recent = round && round->accepted && s.seen.now < round->sent_at + ttl(s) - s.seen.fence_budget - stop_budget(s);
  return relies_on_failsafe(s) && is_recent;
}
Plan serve_by_consent(const Situation& s) {
  return {.says = "continue to run as a leader because failsafe mode is enabled and all members are accessible",
          .keep_lease = true,
          .wake_at = earliest(last_moment_to_stop(s), s.memory.primary.failsafe_asked_at + failsafe_interval(s))};
}

// ---- stepping down in time -----------------------------------------------------------------------------------------

bool lease_runs_out(const Situation& s) { return s.seen.is_leader() && s.seen.now >= last_moment_to_stop(s); }

bool is_stopping_already(const Situation& s) { return lease_runs_out(s) && may_write(s) && runs_task(s, TaskKind::kDemote); }
Plan await_stop(const Situation& s) { return {.says = kDemoted, .wake_at = last_moment_to_fence(s)}; }

bool task_is_in_the_way(const Situation& s) { return lease_runs_out(s) && s.seen.task && (may_write(s) || runs_task(s, TaskKind::kPromote)); }
Plan cancel_task(const Situation& s) {
  return {.actions = {model::CancelTask{}}, .says = kDemoted, .wake_at = last_moment_to_fence(s)};
}

bool must_stop_now(const Situation& s) { return lease_runs_out(s) && may_write(s); }
Plan stop_within_lease(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote, .name = "offline: demote", .demote = model::DemoteMode::kOffline}}},
          .says = kDemoted,
          .wake_at = last_moment_to_fence(s)};
}

bool lease_still_runs(const Situation& s) { return holds_lease(s); }
Plan serve_on(const Situation& s) {
  return {.says = fmt::format("{}, but the lease is still valid", kNotAccessible),
          .keep_lease = true,
          .wake_at = last_moment_to_stop(s)};
}

// Who leads is not known, so it follows nobody; what it has can be read. Not at the start of the agent: the store may be coming up
// with it, and may know nothing yet but what this node tells it as the primary it was.
bool was_demoted(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool is_stopped = !node.is_running && !s.seen.task && node.data_directory == model::DataDirectory::kPresent;
  return is_stopped && !data_belongs_to_another_cluster(s) && had_a_lease(s) && node.role == model::PostgresRole::kDemoted && s.seen.now >= s.memory.starts.retry_at;
}
Plan start_read_only(const Situation&) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kFollow, .name = "starting as readonly without the store", .role = model::PostgresRole::kReplica}}},
          .says = kNotAccessible};
}

Plan wait_for_store(const Situation&) { return {.says = kNotAccessible}; }

// ---- before the first view -----------------------------------------------------------------------------------------

bool writes_without_lease_unseen(const Situation& s) {
  return !paused(s) && may_write(s) && !s.seen.is_leader() && had_a_lease(s);
}
Plan fence_unseen(const Situation&) {
  return {.actions = {model::FencePostgres{"this primary has no lease"}}, .says = "demoting self because I do not have the lock and I was a leader"};
}
Plan read_the_store(const Situation& s) {
  return {.says = "Can not get cluster from dcs", .keep_lease = s.seen.is_leader(), .needs = {.linearizable_view = true}};
}

}  // namespace

Table store_unreachable_table() {
  return {
      .name = "store-unreachable",
      .about = "The store is unreachable. The lease remains valid for a while, and a primary stops before it expires.",
      .verdicts =
          {
              {"paused-without-store", in_pause, change_nothing, "The cluster is paused: change nothing."},
              {"fence-under-way", is_being_fenced, await_fence, "PostgreSQL is already being killed."},
              {"creating-without-store", is_creating_the_cluster, go_on_creating, "The cluster is being created: no lease is needed yet."},
              {"lease-ended-without-store", writes_without_lease, fence, "This primary's lease is about to expire: kill the server before it does (S2)."},
              {"failsafe", goes_on_by_consent, serve_by_consent, "This primary keeps running in failsafe mode, because every member has just accepted it (S14)."},
              {"stopping-without-store", is_stopping_already, await_stop, "The shutdown is in progress. Whatever still runs when the lease is about to expire is killed."},
              {"cancel-task-without-store", task_is_in_the_way, cancel_task, "The lease is expiring while a task controls the server: cancel the task, so that the server can be stopped."},
              {"stop-within-lease", must_stop_now, stop_within_lease, "The lease is expiring: stop PostgreSQL cleanly while the lease is still valid."},
              {"lease-still-runs", lease_still_runs, serve_on, "The lease is still valid: keep serving. A short outage of the store has no effect."},
              {"read-only-without-store", was_demoted, start_read_only, "Start the former primary as a standby without an upstream server, so that it can be read."},
              {"wait-for-store", always, wait_for_store, "This node is a standby, or its server is not running: wait for the store."},
          },
  };
}

Table no_view_table() {
  return {
      .name = "no-view",
      .about = "The store has not been read since the agent started.",
      .verdicts =
          {
              {"lost-lease-before-first-view", writes_without_lease_unseen, fence_unseen, "This primary has definitely lost its lease: kill it."},
              {"first-view", always, read_the_store, "Read the store. Keep any lease that this node's previous agent left behind."},
          },
  };
}

}  // namespace matriarch::rules
