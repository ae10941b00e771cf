// Asks all members at once what their servers are doing.
#pragma once

#include <string>
#include <vector>

#include "client/facts.hpp"
#include "model/activity.hpp"

namespace matriarch::client {

struct MemberActivity {
  const MemberFacts* member = nullptr;
  model::Result<model::Activity> activity;  // an error reads as a sentence after the member's name
};

enum class Asker { kAnybody, kWithLogin };

// Returns the leader first. The result points into `facts`, and its advice is filled in for this cluster.
std::vector<MemberActivity> gather_activity(Client& client, const Facts& facts, Asker asker);

}  // namespace matriarch::client
