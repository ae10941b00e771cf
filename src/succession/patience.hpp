// How long an unreachable primary is tolerated before a fast failover (docs/fast-failover.md). `takeover_after` covers
// the probes that may be missed, plus the grace period after the fence is written (the seal).
#pragma once

#include "model/memory.hpp"
#include "model/settings.hpp"

namespace matriarch::succession {

model::Milliseconds probe_interval(const model::DynamicSettings& settings);
// The time after the fence is written in which a running primary can veto it, and a standby that reaches the primary
// again withdraws it.
model::Milliseconds grace(const model::DynamicSettings& settings);

// The false alarms within failover_window. Each doubles the probes that may be missed.
int false_alarms(const model::Suspicion& suspicion, const model::DynamicSettings& settings, model::Instant now);
// How many probes in a row are missed before the fence is written.
int probes_borne(const model::DynamicSettings& settings, std::int64_t false_alarms);
// The time from the start of an outage until the standbys disconnect from the primary.
model::Milliseconds patience(const model::DynamicSettings& settings, std::int64_t false_alarms);

// An outage of the primary's host that is no longer than this ends no session.
model::Milliseconds silence_of_host_borne(const model::DynamicSettings& settings);

}  // namespace matriarch::succession
