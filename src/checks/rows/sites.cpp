// Checks that the cluster would survive the loss of a site.
#include <fmt/format.h>

#include "checks/outlook.hpp"
#include "checks/rows/rows.hpp"
#include "checks/sites.hpp"
#include "model/letter_case.hpp"
#include "succession/sites.hpp"

namespace matriarch::checks {
namespace {

Findings site_is_missing(const Look& look) {
  const auto sites = sites_of(look.facts);
  const bool are_used = sites.size() > 1 || look.dynamic.synchronous_cross_site != model::CrossSite::kAny;
  if (!are_used || !sites.contains("")) return {};
  return {{.text = fmt::format("no site is set on {}", fmt::join(sites.at(""), ", "))}};
}

Findings sites_look_alike(const Look& look) {
  std::map<std::string, std::vector<std::string>> spellings;
  for (const auto& [site, members] : sites_of(look.facts))
    spellings[model::lower(site)].push_back(fmt::format("\"{}\" ({})", site, fmt::join(members, ", ")));
  Findings findings;
  for (const auto& [site, names] : spellings) {
    if (names.size() > 1)
      findings.push_back({.text = fmt::format("{} count as different sites", fmt::join(names, " and "))});
  }
  return findings;
}

Findings synchronous_in_other_site(const Look& look) {
  if (look.dynamic.synchronous_cross_site != model::CrossSite::kAny &&
      look.dynamic.synchronous_mode == model::SynchronousMode::kOff)
    return {{.text = "synchronous_cross_site has no effect: synchronous_mode is off",
             .next = Steps{Step::command("{matriarch} edit-config -s synchronous_mode=true")}}};
  const MemberFacts* primary = look.facts.leader();
  Findings findings;
  for (const MemberFacts& member : look.facts.members) {
    if (primary == nullptr || !look.facts.cluster.sync.is_voter(member.stored.name)) continue;
    if (succession::site_fit(look.dynamic.synchronous_cross_site, primary->stored.site(), member.stored.site()) !=
        succession::SiteFit::kWanted)
      findings.push_back(
          {member.name, "is a synchronous standby, but is not in a site that synchronous_cross_site specifies"});
  }
  return findings;
}

Findings site_loss_hurts(const Look& look) {
  Findings findings;
  for (const SiteLoss& loss : losses_of_sites(look.facts)) {
    if (!loss.remedy.action.empty()) findings.push_back({.text = loss.says, .next = Steps{loss.remedy}});
  }
  return findings;
}

}  // namespace

std::vector<Check> site_rows() {
  return {
      {"site_missing",
       Verdict::kWarn,
       "each member's site",
       "Sites are in use, but a member or witness has no site set.",
       {"set `site` in the node's configuration file, and restart its service"},
       with_store(site_is_missing)},
      {"site_misspelt",
       Verdict::kWarn,
       "each member's site",
       "The names of two sites differ only in case.",
       {"spell `site` identically in the nodes' configuration files, and restart their services"},
       with_store(sites_look_alike)},
      {"sync_in_other_site",
       Verdict::kWarn,
       "the sites of the synchronous standbys",
       "A synchronous standby is not in a site that synchronous_cross_site specifies.",
       {"run a streaming standby in a site that synchronous_cross_site specifies"},
       with_store(synchronous_in_other_site)},
      {"site_loss", Verdict::kWarn, "the effect of losing each site",
       "Losing one site would stop the cluster, or lose acknowledged commits.",
       Step::incomplete("{matriarch} what-if site=NAME=down"), with_store(site_loss_hurts), Depth::kDoctor},
  };
}

}  // namespace matriarch::checks
