// Which standbys could be promoted if the primary's host failed now, and why the others could not.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// One condition that a candidate must meet.
struct Gate {
  std::string name;
  bool ok = true;
  std::string says;  // why it is met or not, for an operator
};

struct Candidate {
  std::string name;
  std::vector<Gate> gates;
  std::optional<std::uint64_t> loss_bytes;  // how much of the leader's last known WAL the candidate has not received
  bool goes_first = false;                  // it would take the leader lock; other eligible candidates defer to it
  bool leads_after_wait = false;            // it would be promoted after waiting for the absent members
  bool eligible() const;
};

// All members but the leader, the best first. In a paused cluster they are judged as if it had been resumed.
std::vector<Candidate> candidates_of(const Facts& as_they_are);

}  // namespace matriarch::checks
