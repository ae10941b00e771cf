// How long applications would be unable to write if the primary's host failed now.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checks/candidates.hpp"

namespace matriarch::checks {

struct FailoverTime {
  std::string successor;               // the standby that would be promoted
  std::string winner;                  // of the election; if it is not `successor`, it yields to `successor`
  std::string slowest;                 // the standby whose replay delays the failover
  model::Milliseconds detection{0};    // until the primary is considered failed
  model::Milliseconds replay{0};       // of `slowest`
  model::Milliseconds promotion{500};  // including the elections
  model::Milliseconds total() const { return detection + replay + promotion; }
};

// The longest time, if one of several standbys may win. Nothing if `winners` is empty.
std::optional<FailoverTime> failover_time(const Facts& facts, const std::vector<std::string>& winners,
                                          const std::set<std::string>& down = {});
std::optional<FailoverTime> failover_time(const Facts& facts, const std::vector<Candidate>& candidates);

// matriarch.failover.target. Its default does not count a long detection time, which is the user's choice.
model::Milliseconds failover_target(const model::DynamicSettings& dynamic, const FailoverTime& expected);

// "about 2 s"; "about 42 s, of which db3 needs 40 s to replay WAL".
std::string to_text(const FailoverTime& expected);
// "2 s", "3 min".
std::string rough_time_text(model::Milliseconds time);

}  // namespace matriarch::checks
