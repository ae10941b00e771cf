// A task occupies the server: the lease goes on, or the task is pre-empted.
#include <algorithm>
#include <fmt/format.h>

#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/leading/deadlines.hpp"
#include "rules/leading/unfit.hpp"

namespace matriarch::rules {
namespace {

using model::DemoteMode;
using model::OperatorWish;
using model::TaskKind;
using model::TaskPhase;

const model::TaskRequest& task(const Situation& s) { return s.seen.task->request; }

bool is_being_fenced(const Situation& s) { return task(s).kind == TaskKind::kDemote && task(s).demote == DemoteMode::kImmediateNoLock; }
Plan await_fence(const Situation& s) { return {.says = fmt::format("{} in progress", task(s).name)}; }

// Also between the promote signal and "in production": the server may begin to acknowledge at any moment.
bool may_begin_to_write(const Situation& s) {
  const bool is_promoting = task(s).kind == TaskKind::kPromote && s.seen.task->phase == TaskPhase::kPromoteSignalled;
  const bool is_starting_primary = model::brings_up_a_primary(task(s)) && s.seen.postgres.is_running;
  return may_write(s) || is_promoting || is_starting_primary;
}

bool lost_while_writing(const Situation& s) {
  return !paused(s) && may_begin_to_write(s) && !holds_lease(s) && !s.memory.bootstrap;
}
Plan pre_empt(const Situation& s) {
  return {.actions = {model::FencePostgres{fmt::format("lost leader lock during {}", task(s).name)}},
          .says = fmt::format("lost leader lock during {}", task(s).name)};
}

bool lost_before_promotion(const Situation& s) { return !paused(s) && task(s).kind == TaskKind::kPromote && !holds_lease(s); }
Plan cancel_promotion(const Situation&) { return {.actions = {model::CancelTask{}}, .says = "lost leader before promote"}; }

bool lost_before_start(const Situation& s) { return !paused(s) && model::brings_up_a_primary(task(s)) && !holds_lease(s) && !s.memory.bootstrap; }
Plan cancel_start(const Situation& s) {
  return {.actions = {model::CancelTask{}}, .says = fmt::format("lost leader lock during {}", task(s).name)};
}

bool recovery_takes_too_long(const Situation& s) {
  return holds_lease(s) && !may_write(s) && task(s).kind == TaskKind::kCrashRecovery && !s.seen.task->cancelled &&
         s.seen.now >= s.memory.starts.crash_recovery_at + s.seen.dynamic().primary_start_timeout;
}
bool give_up_recovery(const Situation& s) {
  return recovery_takes_too_long(s) && successors(s, false).answer == Successors::Answer::kYes;
}
Plan end_recovery(const Situation&) {
  return {.actions = {model::CancelTask{}, model::ReleaseLease{.reason = "crash recovery is taking too long"}},
          .says = "terminated crash recovery because of startup timeout",
          .warnings = {"Demoting self because crash recovery is taking too long"}};
}
bool must_ask_successors(const Situation& s) {
  return recovery_takes_too_long(s) && successors(s, false).answer == Successors::Answer::kAsk;
}
Plan ask_successors(const Situation& s) { return {.needs = {.poll_peers = successors(s, false).ask}}; }

// A reinitialization by force takes the slot from whatever owns it, an earlier reinitialization too, but never from the leader's
// server. The wish that began the running task is no wish any more.
bool forced_reinitialize(const Situation& s) {
  const bool is_asked = std::any_of(s.seen.wishes.begin(), s.seen.wishes.end(), [](const OperatorWish& wish) {
    return wish.kind == OperatorWish::Kind::kReinitialize && wish.force;
  });
  return is_asked && !s.seen.task->cancelled && !holds_lease(s) && !has_lock(s) && !unlocked(s);
}
Plan make_room(const Situation& s) {
  return {.actions = {model::CancelTask{}}, .says = fmt::format("cancelling {} for a forced reinitialize", task(s).name)};
}

// What comes before the launch writes a few files: a disk that hangs makes that last for ever.
bool launch_is_stuck(const Situation& s) {
  const bool launches = task(s).kind == TaskKind::kStart || task(s).kind == TaskKind::kFollow || task(s).kind == TaskKind::kRestart;
  const auto timeout = s.seen.dynamic().primary_start_timeout;
  // A restart has stopped the server before, within a limit of its own.
  const auto limit = std::max(timeout, ttl(s)) + (task(s).kind == TaskKind::kRestart ? model::task_limit(timeout) : model::Milliseconds(0));
  return holds_lease(s) && launches && !s.seen.task->cancelled && !s.seen.postgres.is_running && s.seen.now >= s.seen.task->started_at + limit;
}
Plan give_up_launch(const Situation&) {
  return {.actions = {model::CancelTask{}, model::ReleaseLease{.reason = "PostgreSQL could not be launched"}},
          .says = "removed leader key because PostgreSQL could not be launched"};
}

bool is_refused_for_now(const OperatorWish& wish) {
  return wish.kind == OperatorWish::Kind::kRestart || (wish.kind == OperatorWish::Kind::kReinitialize && !wish.force);
}
bool wishes_must_wait(const Situation& s) {
  return std::any_of(s.seen.wishes.begin(), s.seen.wishes.end(), is_refused_for_now);
}
Plan refuse_wishes(const Situation& s) {
  Plan plan;
  for (const OperatorWish& wish : s.seen.wishes) {
    if (!is_refused_for_now(wish)) continue;
    plan.actions.emplace_back(model::AnswerWish{wish.id, 503, fmt::format("{} already in progress", task(s).name)});
  }
  return plan;
}

bool holder(const Situation& s) { return holds_lease(s); }
Plan keep_lease_meanwhile(const Situation& s) {
  return {.says = fmt::format("updated leader lock during {}", task(s).name), .keep_lease = true};
}
Plan let_it_run(const Situation& s) { return {.says = fmt::format("{} in progress", task(s).name)}; }

}  // namespace

Table task_running_table() {
  return {
      .name = "task-running",
      .about = "A task is running on the server. The lease is kept meanwhile, unless the task has to be interrupted.",
      .duties =
          {
              {"ask-who-could-take-over", must_ask_successors, ask_successors, "Crash recovery is taking too long: check whether another member could be promoted."},
              stalled_task_duty(),
              {"busy", wishes_must_wait, refuse_wishes, "An operator's request needs the server, which is busy: refuse the request, and name the running task."},
          },
      .verdicts =
          {
              {"fence-in-progress", is_being_fenced, await_fence, "PostgreSQL is already being killed."},
              {"lost-lock-during-task", lost_while_writing, pre_empt,
               "The lease was lost while the server accepts writes or is about to: kill all its processes at once (S15)."},
              {"lost-lock-before-promote", lost_before_promotion, cancel_promotion, "The lease was lost before the promote signal: cancel the promotion (S4)."},
              {"lost-lock-before-start", lost_before_start, cancel_start, "The lease was lost before the primary was launched: cancel its start."},
              {"crash-recovery-too-long", give_up_recovery, end_recovery,
               "The lock holder's crash recovery is taking too long, and another member can be promoted: release the lease."},
              {"launch-stuck", launch_is_stuck, give_up_launch, "The lock holder's server could not even be launched within primary_start_timeout: release the lock."},
              stalled_task_verdict(),
              overdue_task_verdict(),
              overdue_repair_verdict(),
              {"make-room-for-reinitialize", forced_reinitialize, make_room, "A forced reinitialization was requested: cancel the running task."},
              {"lease-during-task", holder, keep_lease_meanwhile, "The lock holder's task continues, and the lease is renewed."},
              {"task-in-progress", always, let_it_run, "The task continues."},
          },
  };
}

}  // namespace matriarch::rules
