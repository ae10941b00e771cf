#include "rules/leading/unfit.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/fitness.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/leading/failed_promotion.hpp"
#include "rules/leading/predecessors.hpp"
#include "rules/sync/large_packets.hpp"
#include "rules/sync/unconfirmed.hpp"

namespace matriarch::rules {
namespace {

using model::Fitness;
using model::TaskKind;

std::string handicaps(const Situation& s) {
  return to_text(handicaps_of(s.seen.postgres.troubles));
}

// These tasks wait for a checkpoint or for files, however long that takes.
bool waits_for_the_disk(const model::TaskRequest& task) {
  return task.kind == TaskKind::kRestart || task.kind == TaskKind::kPromote ||
         task.demote == model::DemoteMode::kGraceful;
}
bool is_stalled(const Situation& s) {
  const bool needs_the_disk = s.seen.task ? waits_for_the_disk(s.seen.task->request) : may_write(s);
  return fitness_of(s.seen.postgres.troubles) == Fitness::kStalled && holds_lease(s) && needs_the_disk && !paused(s) &&
         !in_standby_cluster(s);
}

// If all disks are stalled, as when all nodes share one storage system, no member could do better. The server still
// sends the WAL that is on its disk.
bool can_give_way(const Situation& s) {
  return is_stalled(s) && successors_in_need(s, false).answer == Successors::Answer::kYes &&
         (sync_active(s) || somebody_can_go_on_from_here(s, model::all_bearable()));
}

Plan ask_who_could(const Situation& s) {
  Plan plan{.needs = {.poll_peers = successors_in_need(s, false).ask}, .wake_at = s.seen.now + loop_wait(s)};
  // An answer that reports the same fault is not a refusal, and may change, so the members are polled again.
  if (s.seen.now >= s.seen.peers_asked_at + kAnswerLife) plan.needs.poll_peers = candidates(s, false);
  return plan;
}

// Commits that wait for the disk are never acknowledged: their sessions are killed before another member is promoted.
Plan give_way(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote,
                                        .name = "stopping a primary with a stalled disk",
                                        .demote = model::DemoteMode::kImmediate}},
                      model::RecordEvent{"disk_stalled", {{"reason", handicaps(s)}}}},
          .says = fmt::format("stepping down: {}", handicaps(s)),
          .keep_lease = true};
}

// What fills one disk may fill the next, so the limit on changes of the primary applies here too.
bool may_hand_over(const Situation& s) {
  return holds_lease(s) && may_write(s) && !paused(s) && !in_standby_cluster(s) && !request_is_in_force(s) &&
         changes_too_many(s) == 0;
}
bool is_unfit(const Situation& s) {
  return fitness_of(s.seen.postgres.troubles) == Fitness::kUnfit && may_hand_over(s);
}
bool has_fitter_successor(const Situation& s, bool if_it_may_have) {
  return std::ranges::any_of(s.seen.postgres.troubles, [&](const model::Trouble& trouble) {
    if (fitness_of(trouble.kind) != Fitness::kUnfit || follows_the_lead(s, trouble.kind)) return false;
    const auto answer = successors_without(s, trouble.kind).answer;
    return if_it_may_have ? answer != Successors::Answer::kNo : answer == Successors::Answer::kYes;
  });
}
bool can_hand_over(const Situation& s) {
  return is_unfit(s) && has_fitter_successor(s, false);
}
Plan hand_over_cleanly(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote,
                                        .name = "automatic switchover",
                                        .demote = model::DemoteMode::kGraceful}},
                      model::RecordEvent{"gave_way", {{"reason", handicaps(s)}}}},
          .says = fmt::format("switching over: {}", handicaps(s)),
          .keep_lease = true};
}

// A clean stop would wait for the standbys to receive the last WAL. They already have every acknowledged commit.
bool loses_packets(const Situation& s) {
  return large_packets_are_lost(s) && may_hand_over(s);
}
bool can_leave_the_network(const Situation& s) {
  return loses_packets(s) && successors_in_need(s, false).answer == Successors::Answer::kYes;
}
Plan give_way_for_packets(const Situation& s) {
  Plan plan = stop_and_give_way(s, "its large packets reach no standby: check the MTU of this host's network");
  plan.actions.emplace_back(model::SuspectHost{me(s)});  // a Raft leader on this host could not answer the successor
  return plan;
}

// A primary switches over instead, if it can, which also restarts it.
bool must_restart(const Situation& s) {
  const bool has_lost_it = has_trouble(s.seen.postgres.troubles, model::TroubleKind::kSharedMemoryLost) &&
                           s.seen.postgres.state == model::PostgresState::kRunning && !paused(s);
  if (!has_lost_it || !may_write(s)) return has_lost_it && !holds_lease(s) && !unlocked(s);
  return holds_lease(s) && s.seen.postgres.is_primary && !request_is_in_force(s) &&
         !(is_unfit(s) && has_fitter_successor(s, true));
}
// No standby can start streaming from this primary, so none can become its successor. It is not restarted while its
// sessions still commit.
bool cannot_even_hand_over(const Situation& s) {
  const auto& node = s.seen.postgres;
  return has_trouble(node.troubles, model::TroubleKind::kCannotFork) && node.is_primary && may_hand_over(s) &&
         node.wal_senders.empty() && cluster(s).members.size() > 1 && !has_fitter_successor(s, true) &&
         node.observed_at >= node.wal_came_at + model::Milliseconds(3'000) &&
         s.seen.now >= s.memory.starts.unresponsive_at + s.seen.dynamic().failover_window;
}
Plan restart_unasked(const Situation& s) {
  const bool stays_primary = may_write(s) && !restart_would_show_unconfirmed(s);
  return {.actions = {model::StartTask{
                          {.kind = TaskKind::kRestart,
                           .name = "restart",
                           .role = stays_primary ? model::PostgresRole::kPrimary : model::PostgresRole::kReplica,
                           .timeout = s.seen.dynamic().primary_start_timeout}},
                      model::RecordEvent{"unresponsive", {{"reason", handicaps(s)}}}},
          .says = "restarting: " + handicaps(s),
          .keep_lease = holds_lease(s),
          .memory = remembering(s, [&](model::Memory& memory) {
            memory.starts.recovering = true;
            if (cannot_even_hand_over(s)) memory.starts.unresponsive_at = s.seen.now;
          })};
}

}  // namespace

Rule stalled_disk_duty() {
  return {"disk-stalls", is_stalled, ask_who_could,
          "The server has written nothing, or could not use its files, for matriarch.health.storage_stall_after: check "
          "which members could take over."};
}
Rule stalled_disk_verdict() {
  return {"disk-stalls-and-successor-ready", can_give_way, give_way,
          "The primary cannot write, and another member can be promoted: kill the server, then release the lease."};
}

Rule unfit_duty() {
  return {"unfit", is_unfit, ask_who_could,
          "The primary has a fault, such as a full disk: check which members could take over."};
}
Rule unfit_verdict() {
  return {
      "unfit-and-successor-ready", can_hand_over, hand_over_cleanly,
      "The primary has a fault, and a member without that fault can be promoted: stop cleanly, as in a switchover."};
}

Rule lost_packets_duty() {
  return {"large-packets-lost", loses_packets, ask_who_could,
          "Only small packets reach the standbys: check which members could take over."};
}
Rule lost_packets_verdict() {
  return {"large-packets-lost-and-successor-ready", can_leave_the_network, give_way_for_packets,
          "Only small packets reach the standbys, and one of them can be promoted: kill the server, then release the "
          "lease."};
}

Rule lost_shared_memory_verdict() {
  return {"shared-memory-lost", must_restart, restart_unasked,
          "The server's files in /dev/shm were removed, so no new session can start: restart the server."};
}

Rule no_processes_verdict() {
  return {"no-processes", cannot_even_hand_over, restart_unasked,
          "The primary cannot start processes, commits nothing, and has no streaming standby: restart it, once."};
}

Rule stalled_task_duty() {
  return {"disk-stalls-during-task", is_stalled, ask_who_could,
          "A switchover, restart or promotion is waiting for a stalled disk: check which members could take over."};
}
Rule stalled_task_verdict() {
  return {"task-stalls-and-successor-ready", can_give_way, give_way,
          "The task is waiting for a stalled disk, and another member can be promoted: abandon the task, kill the "
          "server, then release the lease."};
}

}  // namespace matriarch::rules
