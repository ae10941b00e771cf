// When the watchdog resets a host that has stopped renewing its lease.
#pragma once

#include <chrono>

#include "model/time.hpp"

namespace matriarch::model {

// A watchdog whose timeout is shorter than loop_wait is not used.
inline std::chrono::seconds watchdog_timeout(Milliseconds ttl, Milliseconds safety_margin) {
  return std::chrono::duration_cast<std::chrono::seconds>(safety_margin.count() < 0 ? ttl / 2 : ttl - safety_margin);
}

}  // namespace matriarch::model
