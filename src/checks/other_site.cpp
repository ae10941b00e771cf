#include "checks/other_site.hpp"

#include <fmt/format.h>

#include "checks/words.hpp"

namespace matriarch::checks {

std::optional<model::OtherSiteSeen> other_site_seen(const Facts& facts) {
  if (!model::other_site_in(facts.configuration()).exists()) return std::nullopt;
  if (const MemberFacts* leader = facts.leader()) return leader->live.inventory.other_site;
  for (const MemberFacts& member : facts.members) {
    if (member.live.inventory.other_site) return member.live.inventory.other_site;
  }
  return std::nullopt;
}

std::string lag_of_site(const model::OtherSiteSeen& seen) {
  if (!seen.bytes_behind || !seen.seconds_behind) return {};
  return fmt::format("{:.0f} s and {} behind", *seen.seconds_behind, bytes_text(*seen.bytes_behind));
}

}  // namespace matriarch::checks
