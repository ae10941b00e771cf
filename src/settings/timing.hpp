// ttl, loop_wait and retry_timeout: their defaults, limits and the rule that binds them (docs/reference/configuration.md, "Times").
#pragma once

#include <boost/json.hpp>
#include <expected>

#include "model/neighbours.hpp"
#include "model/settings.hpp"
#include "settings/complaint.hpp"

namespace matriarch::settings {

// Which limits the three times have (docs/reference/configuration.md, "Times").
enum class TimingLimits {
  kEmbedded,       // defaults 2 / 1 / 0.5 s, ttl at least 1 s, fractions
  kMatriarchOnly,  // another store, no Python Patroni: defaults 30 / 10 / 10 s, ttl at least 2 s, fractions, the sum rule
  kPatroni,        // a Python Patroni may take part: defaults 30 / 10 / 10 s, whole seconds, its minimums
                   // 20 / 1 / 3 s and the sum rule
  kProvisional,    // until the members are known: Patroni's times, but no warning of what only a Patroni member would cause
};

// Before the members are known: provisional, except with the embedded store. Always Patroni's with Consul, whose sessions last
// ten seconds at least.
TimingLimits limits_of(model::StoreKind store, model::Neighbours neighbours);

model::Timing default_timing(TimingLimits limits);

struct AdjustedTiming {
  model::Timing timing;
  Complaints warnings;  // one for each number that was changed
};

// The three keys of a document. A value that is no number makes the document unacceptable: all such are returned.
std::expected<AdjustedTiming, Complaints> read_timing(const boost::json::object& document, TimingLimits limits);

// 1.5 s as a number of the document: 1.5; 2 s: 2.
boost::json::value in_seconds(model::Milliseconds time);

}  // namespace matriarch::settings
