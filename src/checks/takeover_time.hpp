// How long an outage is tolerated, and how long it would take right now to detect a failed primary.
#pragma once

#include <string>

#include "checks/facts.hpp"

namespace matriarch::checks {

// The timeout after which the first synchronous standby acts. False alarms lengthen it for a while.
model::Milliseconds present_patience(const Facts& facts, const model::DynamicSettings& dynamic);

// "after 1.3 s without a reply", with whatever makes it longer than configured; empty where fast failover is off or the
// cluster is paused. Callers test whether the text starts with "after" or "only".
std::string takeover_time(const Facts& facts, const model::DynamicSettings& dynamic);

// The time until a primary is considered failed: the fast failover timeout, or else the ttl.
model::Milliseconds detection_time(const Facts& facts, const model::DynamicSettings& dynamic);

// "outages of 1 s (the primary's host) and 5.5 s (the network or the store)".
std::string silence_borne(const model::DynamicSettings& dynamic);

}  // namespace matriarch::checks
