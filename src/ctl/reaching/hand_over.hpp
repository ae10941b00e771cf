// For commands that take the primary's host out of service.
#pragma once

#include "checks/facts.hpp"
#include "ctl/tally.hpp"
#include "model/json_text.hpp"

namespace matriarch::ctl {

// A switchover to whichever standby is best. Throws Failure unless it is confirmed: behind a slow stop it may still
// happen then. REQUIRES: somebody leads.
inline void hand_primary_over(Tally& tally, const checks::Facts& facts) {
  const checks::MemberFacts& leader = *facts.leader();
  const std::string body = model::write_json(boost::json::object{{"leader", leader.name}});
  const auto answer = tally.send(
      leader.stored, {.method = "POST", .endpoint = "switchover", .body = body, .timeout = std::chrono::seconds(120)});
  if (answer && (!*answer || (*answer)->status != 200))
    throw Failure{"the switchover failed, or is not done yet: " + describe(*answer) +
                  ". See with `status` who leads, and repeat this command"};
}

}  // namespace matriarch::ctl
