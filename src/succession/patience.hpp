// How long a silent primary is borne before a take-over (docs/takeover.md). `takeover_after` is the time of the probes
// that may be missed, and of the grace after the seal.
#pragma once

#include "model/memory.hpp"
#include "model/settings.hpp"

namespace matriarch::succession {

model::Milliseconds probe_interval(const model::DynamicSettings& settings);
// In which a living primary vetoes a seal, and a standby that hears it again withdraws it.
model::Milliseconds grace(const model::DynamicSettings& settings);

// Those that still count. Each doubles the probes.
int false_alarms(const model::Suspicion& suspicion, const model::DynamicSettings& settings, model::Instant now);
// Missed in a row before a seal.
int probes_borne(const model::DynamicSettings& settings, std::int64_t false_alarms);
// From the beginning of a silence to the cut.
model::Milliseconds patience(const model::DynamicSettings& settings, std::int64_t false_alarms);

// A silence of the primary's host that is no longer than this ends no session.
model::Milliseconds silence_of_host_borne(const model::DynamicSettings& settings);

}  // namespace matriarch::succession
