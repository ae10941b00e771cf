// The logical consumers, and what they are promised.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

struct Consumer {
  std::string member;
  model::PhysicalOrLogicalSlot slot;
  std::uint64_t lag_bytes = 0;
  bool is_on_standby = false;  // which does not know what the synchronous standbys have
};

// Those of the primary first. A standby's copy of a slot has no consumer.
std::vector<Consumer> consumers_of(const Facts& facts);

// To those of the primary; it follows the word "consumers". Empty: it has none.
std::string consumer_guarantee_of(const Facts& facts);

}  // namespace matriarch::checks
