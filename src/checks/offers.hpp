// Features that a cluster could use but does not, as after a migration from Patroni. An offer is not a warning.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

struct Offer {
  std::string_view name, gives;
  std::string command;
  bool changes_files = false;  // the command changes the members' files, which only an API with authentication allows
};

// There are no offers while a member runs Patroni. A setting that the configuration names, even as false, is not
// offered.
std::vector<Offer> offers_for(const Facts& facts, std::string_view program);

}  // namespace matriarch::checks
