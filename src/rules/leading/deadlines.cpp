#include "rules/leading/deadlines.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "rules/election/lock.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/leading/failed_promotion.hpp"
#include "rules/leading/failover_request.hpp"

namespace matriarch::rules {
namespace {

using model::DemoteMode;
using model::Milliseconds;
using model::TaskKind;
using model::TaskPhase;

bool is_in_charge(const Situation& s) {
  return holds_lease(s) && has_lock(s) && !paused(s) && !s.memory.bootstrap;
}
bool somebody_else_can(const Situation& s) {
  return successors_in_need(s, false).answer == Successors::Answer::kYes;
}

// ---- an operator's failover ----------------------------------------------------------------------------------------

// A failover waits briefly, because a server that comes up meanwhile hands over cleanly and loses nothing.
bool failover_waits(const Situation& s) {
  constexpr Milliseconds kToComeUp{2'000};
  const auto& request = cluster(s).failover;
  if (!request || request->is_switchover() || request->candidate == me(s) || !is_in_charge(s)) return false;
  const auto& node = s.seen.postgres;
  const bool is_starting = node.is_running && node.is_starting() && !runs_task(s, TaskKind::kDemote);
  const bool is_for_this_term = static_cast<std::uint64_t>(request->revision.value) > s.seen.lease.term;
  return (is_being_promoted(s) || is_starting) && is_for_this_term && request_is_in_force(s) &&
         s.seen.now >= as_leader(s).request_seen_at + kToComeUp;
}
bool failover_can_be_met(const Situation& s) {
  return failover_waits(s) && request_can_be_met(s);
}
Plan give_way_as_asked(const Situation& s) {
  return stop_and_give_way(s, fmt::format("a failover to {} was requested, and this server does not accept writes yet",
                                          cluster(s).failover->candidate));
}

// ---- other tasks ---------------------------------------------------------------------------------------------------

Milliseconds limit_of_tasks(const Situation& s) {
  return model::task_limit(s.seen.dynamic().primary_start_timeout);
}
bool step_is_overdue(const Situation& s) {
  return s.seen.task && is_in_charge(s) &&
         s.seen.now >= std::max(s.seen.task->started_at, s.seen.postgres.state_since) + limit_of_tasks(s);
}

// A checkpoint before a switchover and pre_promote do not change the state. They have their own timeouts.
bool stop_is_overdue(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool stops = node.state == model::PostgresState::kStopping || node.state == model::PostgresState::kRestarting;
  // A site that replicates through the archive needs all WAL archived, and no client of this cluster is waiting.
  if (s.seen.task->request.demote == DemoteMode::kCluster) return false;
  return node.is_running && stops && step_is_overdue(s) && s.seen.task->phase != TaskPhase::kHandedOver;
}
Plan stop_at_once(const Situation& s) {
  const std::string why = fmt::format("{} has waited {} s for PostgreSQL to stop", s.seen.task->request.name,
                                      limit_of_tasks(s).count() / 1000);
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote,
                                        .name = "immediate shutdown after a timeout",
                                        .demote = DemoteMode::kInPlace}},
                      model::RecordEvent{"unresponsive", {{"reason", why}}}},
          .says = "stopping PostgreSQL immediately: " + why,
          .keep_lease = true};
}

// The leader of a standby cluster repairs itself while it holds the lease. Interrupting the repair would destroy its
// data.
bool repair_is_overdue(const Situation& s) {
  const bool repairs =
      runs_task(s, TaskKind::kRewind) || runs_task(s, TaskKind::kClone) || runs_task(s, TaskKind::kReinitialize);
  return repairs && !s.seen.postgres.is_running && step_is_overdue(s);
}
bool repair_can_go_on_alone(const Situation& s) {
  return repair_is_overdue(s) && somebody_else_can(s);
}
Plan repair_without_lease(const Situation& s) {
  return give_back(
      s, fmt::format("{} is taking more than {} s", s.seen.task->request.name, limit_of_tasks(s).count() / 1000));
}

bool may_have_to_give_way(const Situation& s) {
  return failover_waits(s) || repair_is_overdue(s);
}
Plan ask_who_could(const Situation& s) {
  return {.needs = {.poll_peers = successors_in_need(s, false).ask}, .wake_at = s.seen.now + kPatienceWithReplicas};
}

}  // namespace

std::vector<Rule> deadline_duties() {
  return {
      {"holder-is-late", may_have_to_give_way, ask_who_could,
       "The lock holder is not serving, and it has timed out or an operator requested a failover: check which members "
       "could be promoted."},
  };
}

Rule failover_past_holder_verdict() {
  return {"failover-past-holder", failover_can_be_met, give_way_as_asked,
          "An operator requested a failover while the lock holder is starting or being promoted: stop the server, then "
          "release the lease."};
}
Rule overdue_task_verdict() {
  return {"stop-overdue", stop_is_overdue, stop_at_once,
          "The lock holder's server has not stopped within five minutes, nor within primary_start_timeout: stop it "
          "immediately, and proceed as after a crash."};
}
Rule overdue_repair_verdict() {
  return {"repair-overdue", repair_can_go_on_alone, repair_without_lease,
          "A rewind or base backup has held the lease for more than five minutes and primary_start_timeout, and "
          "another member can be the leader: release the lease, and continue the repair."};
}

}  // namespace matriarch::rules
