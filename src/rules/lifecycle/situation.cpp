// Which table decides: the root of the tree.
#include <fmt/format.h>

#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/leading/deadlines.hpp"
#include "rules/leading/failed_promotion.hpp"
#include "rules/leading/unfit.hpp"
#include "rules/modes/failsafe.hpp"
#include "rules/sync/leave_sync.hpp"
#include "rules/takeover/old_primary.hpp"
#include "rules/takeover/suspicion.hpp"
#include "rules/takeover/takeover.hpp"

namespace matriarch::rules {
namespace {

using model::DataDirectory;
using model::Memory;
using model::WriteKind;


// ---- shutdown ------------------------------------------------------------------------------------------------------

bool still_confirms_commits(const Situation& s) {
  return s.seen.shutting_down && !paused(s) && s.seen.store.reachable && is_standby(s) && must_leave_sync_first(s);
}

bool shutting_down(const Situation& s) { return s.seen.shutting_down; }
// The agent stops PostgreSQL and gives the lease back in order; until then the lease is kept, and lost is lost.
Plan keep_order_of_shutdown(const Situation& s) {
  const model::Exit end{.code = 0, .reason = "a shutdown was requested"};
  if (!paused(s) && may_write(s) && !holds_lease(s) && (had_a_lease(s) || another_holds_the_lock(s))) {
    return {.actions = {model::FencePostgres{"the lease expired during the shutdown"}, end}, .says = "shutting down without the lease"};
  }
  return {.actions = {end}, .says = "shutting down", .keep_lease = holds_lease(s)};
}

// ---- a primary that must not wait until it is known who it is ---------------------------------------------------------

bool is_not_identified(const Situation& s) {
  return s.seen.postgres.data_directory != DataDirectory::kPresent || !system_id_is_known(s) || data_belongs_to_another_cluster(s);
}
bool unidentified_primary_without_lease(const Situation& s) {
  const bool is_gone = another_holds_the_lock(s) || (had_a_lease(s) && !s.seen.is_leader());
  return !paused(s) && may_write(s) && !s.memory.bootstrap && is_gone && is_not_identified(s);
}
Plan fence_unidentified(const Situation&) {
  return {.actions = {model::FencePostgres{"this primary has lost the lease, and its data is not identified as this cluster's"}},
          .says = "demoting self because I do not have the lock and I was a leader"};
}

// ---- who this node is ----------------------------------------------------------------------------------------------

bool task_runs(const Situation& s) { return s.seen.task.has_value(); }
// A server that ended while it started, or recovered from the crash of a process, is down like any other.
bool is_starting_as_holder(const Situation& s) {
  return s.seen.postgres.is_running && s.seen.postgres.is_starting() && !paused(s) && !s.memory.bootstrap && (has_lock(s) || s.seen.is_leader());
}
bool is_bootstrapping(const Situation& s) { return s.memory.bootstrap.has_value(); }
bool has_no_data(const Situation& s) { return s.seen.postgres.data_directory != DataDirectory::kPresent; }

bool replaces_unreadable(const Situation& s) { return new_copy_is_asked(s) && !s.seen.postgres.is_running && !system_id_is_known(s); }

bool system_id_is_unreadable(const Situation& s) { return !system_id_is_known(s); }
Plan read_system_id(const Situation& s) {
  Plan plan{.says = "data dir for the cluster is not empty, but system ID is invalid; consider doing reinitialize",
            .needs = {.control_data = true},
            .wake_at = s.seen.now + loop_wait(s)};
  if (!s.seen.postgres.control) plan.says = "reading the system ID of the data directory";
  return plan;
}

std::string mismatch(const Situation& s) {
  return fmt::format("{} != {}", cluster(s).system_id()->text, s.seen.postgres.system_id->text);
}

bool other_data_with_lock_in_pause(const Situation& s) { return paused(s) && has_lock(s) && data_belongs_to_another_cluster(s); }
Plan give_lock_of_other_data_back(const Situation&) {
  return {.actions = {model::ReleaseLease{.reason = "system ID mismatch"}},
          .says = "released leader key voluntarily due to the system ID mismatch"};
}

bool other_data(const Situation& s) { return !paused(s) && data_belongs_to_another_cluster(s); }
Plan refuse_other_data(const Situation& s) {
  const std::string reason = fmt::format("system ID mismatch, node {} belongs to a different cluster: {}", me(s), mismatch(s));
  return {.actions = {model::Exit{.code = 1, .stop_postgres = true, .reason = reason}}, .says = reason};
}

bool other_data_in_pause(const Situation& s) { return paused(s) && data_belongs_to_another_cluster(s); }
Plan warn_of_other_data(const Situation& s) {
  return {.warnings = {fmt::format("system ID has changed while in paused mode. Patroni will exit when resuming unless system ID is reset: {}",
                                mismatch(s))}};
}

// ---- a store that knows nothing of existing data -------------------------------------------------------------------

bool store_is_uninitialised(const Situation& s) {
  return !cluster(s).system_id() && unlocked(s) && !paused(s) && !s.memory.starts.role_event_seen;
}
bool replica_in_uninitialised_store(const Situation& s) { return store_is_uninitialised(s) && is_standby(s); }
// One that is still starting may turn out to be a primary, which nobody would watch.
Plan refuse_to_begin_with_replica(const Situation& s) {
  return {.actions = {model::Exit{.code = 1, .stop_postgres = s.seen.postgres.is_starting(),
                                  .reason = "No initialize key in DCS and PostgreSQL is running as replica, aborting start. "
                                            "Please first start Patroni on the node running as primary"}},
          .says = "No initialize key in DCS and PostgreSQL is running as replica, aborting start"};
}

bool initialize_is_being_written(const Situation& s) { return store_is_uninitialised(s) && under_way(s, WriteKind::kInitialize); }
Plan write_initialize(const Situation& s) {
  const std::string id = s.seen.postgres.system_id->text;
  Plan plan{.says = "writing the system ID of the existing data to the store"};
  if (cluster(s).initialize) plan.actions.emplace_back(model::SetInitialize{id});
  else plan.actions.emplace_back(model::CreateInitialize{id});
  return plan;
}
Plan await_initialize(const Situation&) { return {.says = "writing the system ID of the existing data to the store"}; }

// ---- the rest ------------------------------------------------------------------------------------------------------

bool postgres_is_down(const Situation& s) { return !s.seen.postgres.is_running; }

}  // namespace

Table situation_table() {
  std::vector<Rule> duties = failsafe_duties();
  for (const auto& more : {old_primary_duties(), suspicion_duties(), cut_duties()}) duties.insert(duties.end(), more.begin(), more.end());
  duties.push_back({"other-data-in-pause", other_data_in_pause, warn_of_other_data, "The cluster is paused, and the data directory belongs to another cluster: log a warning."});
  for (const Rule& rule : failed_promotion_duties()) duties.push_back(rule);
  for (const Rule& rule : deadline_duties()) duties.push_back(rule);
  return {
      .name = "situation",
      .about = "These rules choose the table that makes the decision.",
      .duties = std::move(duties),
      .verdicts =
          {
              deposed_verdict(),
              cut_off_verdict(),
              {"leave-sync-before-stop", still_confirms_commits, leave_sync,
               "The agent was asked to stop, and commits wait for this standby: first ask the primary to remove it from the synchronous set."},
              {"shutting-down", shutting_down, keep_order_of_shutdown,
               "The agent was asked to stop: keep the lease until PostgreSQL is down. A primary without the lease is killed."},
              {"store-unreachable", store_is_unreachable, hand_over, "The store is unreachable.", "store-unreachable"},
              overdue_promotion_verdict(),
              overdue_preparation_verdict(),
              lingering_preparation_verdict(),
              failover_past_holder_verdict(),
              {"task-running", task_runs, hand_over, "A task is running on the server.", "task-running"},
              {"unidentified-primary", unidentified_primary_without_lease, fence_unidentified,
               "This primary has lost the lease, and its data is not identified as this cluster's: kill it first (S15)."},
              {"starting", is_starting_as_holder, hand_over, "The lock holder's PostgreSQL server is still starting.", "starting"},
              {"bootstrapping", is_bootstrapping, hand_over, "This node is creating the cluster.", "bootstrapping"},
              {"no-data", has_no_data, hand_over, "The data directory is empty or cannot be read.", "no-data"},
              {"reinitialize-unreadable", replaces_unreadable, hand_over, "The data directory has no valid system identifier, and an operator requested a reinitialization.", "wishes"},
              {"system-id-unreadable", system_id_is_unreadable, read_system_id,
               "The data directory has no valid system identifier: change nothing."},
              {"other-data-with-lock-in-pause", other_data_with_lock_in_pause, give_lock_of_other_data_back,
               "The cluster is paused, and this node holds the lock, but its data belongs to another cluster: release the lock."},
              {"other-data", other_data, refuse_other_data, "The data belongs to another cluster: stop and exit (S12)."},
              {"replica-in-uninitialised-store", replica_in_uninitialised_store, refuse_to_begin_with_replica,
               "The store is uninitialized, and this server is a standby: exit, because the primary must be started first."},
              {"initialize-being-written", initialize_is_being_written, await_initialize, "The system identifier is being written to the store: wait."},
              {"store-uninitialised", store_is_uninitialised, write_initialize,
               "The store is uninitialized, and this node has data: write its system identifier."},
              {"postgres-down", postgres_is_down, hand_over, "This node has data, but PostgreSQL is not running.", "postgres-down"},
              lost_shared_memory_verdict(),
              no_processes_verdict(),
              {"leaderless", unlocked, hand_over, "No member holds the leader lock.", "leaderless"},
              {"lock-is-mine", has_lock, hand_over, "This node holds the leader lock.", "leader"},
              {"lock-is-not-mine", always, hand_over, "Another node holds the leader lock.", "follower"},
          },
  };
}

}  // namespace matriarch::rules
