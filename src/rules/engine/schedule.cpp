#include "rules/engine/schedule.hpp"

#include <chrono>

#include "rules/engine/facts.hpp"

namespace matriarch::rules {

using std::chrono::floor;
using std::chrono::microseconds;
using std::chrono::seconds;

// However short the loop: an agent may be restarted just then, or the store elect a leader.
constexpr model::Milliseconds kToleratedAtLeast{10'000};

Schedule judge_schedule(const Situation& s, model::WallTime at) {
  if (paused(s) || at > s.seen.wall_now) return Schedule::kLater;
  // With failsafe mode the members' word to this leader may have to run out first.
  const auto tolerated = std::max<model::Milliseconds>(loop_wait(s) * 3 / 2, kToleratedAtLeast) + (s.seen.dynamic().failsafe_mode ? ttl(s) : model::Milliseconds(0));
  return s.seen.wall_now - at > tolerated ? Schedule::kStale : Schedule::kDue;
}

// A schedule may lie centuries ahead; the timer is bounded so that no arithmetic overflows.
model::Instant instant_of(const Situation& s, model::WallTime at) {
  const microseconds ahead = std::clamp<microseconds>(at - s.seen.wall_now, microseconds(0), std::chrono::hours(24));
  return s.seen.now + ahead;
}

}  // namespace matriarch::rules
