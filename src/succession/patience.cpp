#include "succession/patience.hpp"

#include <algorithm>

#include "model/lease_times.hpp"

namespace matriarch::succession {

using model::DynamicSettings;
using model::Milliseconds;

Milliseconds probe_interval(const DynamicSettings& settings) {
  return std::min(settings.takeover_after / 3, Milliseconds(100));
}

// A longer time is set for a slower network, where a veto takes longer too.
Milliseconds grace(const DynamicSettings& settings) {
  return std::min(settings.takeover_after / 2, std::max(settings.takeover_after / 8, Milliseconds(150)));
}

int false_alarms(const model::Suspicion& suspicion, const DynamicSettings& settings, model::Instant now) {
  return now < suspicion.false_alarm_at + settings.failover_window ? suspicion.false_alarms : 0;
}

int probes_borne(const DynamicSettings& settings, std::int64_t false_alarms) {
  constexpr std::int64_t kMostDoublings = 16;
  const auto probes = static_cast<int>((settings.takeover_after - grace(settings)) / probe_interval(settings));
  return std::max(probes, 1) << std::clamp<std::int64_t>(false_alarms, 0, kMostDoublings);
}

Milliseconds patience(const DynamicSettings& settings, std::int64_t false_alarms) {
  return settings.takeover_after +
         (probes_borne(settings, false_alarms) - probes_borne(settings, 0)) * probe_interval(settings);
}

// The first probe may be lost at the very start of the outage.
Milliseconds silence_of_host_borne(const DynamicSettings& settings) {
  const Milliseconds by_lease = model::silence_of_store_borne(settings.timing);
  if (!settings.takeover || !settings.synchronous()) return by_lease;
  return std::min(by_lease, std::max(probes_borne(settings, 0) - 1, 1) * probe_interval(settings));
}

}  // namespace matriarch::succession
