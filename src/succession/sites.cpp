#include "succession/sites.hpp"

namespace matriarch::succession {

SiteFit site_fit(model::CrossSite policy, const std::string& of_primary, const std::string& of_standby) {
  using enum model::CrossSite;
  if (policy == kAny || policy == kBalanced || of_primary.empty()) return SiteFit::kWanted;
  const bool wants_local = policy == kLocalOnly || policy == kPreferLocal;
  if (!of_standby.empty() && wants_local == (of_standby == of_primary)) return SiteFit::kWanted;
  return policy == kLocalOnly || policy == kRemoteOnly ? SiteFit::kBarred : SiteFit::kLastResort;
}

}  // namespace matriarch::succession
