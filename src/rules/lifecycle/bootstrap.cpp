// A node without data: it creates the cluster, or makes a copy, or waits for somebody to copy from.
#include <algorithm>
#include <fmt/format.h>
#include <functional>

#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/upstream.hpp"
#include "rules/modes/maintenance.hpp"
#include "rules/sync/sync_names.hpp"

namespace matriarch::rules {
namespace {

using model::Member;
using model::MemberName;
using model::Memory;
using model::PostgresRole;
using model::TaskKind;
using model::WriteKind;

// ---- /initialize ---------------------------------------------------------------------------------------------------

bool initialize_is_free(const Situation& s) { return !cluster(s).initialize; }
// "" is bound to the session of whoever creates the cluster, so that it vanishes with it. A new ttl brings a new session: what was claimed
// under the one before is told by its version.
bool initialize_is_mine(const Situation& s) {
  if (!cluster(s).initialize || !cluster(s).initialize->empty()) return false;
  const bool has_my_session = s.seen.lease.session.valid() && cluster(s).initialize_session == s.seen.lease.session.value;
  return has_my_session || (s.memory.bootstrap && cluster(s).initialize_revision == s.memory.bootstrap->claimed_at);
}
bool initialize_is_my_system_id(const Situation& s) {
  return system_id_is_known(s) && cluster(s).system_id() == s.seen.postgres.system_id;
}

// ---- no data -------------------------------------------------------------------------------------------------------

bool holder_without_data(const Situation& s) { return has_lock(s) || s.seen.is_leader(); }
Plan release_without_data(const Situation& s) {
  const bool is_empty = s.seen.postgres.data_directory == model::DataDirectory::kEmpty;
  Plan plan{.says = fmt::format("released leader key voluntarily as data dir {} and currently leader", is_empty ? "empty" : "not accessible")};
  plan.actions.emplace_back(model::SetRole{PostgresRole::kUninitialized});
  plan.actions.emplace_back(model::ReleaseLease{.reason = "the data directory is gone"});
  return plan;
}

bool server_without_data(const Situation& s) { return s.seen.postgres.is_running && !paused(s); }
Plan kill_server_without_data(const Situation&) {
  return {.actions = {model::FencePostgres{"the data directory is gone"}, model::SetRole{PostgresRole::kUninitialized}},
          .says = "stopping PostgreSQL because its data directory is gone"};
}

bool data_is_inaccessible(const Situation& s) { return s.seen.postgres.data_directory == model::DataDirectory::kInaccessible; }
Plan report_inaccessible(const Situation& s) {
  return {.says = fmt::format("data directory is not accessible: {}", s.seen.postgres.data_directory_error)};
}


bool in_pause(const Situation& s) { return paused(s); }
Plan stay_empty(const Situation&) { return {.says = "running with empty data directory"}; }
bool in_maintenance(const Situation& s) { return is_in_maintenance(s); }
Plan stay_empty_in_maintenance(const Situation& s) {
  return {.says = "running with empty data directory: this member is in maintenance" + to_text(s.seen.dynamic().maintenance.at(me(s)))};
}

bool may_create_the_cluster(const Situation& s) {
  return unlocked(s) && !my_tags(s).nofailover() && s.seen.settings->bootstrap && s.seen.lease.session.valid();
}
bool initialize_is_being_written(const Situation& s) { return may_create_the_cluster(s) && under_way(s, WriteKind::kInitialize); }
Plan await_initialize(const Situation&) { return {.says = "trying to acquire initialize lock"}; }

bool can_claim(const Situation& s) { return may_create_the_cluster(s) && initialize_is_free(s); }
Plan claim(const Situation&) { return {.actions = {model::CreateInitialize{}}, .says = "trying to acquire initialize lock"}; }

Memory begun(const Situation& s) {
  return remembering(s, [&](Memory& memory) {
    memory.bootstrap = {.claimed_at = cluster(s).initialize_revision};
  });
}

bool claimed_standby_cluster(const Situation& s) { return may_create_the_cluster(s) && initialize_is_mine(s) && in_standby_cluster(s); }
Plan create_standby_cluster(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kBootstrapStandbyLeader, .name = "bootstrap_standby_leader",
                                        .upstream = remote_member(s), .role = PostgresRole::kStandbyLeader}}},
          .says = "trying to bootstrap a new standby leader",
          .memory = begun(s)};
}
bool claimed(const Situation& s) { return may_create_the_cluster(s) && initialize_is_mine(s); }
Plan create_cluster(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kBootstrap, .name = "bootstrap", .role = PostgresRole::kPrimary}}},
          .says = "trying to bootstrap a new cluster",
          .memory = begun(s)};
}

// ---- copies --------------------------------------------------------------------------------------------------------

bool copy_failed_lately(const Situation& s) { return s.seen.now < s.memory.starts.retry_at; }
Plan wait_before_copy(const Situation& s) {
  return {.says = "waiting before retrying the base backup", .wake_at = s.memory.starts.retry_at};
}

bool has_clone_source(const Situation& s) { return !unlocked(s) && clone_source(s); }
Plan copy(const Situation& s) {
  const Member& source = *clone_source(s);
  const auto kind = cluster(s).is_led_by(source.name) ? "leader" : "replica";
  const std::string name = fmt::format("bootstrap from {} '{}'", kind, source.name);
  return {.actions = {model::StartTask{{.kind = TaskKind::kClone, .name = name, .source = source.name, .upstream = upstream_for(s)}}},
          .says = "trying to " + name};
}

bool can_copy_without_leader(const Situation& s) {
  const bool somebody_creates_the_cluster = cluster(s).initialize && cluster(s).initialize->empty();
  const auto methods = model::methods_for_remote(*s.seen.settings);
  return !somebody_creates_the_cluster && std::any_of(methods.begin(), methods.end(), [](const auto& method) {
    return method.name != "basebackup" && method.no_leader;
  });
}
Plan copy_without_leader(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kClone, .name = "bootstrap (without leader)", .upstream = upstream_for(s)}}},
          .says = "trying to bootstrap (without leader)"};
}

// Nobody would ever lead a standby cluster whose candidates are all empty, as after rewinds that failed. The first by name goes to the
// other site; the others copy it in turn.
bool is_first_of_empty_standby_cluster(const Situation& s) {
  if (!in_standby_cluster(s) || !unlocked(s) || !cluster(s).system_id() || remote_member(s).host.empty()) return false;
  return !my_tags(s).nofailover() && std::ranges::none_of(cluster(s).members, [&](const auto& other) {
    const auto& [name, member] = other;
    const bool is_candidate = name != me(s) && !member.tags.nofailover() && !s.seen.dynamic().maintenance.contains(name);
    return is_candidate && (member.role != "uninitialized" || name < me(s));
  });
}
Plan copy_remote_primary(const Situation& s) {
  const std::string name = "bootstrap from the remote primary";
  return {.actions = {model::StartTask{{.kind = TaskKind::kClone, .name = name, .upstream = remote_member(s)}}}, .says = "trying to " + name};
}

Plan wait_for_leader(const Situation& s) {
  std::string says = in_standby_cluster(s) ? "waiting for standby_leader to bootstrap" : "waiting for leader to bootstrap";
  if (unlocked(s) && !s.seen.settings->bootstrap) says += "; this node cannot create the cluster, because its configuration has no bootstrap section";
  return {.says = std::move(says)};
}

// ---- creating the cluster ------------------------------------------------------------------------------------------

// While we created it, somebody else did: ours is not the cluster.
bool somebody_was_faster(const Situation& s) {
  const bool is_led_by_another = !unlocked(s) && !has_lock(s);
  const bool is_claimed_by_another = cluster(s).initialize && !initialize_is_mine(s) && !initialize_is_my_system_id(s);
  return is_led_by_another || is_claimed_by_another;
}
// The data of a failed creation is kept aside; a node that already leads with it only stops.
model::Exit exit_because(const Situation& s, std::string reason) {
  return {.code = 1, .reason = std::move(reason), .set_data_aside = !has_lock(s) && !s.seen.is_leader()};
}
Plan give_way(const Situation& s) {
  const std::string reason = "another node has created the cluster in the meantime";
  return {.actions = {exit_because(s, reason)}, .says = reason};
}

bool not_begun(const Situation& s) {
  const bool may_begin = unlocked(s) && !paused(s) && s.seen.postgres.data_directory == model::DataDirectory::kEmpty;
  return may_begin && !s.memory.bootstrap->has_ended && !s.seen.postgres.is_running && !s.memory.bootstrap->post_bootstrap_ok;
}
Plan begin(const Situation& s) { return in_standby_cluster(s) ? create_standby_cluster(s) : create_cluster(s); }

bool creation_failed(const Situation& s) {
  return (s.memory.bootstrap->post_bootstrap_ok && !*s.memory.bootstrap->post_bootstrap_ok) || (!s.seen.postgres.is_running && !s.seen.is_leader());
}
Plan clean_up(const Situation& s) {
  return {.actions = {model::CancelInitialize{}, exit_because(s, "Failed to bootstrap cluster")},
          .says = "removing initialize key after failed attempt to bootstrap the cluster"};
}

bool recovers_after_bootstrap(const Situation& s) {
  return !s.memory.bootstrap->post_bootstrap_ok && (!s.seen.postgres.is_primary || s.seen.postgres.is_starting());
}
Plan await_end_of_recovery(const Situation& s) {
  return {.says = "waiting for end of recovery after bootstrap", .needs = {.fresh_positions = true}, .wake_at = s.seen.now + model::Milliseconds(500)};
}

bool is_ready_for_users(const Situation& s) { return !s.memory.bootstrap->post_bootstrap_ok; }
Plan create_users(const Situation&) {
  return {.actions = {model::SetRole{PostgresRole::kPrimary},
                      model::StartTask{{.kind = TaskKind::kPostBootstrap, .name = "post_bootstrap", .role = PostgresRole::kPrimary}}},
          .says = "running post_bootstrap"};
}

bool watchdog_is_missing(const Situation& s) {
  return !in_standby_cluster(s) && s.seen.settings->watchdog.mode == model::WatchdogMode::kRequired && !s.seen.watchdog_active &&
         !s.seen.watchdog_healthy;
}
Plan cancel_without_watchdog(const Situation& s) {
  Plan plan = clean_up(s);
  plan.notes.emplace_back("Cancelling bootstrap because watchdog activation failed");
  return plan;
}

bool system_id_is_missing(const Situation& s) { return !system_id_is_known(s); }
Plan read_system_id(const Situation&) { return {.says = "reading the system ID of the new cluster", .needs = {.control_data = true}}; }

bool is_being_written(const Situation& s) { return under_way(s, WriteKind::kInitialize) || s.seen.lease.acquiring; }
Plan await_writes(const Situation&) { return {.says = "writing the new cluster to the store", .keep_lease = true}; }

bool initialize_must_be_written(const Situation& s) { return !initialize_is_my_system_id(s); }
Plan write_initialize(const Situation& s) {
  const std::string id = s.seen.postgres.system_id->text;
  Plan plan{.says = "writing the new cluster to the store"};
  if (initialize_is_free(s)) plan.actions.emplace_back(model::CreateInitialize{id});
  else plan.actions.emplace_back(model::SetInitialize{id});
  if (!cluster(s).config || !cluster(s).config->valid) plan.actions.emplace_back(write_own_config(s));
  return plan;
}

// Create-if-absent rather than Patroni's unconditional write: if anybody leads by now, ours is not the cluster.
bool lease_must_be_taken(const Situation& s) { return !s.seen.is_leader(); }
Plan take_lease(const Situation& s) {
  if (asked_for_the_lock_already(s)) return {.says = "acquiring the leader lock of the new cluster", .keep_lease = true, .wake_at = s.memory.candidacy.asked_at + loop_wait(s)};
  Plan plan = acquire(s, "acquiring the leader lock of the new cluster");
  plan.actions.emplace_back(model::ActivateWatchdog{});
  return plan;
}

Plan finish(const Situation& s) {
  Plan plan{.actions = {model::StartCheckpoint{}, model::RunCallback{"on_start"}},
            .says = "initialized a new cluster",
            .keep_lease = true,
            .memory = remembering(s, [&](Memory& memory) {
              memory.bootstrap.reset();
              memory.primary.promoted_at = s.seen.now;
            })};
  if (sync_requested(s)) plan.actions.emplace_back(model::SetSyncNames{sync_names_text({}, min_sync(s), quorum_requested(s))});
  return plan;
}

}  // namespace

Table no_data_table() {
  return {
      .name = "no-data",
      .about = "A node without data creates the cluster, takes a base backup, or waits for a member to copy from.",
      .verdicts =
          {
              {"server-without-data", server_without_data, kill_server_without_data, "The server is running, but its data directory is gone: kill the server."},
              {"lock-without-data", holder_without_data, release_without_data, "The lock holder's data directory is gone: release the lock."},
              {"data-inaccessible", data_is_inaccessible, report_inaccessible, "The data directory cannot be read: report that, and change nothing."},
              {"wishes-without-data", server_is_asked_for, hand_over, "An operator requested a reinitialization or a restart: handle the request now, even if the cluster is paused.", "wishes"},
              {"empty-in-pause", in_pause, stay_empty, "The cluster is paused: create nothing."},
              {"empty-in-maintenance", in_maintenance, stay_empty_in_maintenance, "This member is in maintenance: leave its data directory to the operator."},
              {"initialize-on-its-way", initialize_is_being_written, await_initialize, "This node's claim to create the cluster is being written to the store: wait."},
              {"claim-initialize", can_claim, claim, "The cluster has not been created, and there is no leader: claim the right to create it."},
              {"bootstrap-standby-cluster", claimed_standby_cluster, create_standby_cluster, "This node holds the claim to create the standby cluster: take a base backup of the remote primary."},
              {"bootstrap-cluster", claimed, create_cluster, "This node holds the claim to create the cluster: create it."},
              {"copy-failed-lately", copy_failed_lately, wait_before_copy, "The last base backup failed: wait before the next attempt, a little longer each time."},
              {"copy", has_clone_source, copy, "There is a leader: take a base backup from it, or from a member tagged clonefrom."},
              {"copy-without-leader", can_copy_without_leader, copy_without_leader, "A replica method that needs no leader is configured, such as a restore from backup: use it."},
              {"copy-remote-primary", is_first_of_empty_standby_cluster, copy_remote_primary, "No candidate in this standby cluster has data: the first by name takes a base backup of the remote primary."},
              {"wait-for-leader", always, wait_for_leader, "Wait for a member to take a base backup from."},
          },
  };
}

Table bootstrapping_table() {
  return {
      .name = "bootstrapping",
      .about = "This node is creating the cluster. It holds no lease until the new server is ready.",
      .verdicts =
          {
              {"cluster-created-elsewhere", somebody_was_faster, give_way, "Another node has created the cluster in the meantime: rename this node's data directory, and exit."},
              {"bootstrap-begins", not_begun, begin, "The task that creates the cluster has not run yet: start it."},
              {"bootstrap-failed", creation_failed, clean_up, "The bootstrap failed: withdraw the claim, rename the data directory, and exit."},
              {"recovery-after-bootstrap", recovers_after_bootstrap, await_end_of_recovery, "The new server is still in recovery, as after a restore: wait for it."},
              {"post-bootstrap", is_ready_for_users, create_users, "The new server is running: create the users, and run the post_bootstrap script."},
              {"bootstrap-without-watchdog", watchdog_is_missing, cancel_without_watchdog, "The watchdog is required but unusable: cancel the bootstrap."},
              {"new-system-id", system_id_is_missing, read_system_id, "Read the new system identifier."},
              {"bootstrap-writes-on-their-way", is_being_written, await_writes, "The records of the new cluster are being written to the store: wait."},
              {"write-new-system-id", initialize_must_be_written, write_initialize, "Write the system identifier and the configuration of the new cluster."},
              {"take-the-lease", lease_must_be_taken, take_lease, "The new cluster is ready: acquire the leader lock."},
              {"cluster-initialized", always, finish, "The bootstrap is finished, and this node is the leader of the new cluster."},
          },
  };
}

}  // namespace matriarch::rules
