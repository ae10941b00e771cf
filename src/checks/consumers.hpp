// The logical consumers.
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

}  // namespace matriarch::checks
