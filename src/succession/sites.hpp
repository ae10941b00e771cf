// What sites mean for the choice of synchronous standbys. No proof rests on a site.
#pragma once

#include "model/settings.hpp"

namespace matriarch::succession {

enum class SiteFit { kWanted, kLastResort, kBarred };
// A standby without a site is neither local nor remote. For a primary without a site, all standbys are alike.
SiteFit site_fit(model::CrossSite policy, const std::string& of_primary, const std::string& of_standby);

}  // namespace matriarch::succession
