#include "rules/leading/unresponsive.hpp"

#include <algorithm>

#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::Memory;
using model::TaskKind;

// One attempt may fail by chance.
constexpr int kFailedAttempts = 2;

// Whoever waited for a ttl would have failed over for a lost node, too. A queue that is full refuses at once: then the attempts alone would
// be no time at all.
Instant patience_ends(const Situation& s) {
  const model::Milliseconds two_attempts = loop_wait(s) + 2 * model::kConnectionPatience;
  return s.seen.postgres.unanswered_since + std::max(s.seen.dynamic().unresponsive_after.value_or(ttl(s)), two_attempts);
}

bool is_unresponsive(const Situation& s) {
  const bool may_be_killed = s.seen.dynamic().unresponsive_after != model::Milliseconds(0) && !paused(s);
  return may_be_killed && holds_lease(s) && may_write(s) && s.seen.postgres.unanswered > 0;
}
bool is_over_time(const Situation& s) {
  return is_unresponsive(s) && s.seen.postgres.unanswered >= kFailedAttempts && s.seen.now >= patience_ends(s);
}

// A new start did not help. Then only another node can, and as long as there is none the open sessions are worth more.
bool is_relapse(const Situation& s) {
  return s.seen.now < s.memory.starts.unresponsive_at + s.seen.dynamic().failover_window;
}
bool is_to_be_killed(const Situation& s) {
  return is_over_time(s) && (!is_relapse(s) || successors(s, false).answer == Successors::Answer::kYes);
}
Plan look_in_time(const Situation& s) {
  if (s.seen.now < patience_ends(s)) return {.wake_at = patience_ends(s)};
  Plan plan{.wake_at = s.seen.now + loop_wait(s)};
  if (is_over_time(s) && is_relapse(s)) plan.needs.poll_peers = successors(s, false).ask;
  return plan;
}
Plan kill_it(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote, .name = "stopping an unresponsive primary", .demote = model::DemoteMode::kInPlace}},
                      model::RecordEvent{"unresponsive", {{"reason", "it did not accept connections"}}}},
          .says = "stopping PostgreSQL because it does not accept connections",
          .keep_lease = true,
          .memory = remembering(s, [&](Memory& memory) {
            memory.starts.unresponsive_again = is_relapse(s);
            memory.starts.unresponsive_at = s.seen.now;
          })};
}

}  // namespace

Rule unresponsive_duty() {
  return {"unresponsive", is_unresponsive, look_in_time, "The primary does not accept new connections: wait to see whether it recovers."};
}
Rule unresponsive_verdict() {
  return {"unresponsive-too-long", is_to_be_killed, kill_it,
          "The primary has accepted no new connection for matriarch.health.unresponsive_after: kill it, and proceed as after a crash. If that was tried recently without success, do so only when another member can be promoted."};
}

}  // namespace matriarch::rules
