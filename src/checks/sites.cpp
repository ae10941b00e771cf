#include "checks/sites.hpp"

#include <fmt/format.h>

#include "checks/outlook.hpp"

namespace matriarch::checks {
namespace {

SiteLoss loss_of_site(const Facts& facts, const std::string& site, const Outlook& outlook) {
  const auto loss = [&](const std::string& says, model::NextStep remedy = {}) {
    return SiteLoss{site, fmt::format("without site {} {}", site, says), std::move(remedy)};
  };
  const std::string commits =
      outlook.may_lack_commits ? "confirmed commits may be lost" : "no confirmed commit is lost";
  const auto policy = dynamic_of(facts).synchronous_cross_site;
  const bool is_asked_for =
      outlook.is_synchronous && (policy == model::CrossSite::kPreferRemote || policy == model::CrossSite::kRemoteOnly);
  const model::NextStep copy_elsewhere =
      is_asked_for
          ? model::NextStep{"let a standby of another site stream that is tagged neither nofailover nor nosync"}
          : model::NextStep::command(fmt::format("{{matriarch}} edit-config {}-s synchronous_cross_site=prefer_remote",
                                                 outlook.is_synchronous ? "" : "-s synchronous_mode=true "));
  const auto next = std::ranges::find(outlook.members, true, &Expectation::leads);
  if (!outlook.store_has_majority)
    return loss("the store has no majority and nobody leads; " + commits, {"add a member or witness in another site"});
  if (next == outlook.members.end())
    return loss("nobody takes over by itself; " + commits,
                outlook.may_lack_commits ? copy_elsewhere
                                         : model::NextStep{"let a standby of another site be one that may lead"});
  if (outlook.commits_wait)
    return loss(next->name + " leads, but no standby could confirm its commits",
                {"add a standby in another site, or choose a prefer_ value of synchronous_cross_site"});
  const bool knows_voters = facts.store_members && facts.store_members->answered;
  return loss(fmt::format("{} {}{}; {}", next->name, outlook.lost_leader.empty() ? "goes on" : "takes over",
                          knows_voters ? "" : " if the store keeps its majority", commits),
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
