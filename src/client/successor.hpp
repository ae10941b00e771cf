// Prepares the next primary for a planned switchover, and estimates how long the switchover will take.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "client/client.hpp"

namespace matriarch::client {

inline constexpr model::Milliseconds kWarmWithin = std::chrono::minutes(5);

// The target that the operator has asked for. Without a name, it means every standby that may be chosen.
struct Successor {
  std::string name, site;
};

// With matriarch.warm_cache, makes the successor load the primary's working set, and waits for that while the primary
// still serves. Never fails, because a standby with a cold cache is still safe to promote.
void warm_successor(Client& client, const model::Cluster& cluster, const Successor& wanted,
                    model::Milliseconds limit = kWarmWithin);

// For a dry run: reports which standby would be promoted, and what the switchover would wait for. Returns the same for
// the JSON output.
boost::json::object tell_switchover_time(Client& client, const std::string& cluster, const Successor& wanted);

}  // namespace matriarch::client
