// What the loss of each site would mean. The real rules answer, as in outlook.hpp.
#pragma once

#include "checks/facts.hpp"
#include "model/next_step.hpp"

namespace matriarch::checks {

struct SiteLoss {
  std::string site, says;
  model::NextStep remedy;  // no action: writes continue, and no acknowledged commit is lost
};
// Empty with fewer than two sites, and while there is no leader.
std::vector<SiteLoss> losses_of_sites(const Facts& facts);

}  // namespace matriarch::checks
