// How long a silence is tolerated, and how long a lost primary would be waited for right now.
#pragma once

#include <string>

#include "checks/facts.hpp"

namespace matriarch::checks {

// The silence after which the first synchronous standby acts. False alarms lengthen it for a while.
model::Milliseconds present_patience(const Facts& facts, const model::DynamicSettings& dynamic);

// "after 1.3 s of silence", with whatever makes it longer than it is set; empty where take-over is off or paused.
std::string takeover_time(const Facts& facts, const model::DynamicSettings& dynamic);

// Until a lost primary counts as lost: that silence, or else the ttl.
model::Milliseconds detection_time(const Facts& facts, const model::DynamicSettings& dynamic);

// "1 s of silence of the primary's host, and 5.5 s of the network or the store".
std::string silence_borne(const model::DynamicSettings& dynamic);

}  // namespace matriarch::checks
