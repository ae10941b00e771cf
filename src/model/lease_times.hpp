// How the time of a lease is spent. The keeper and the rules go by this, and `doctor` tells what follows from it.
#pragma once

#include <algorithm>

#include "model/settings.hpp"

namespace matriarch::model {

// What has passed since the last renewal is missing when a silence begins.
constexpr Milliseconds between_renewals(const Timing& timing) {
  return std::min(timing.ttl / 4, timing.loop_wait);
}

// What a fast stop gets before the fence takes over.
constexpr Milliseconds time_to_stop(const Timing& timing) {
  return std::clamp(timing.ttl / 4, Milliseconds(100), Milliseconds(3'000));
}

// How long the store may be silent without a stop of the primary. Afterwards connections and an election take time.
constexpr Milliseconds silence_of_store_borne(const Timing& timing) {
  constexpr Milliseconds kFence{150}, kLongestReturn{2'500};
  return timing.ttl - between_renewals(timing) - time_to_stop(timing) - kFence -
         std::min(timing.ttl / 5, kLongestReturn);
}

}  // namespace matriarch::model
