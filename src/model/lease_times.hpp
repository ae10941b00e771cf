// How the time of a lease is spent, and when an agent counts as hung. The keeper, the rules and the API use these
// times, and `doctor` reports their consequences.
#pragma once

#include <algorithm>

#include "model/settings.hpp"
#include "model/time.hpp"

namespace matriarch::model {

constexpr bool decision_is_overdue(Milliseconds age, Milliseconds loop_wait) {
  return age > 2 * loop_wait + Milliseconds{2'000};
}

// When an outage begins, up to this much of the lease has already passed since the last renewal.
constexpr Milliseconds between_renewals(const Timing& timing) {
  return std::min(timing.ttl / 4, timing.loop_wait);
}

// The time that a fast shutdown gets before the server is fenced.
constexpr Milliseconds time_to_stop(const Timing& timing) {
  return std::clamp(timing.ttl / 4, Milliseconds(100), Milliseconds(3'000));
}

// How long the store may be unreachable without the primary being stopped. After the outage, TCP's back-off and an
// election take up to twice as long again, until connections are re-established.
constexpr Milliseconds silence_of_store_borne(const Timing& timing) {
  constexpr Milliseconds kFence{150}, kLongestReturn{2'500};
  const Milliseconds left = timing.ttl - between_renewals(timing) - time_to_stop(timing) - kFence;
  return std::max(left / 3, left - kLongestReturn);
}

}  // namespace matriarch::model
