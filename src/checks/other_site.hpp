// What is known of the other site, of which the leader tells.
#pragma once

#include "checks/check.hpp"

namespace matriarch::checks {

// Nothing: there is none, or no member tells of it.
std::optional<model::OtherSiteSeen> other_site_seen(const Facts& facts);
// "0 s and 0 B behind". Empty: it is not known.
std::string lag_of_site(const model::OtherSiteSeen& seen);

}  // namespace matriarch::checks
