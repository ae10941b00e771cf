#include "rules/engine/requests.hpp"

#include <algorithm>

#include "rules/engine/facts.hpp"
#include "rules/engine/schedule.hpp"

namespace matriarch::rules {
namespace {

using model::OperatorWish;
using Kind = OperatorWish::Kind;

// /sync names a leader other than the one that was to step down. The new leader may have acknowledged commits, although
// it did not get to clear the request.
bool was_answered_already(const Situation& s) {
  const auto& request = cluster(s).failover;
  return unlocked(s) && request->is_switchover() && sync_active(s) && cluster(s).sync.leader != request->leader;
}

bool schedule_is_due(const Situation& s) {
  return s.memory.scheduled_restart && judge_schedule(s, s.memory.scheduled_restart->time.at) == Schedule::kDue;
}

}  // namespace

bool request_is_in_force(const Situation& s) {
  const auto& request = cluster(s).failover;
  if (!request || request->schedule_unreadable || was_answered_already(s)) return false;
  if (!request->scheduled_at) return true;
  const Schedule schedule = judge_schedule(s, *request->scheduled_at);
  // A serving leader drops a schedule that was missed. For the other members a request that was due stays due, since a
  // leader may take long to stop.
  const bool serves = has_lock(s) && s.seen.postgres.is_primary;
  return schedule == Schedule::kDue || (schedule == Schedule::kStale && !serves);
}

bool was_asked_for(const Situation& s) {
  const auto& request = cluster(s).failover;
  return request && request->candidate == me(s) && !request->is_switchover();
}

std::string_view action_name(const Situation& s) {
  const auto& request = cluster(s).failover;
  if (!request) return "failover";
  return request->is_switchover() ? "switchover" : "manual failover";
}

const OperatorWish* wish_of(const Situation& s, Kind kind) {
  const auto found = std::ranges::find_if(s.seen.wishes, [&](const OperatorWish& wish) { return wish.kind == kind; });
  return found == s.seen.wishes.end() ? nullptr : &*found;
}

bool server_is_asked_for(const Situation& s) {
  return wish_of(s, Kind::kRestart) || wish_of(s, Kind::kReinitialize);
}
bool wish_needs_the_server(const Situation& s) {
  return server_is_asked_for(s) || (!paused(s) && schedule_is_due(s));
}

}  // namespace matriarch::rules
