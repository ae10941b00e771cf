#include "rules/election/completeness.hpp"

#include "rules/engine/facts.hpp"
#include "rules/engine/peers.hpp"
#include "rules/modes/maintenance.hpp"
#include "succession/candidate.hpp"

namespace matriarch::rules {
namespace {

using model::Following;
using model::LeadersPosition;
using model::Memory;

constexpr model::Milliseconds kAskLeaderAgainAfter{1'000};

// Whether this server has served as the primary, and still has that data. A crash changes nothing, but a server that is
// left to the operator may come back with other data. The server must have answered a query: an unresponsive one is
// treated as a primary based on its files, which is a precaution and not proof.
bool has_served(const Situation& s) {
  const auto& server = s.seen.postgres;
  if (holds_lease(s) && server.is_running && server.is_primary && !server.query_failed) return true;
  const bool is_left_alone = !server.is_running && !s.seen.task && stays_down(s);
  const bool is_replaced =
      server.data_directory != model::DataDirectory::kPresent || runs_task(s, model::TaskKind::kReinitialize);
  return s.memory.evidence.has_served && cluster(s).sync.leader == me(s) && !is_left_alone && !is_replaced;
}
bool has_reached_goal(const Situation& s) {
  const auto& goal = s.memory.evidence.goal;
  return goal && !goal->is_reached && succession::is_complete(s.seen.postgres, {.goal = goal});
}
bool evidence_changed(const Situation& s) {
  return has_served(s) != s.memory.evidence.has_served || has_reached_goal(s);
}
Plan note_evidence(const Situation& s) {
  Memory memory = s.memory;
  memory.evidence.has_served = has_served(s);
  if (has_reached_goal(s)) memory.evidence.goal->is_reached = true;
  return {.memory = std::move(memory)};
}

bool is_current(const Situation& s, const std::optional<LeadersPosition>& told) {
  return told && told->server_start == s.seen.postgres.postmaster_start_time && cluster(s).is_led_by(told->leader) &&
         told->timeline == cluster(s).leader_member()->timeline;
}
bool needs_goal(const Situation& s) {
  if (!sync_requested(s) || succession::is_complete(s.seen.postgres, s.memory.evidence)) return false;
  const model::Member* leader = cluster(s).leader_member();
  const bool can_ask = leader && !has_lock(s) && leader->role == "primary" && !cluster(s).leader->revision.absent() &&
                       s.seen.store.reachable;
  return can_ask && is_standby(s) && !s.seen.postgres.postmaster_start_time.empty() &&
         !is_current(s, s.memory.evidence.goal);
}

bool must_ask_leader(const Situation& s) {
  return needs_goal(s) && !is_current(s, std::get<Following>(s.memory.role).told);
}
Plan ask_leader(const Situation& s) {
  const model::Member& leader = *cluster(s).leader_member();
  const model::Instant started = s.seen.postgres.state_since, asked = s.seen.peers_asked_at;
  const auto* answer = answer_of(s, leader.name, started);
  Plan plan{.wake_at = s.seen.now + kAskLeaderAgainAfter};
  if (const auto end = answer ? succession::end_of_primary(*answer, leader.timeline) : std::nullopt) {
    plan.memory = s.memory;
    plan.memory->role =
        Following{{{s.seen.postgres.postmaster_start_time, leader.name, leader.timeline, *end, s.seen.now}}};
  } else if (asked < started || s.seen.now >= asked + kAskLeaderAgainAfter) {
    plan.needs.poll_peers = {leader.name};
  }
  return plan;
}

// The store has to confirm that the member which reported its position is still the leader. A leader that was replaced
// knows nothing of what this standby acknowledged for its successor.
bool must_confirm_leader(const Situation& s) {
  return needs_goal(s) && !must_ask_leader(s);
}
Plan confirm_leader(const Situation& s) {
  const auto& told = std::get<Following>(s.memory.role).told;
  if (s.seen.store.read_at >= told->told_at)
    return {.memory = remembering(s, [&](Memory& memory) { memory.evidence.goal = told; })};
  const bool is_due = s.memory.asked.view < told->told_at || s.seen.now >= s.memory.asked.view + kAskAgainAfter;
  return {.needs = {.linearizable_view = is_due}, .wake_at = s.seen.now + kAskAgainAfter};
}

}  // namespace

std::vector<Rule> completeness_duties() {
  return {
      {"ask-leaders-position", must_ask_leader, ask_leader,
       "This standby has just started, and may have been restored from an older copy: ask the leader for its WAL "
       "position (S31)."},
      {"confirm-leaders-position", must_confirm_leader, confirm_leader,
       "Read the store. If it still names the same leader, this standby is complete once it reaches that leader's "
       "position (S31)."},
      {"completeness-changed", evidence_changed, note_evidence,
       "Record whether this server is complete: it has reached the leader's position, it serves as the primary, or its "
       "data may have been replaced since it served."},
  };
}

}  // namespace matriarch::rules
