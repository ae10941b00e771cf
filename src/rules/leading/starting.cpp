// PostgreSQL of the lock holder has not finished starting.
#include <fmt/format.h>

#include "rules/election/lock.hpp"
#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"

namespace matriarch::rules {
namespace {

using model::Milliseconds;

Milliseconds start_timeout(const Situation& s) { return s.memory.starts.timeout.value_or(s.seen.dynamic().primary_start_timeout); }
Milliseconds waited(const Situation& s) { return std::chrono::duration_cast<Milliseconds>(s.seen.now - s.seen.postgres.state_since); }
bool starts_as_primary(const Situation& s) { return may_write(s) || s.seen.postgres.role == model::PostgresRole::kPrimary; }

// Left behind by an agent that was restarted: bind it to our session, it is still ours in the store.
bool own_key_while_starting(const Situation& s) {
  return own_key_may_be_mine(s) && !s.seen.is_leader() && !had_a_lease(s) && !s.seen.lease.acquiring && !asked_for_the_lock_already(s);
}

bool lost_while_starting(const Situation& s) {
  return !holds_lease(s) && starts_as_primary(s) && (had_a_lease(s) || another_holds_the_lock(s));
}
Plan kill_the_start(const Situation&) {
  return {.actions = {model::FencePostgres{"the leader key was lost while starting"}},
          .says = "stopped PostgreSQL while starting up because leader key was lost"};
}

bool is_over_time(const Situation& s) { return holds_lease(s) && waited(s) >= start_timeout(s); }
bool somebody_else_can(const Situation& s) { return is_over_time(s) && successors_in_need(s, false).answer == Successors::Answer::kYes; }
Plan give_up(const Situation&) {
  return {.actions = {model::StartTask{{.kind = model::TaskKind::kDemote, .name = "immediate: demote", .demote = model::DemoteMode::kImmediate}}},
          .says = "stopped PostgreSQL because of startup timeout",
          .keep_lease = true,
          .warnings = {"Demoting self because primary startup is taking too long"}};
}

// After the crash of one of its processes PostgreSQL recovers by itself, mostly within a moment. Beyond that a standby is sooner ready.
constexpr Milliseconds kRecoveryPatience{1'000};
// One that this agent has not seen serving may do so all the while, and only answer slowly.
bool recovers_by_itself(const Situation& s) {
  const auto& node = s.seen.postgres;
  return prefers_to_give_way(s) && !s.memory.starts.timeout && node.role == model::PostgresRole::kPrimary && !node.postmaster_start_time.empty();
}
bool recovers_too_long(const Situation& s) { return recovers_by_itself(s) && waited(s) >= kRecoveryPatience; }
bool successor_is_sooner_ready(const Situation& s) { return recovers_too_long(s) && successors(s, false).answer == Successors::Answer::kYes; }
Plan end_recovery(const Situation&) {
  return {.actions = {model::StartTask{{.kind = model::TaskKind::kDemote, .name = "stopping a primary in crash recovery", .demote = model::DemoteMode::kInPlace}},
                      model::RecordEvent{"unresponsive", {{"reason", "it was recovering from the crash of one of its processes"}}}},
          .says = "stopping PostgreSQL because it is in crash recovery and a standby has all acknowledged commits",
          .keep_lease = true};
}

bool must_ask_successors(const Situation& s) {
  return (is_over_time(s) || recovers_too_long(s)) && successors(s, false).answer == Successors::Answer::kAsk;
}
Plan ask_successors(const Situation& s) { return {.needs = {.poll_peers = successors(s, false).ask}}; }

Plan nobody_else_can(const Situation& s) {
  return {.says = "primary start has timed out, but continuing to wait because failover is not possible",
          .keep_lease = true,
          .wake_at = s.seen.now + loop_wait(s)};
}

bool holder(const Situation& s) { return holds_lease(s); }
Plan wait_for_start(const Situation& s) {
  const Milliseconds left = start_timeout(s) - waited(s);
  return {.says = fmt::format("PostgreSQL is still starting up, {} seconds until timeout", std::chrono::floor<std::chrono::seconds>(left).count()),
          .keep_lease = true,
          .wake_at = s.seen.postgres.state_since + (recovers_by_itself(s) && !recovers_too_long(s) ? kRecoveryPatience : start_timeout(s))};
}
Plan wait_without_lock(const Situation& s) {
  return {.says = "not promoting because failed to update leader lock in DCS", .wake_at = s.seen.now + loop_wait(s)};
}

}  // namespace

Table starting_table() {
  return {
      .name = "starting",
      .about = "The lock holder's PostgreSQL server has not finished starting.",
      .duties = {{"ask-who-could-lead-instead", must_ask_successors, ask_successors, "The start is taking too long: check whether another member could be promoted."}},
      .verdicts =
          {
              {"own-key-while-starting", own_key_while_starting, take_over_own_key, "The leader key has this node's name from a previous run of the agent: bind it to the current session."},
              {"lost-lock-while-starting", lost_while_starting, kill_the_start, "The lease was lost before the server started to accept commits: kill the server now."},
              {"recovery-takes-long", successor_is_sooner_ready, end_recovery,
               "PostgreSQL has been in crash recovery for a second after one of its processes crashed, and a standby has every acknowledged commit: kill the server, and proceed as after a crash."},
              {"start-timed-out", somebody_else_can, give_up, "The start is taking longer than primary_start_timeout, and another member can be promoted: step down."},
              {"start-timed-out-alone", is_over_time, nobody_else_can, "The start is taking too long, but no other member can be promoted: keep waiting."},
              {"still-starting", holder, wait_for_start, "The server is still starting: keep the lease, and wait."},
              {"starting-without-lease", always, wait_without_lock, "This standby is starting, and the lease that the store shows for it is no longer valid: wait."},
          },
  };
}

}  // namespace matriarch::rules
