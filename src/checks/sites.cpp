#include "checks/sites.hpp"

#include <fmt/format.h>

#include "checks/outlook.hpp"

namespace matriarch::checks {
namespace {

SiteLoss loss_of_site(const Facts& facts, const std::string& site, const Outlook& outlook) {
  const auto loss = [&](const std::string& says, model::NextStep remedy = {}) {
    return SiteLoss{site, fmt::format("if site {} fails, {}", site, says), std::move(remedy)};
  };
  const std::string commits =
      outlook.may_lack_commits ? "acknowledged commits may be lost" : "no acknowledged commit is lost";
  const auto policy = dynamic_of(facts).synchronous_cross_site;
  const bool is_asked_for =
      outlook.is_synchronous && (policy == model::CrossSite::kPreferRemote || policy == model::CrossSite::kRemoteOnly);
  const model::NextStep copy_elsewhere =
      is_asked_for
          ? model::NextStep{"run a streaming standby in another site, tagged neither nofailover nor nosync"}
          : model::NextStep::command(fmt::format("{{matriarch}} edit-config {}-s synchronous_cross_site=prefer_remote",
                                                 outlook.is_synchronous ? "" : "-s synchronous_mode=true "));
  const auto next = std::ranges::find(outlook.members, true, &Expectation::leads);
  if (!outlook.store_has_majority)
    return loss("the store loses its quorum and there is no primary; " + commits,
                {"add a member or witness in another site"});
  if (next == outlook.members.end())
    return loss("no standby is promoted automatically; " + commits,
                outlook.may_lack_commits ? copy_elsewhere
                                         : model::NextStep{"make a standby in another site eligible for promotion"});
  if (outlook.commits_wait)
    return loss(next->name + " is the primary, but its commits block for lack of a synchronous standby",
                {"add a standby in another site, or set synchronous_cross_site to prefer_local or prefer_remote"});
  const bool knows_voters = facts.store_members && facts.store_members->answered;
  return loss(
      fmt::format("{} {}{}; {}", next->name, outlook.lost_leader.empty() ? "remains the primary" : "is promoted",
                  knows_voters ? "" : " if the store keeps its quorum", commits),
      outlook.may_lack_commits ? copy_elsewhere : model::NextStep());
}

}  // namespace

std::vector<SiteLoss> losses_of_sites(const Facts& facts) {
  auto sites = sites_of(facts);
  sites.erase("");
  std::vector<SiteLoss> losses;
  if (sites.size() < 2 || facts.leader() == nullptr) return losses;
  losses.reserve(sites.size());
  for (const auto& [site, members] : sites)
    losses.push_back(loss_of_site(facts, site, without_members(facts, members)));
  return losses;
}

}  // namespace matriarch::checks
