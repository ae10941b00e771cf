// Asks all members at once what their servers are doing.
#pragma once

#include <string>
#include <vector>

#include "client/facts.hpp"
#include "model/activity.hpp"

namespace matriarch::client {

struct MemberActivity {
  const MemberFacts* member = nullptr;
  model::Result<model::Activity> activity;  // the error follows the member's name
};

enum class Asker { kAnybody, kWithLogin };

// The leader first. It points into `facts`. The steps are made out for this cluster.
std::vector<MemberActivity> gather_activity(Client& client, const Facts& facts, Asker asker);

}  // namespace matriarch::client
