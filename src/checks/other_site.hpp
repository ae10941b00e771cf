// What is known about the other site, as the leader reports it.
#pragma once

#include "checks/check.hpp"

namespace matriarch::checks {

// Nothing if there is no other site, or no member reports on it.
std::optional<model::OtherSiteSeen> other_site_seen(const Facts& facts);
// "0 s and 0 B behind". Empty if the lag is unknown.
std::string lag_of_site(const model::OtherSiteSeen& seen);

}  // namespace matriarch::checks
