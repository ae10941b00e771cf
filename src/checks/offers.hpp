// What a cluster could have and has not, such as one that came from Patroni. An offer is no warning.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

struct Offer {
  std::string_view name, gives;
  std::string command;
  bool changes_files = false;  // of the members, which only a guarded API does
};

// None while a member runs Patroni. What the configuration says no to is not offered.
std::vector<Offer> offers_for(const Facts& facts, std::string_view program);

}  // namespace matriarch::checks
