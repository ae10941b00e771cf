// Checks that exactly one of two sites has the primary, and that the DR site could be promoted.
#include "checks/other_site.hpp"

#include <fmt/format.h>

#include "checks/operation.hpp"
#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

Find of_other_site(Findings (*find)(const Look&, const model::OtherSiteSeen&)) {
  return with_store([find](const Look& look) -> Findings {
    if (!model::other_site_in(look.facts.configuration()).exists()) return {};
    const auto seen = other_site_seen(look.facts);
    return seen ? find(look, *seen) : Findings{excused("", "the leader has not polled the other site yet")};
  });
}

bool this_site_leads(const Look& look) {
  return model::site_leads(look.facts.configuration());
}

bool has_operation(const Look& look) {
  return read_operation(look.facts.cluster.operation.document).is_under_way();
}

Findings site_is_superseded(const Look& look) {
  return finding_if(!look.dynamic.standby_cluster && !this_site_leads(look),
                    "the other site has been promoted, so this site accepts no writes; its data is kept");
}

Findings both_sites_lead(const Look& look, const model::OtherSiteSeen& seen) {
  return finding_if(seen.silence.empty() && seen.leads && this_site_leads(look) && !has_operation(look),
                    "the other site has a primary too");
}

Findings neither_site_leads(const Look& look, const model::OtherSiteSeen& seen) {
  return finding_if(seen.silence.empty() && !seen.leads && !this_site_leads(look) && !has_operation(look),
                    "neither site has a primary");
}

Findings other_site_is_silent(const Look& look, const model::OtherSiteSeen& seen) {
  if (seen.silence.empty()) return {};
  std::string text = fmt::format("the other site is unreachable ({})", seen.silence);
  if (seen.heard_ago) text += fmt::format(". It last responded {:.0f} s ago", *seen.heard_ago);
  if (const std::string lag = lag_of_site(seen); !lag.empty())
    text += fmt::format(", when {} site was {}", this_site_leads(look) ? "that" : "this", lag);
  if (this_site_leads(look)) return {{.text = text}};
  if (has_operation(look)) return {{.text = text, .next = Steps()}};
  return {{.text = text,
           .next = Steps{
               {"repair the other site, or the network link to it"},
               Step::command("{matriarch} promote-cluster",
                             "only if the other site is down: commits that have not arrived here will be lost")}}};
}

Findings site_cannot_follow(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  if (!look.dynamic.standby_cluster || has_operation(look)) return {};
  if (other_site_seen(look.facts).value_or(model::OtherSiteSeen()).has_other_system)
    return {{.text = "the other site has a different system identifier, as after a major upgrade"}};
  if (leader == nullptr || look.dynamic.standby_cluster->host.empty()) return {};
  if (leader->live.lacks_wal) return {{.text = "the other site has already removed WAL that this site needs"}};
  const model::Timeline kept = model::kept_timeline_in(look.facts.configuration());
  const bool keeps = kept.known() && leader->live.timeline.value_or(0) <= kept.value;
  return finding_if(
      leader->live.needs_copy || (leader->live.has_diverged && keeps),
      "this site has diverged: it has WAL that the other site lacks, and does not discard it automatically");
}

Findings site_is_unready(const Look& look, const model::OtherSiteSeen& seen) {
  constexpr double kMostSeconds = 10;
  if (!seen.silence.empty() || seen.leads == this_site_leads(look)) return {};
  if (seen.leads && seen.leader.empty())
    return {{.text = "the other site is reachable, but has no leader",
             .next = Steps{
                 {"run `status` at the other site"},
                 Step::command(
                     "{matriarch} promote-cluster --accept-loss",
                     "only if the other site cannot be repaired: commits that have not arrived here will be lost")}}};
  const char* which = seen.leads ? "this site" : "the other site";
  const std::string lag = lag_of_site(seen);
  if (seen.obstacle.empty()) return finding_if(seen.seconds_behind > kMostSeconds, fmt::format("{} is {}", which, lag));
  return {
      {.text = fmt::format("{} cannot be promoted: {}{}", which, seen.obstacle, lag.empty() ? "" : "; it is " + lag)}};
}

}  // namespace

std::vector<Check> other_site_rows() {
  const Step follow =
      Step::command("{matriarch} site follow", "first shows what only this site has, and asks for confirmation");
  return {
      {"both_sites_lead", Verdict::kSplit, "the other site's store", "Both sites accept writes (split brain).",
       Step{"keep clients away from the site that was promoted earlier, and repair the network link: that site stops "
            "accepting writes as soon as one of its members reaches the other site"},
       of_other_site(both_sites_lead)},
      {"site_superseded", Verdict::kDown, "matriarch.other_site",
       "The other site has been promoted in place of this site.", follow, with_store(site_is_superseded)},
      {"no_site_leads", Verdict::kDown, "the other site's store", "Neither site has a primary.",
       Step::command("{matriarch} promote-cluster", "at the site that should have the primary"),
       of_other_site(neither_site_leads)},
      {"site_cannot_follow", Verdict::kRisk, "the standby leader's data",
       "This site cannot replicate from the other site with its current data.", follow, with_store(site_cannot_follow)},
      {"other_site_silent", Verdict::kWarn, "the other site's REST APIs", "The other site is unreachable.",
       Step{"repair the other site, or the network link to it",
            "if that site is permanently gone: {matriarch} site forget"},
       of_other_site(other_site_is_silent)},
      {"site_unready", Verdict::kWarn, "the leaders of both sites",
       "The DR site cannot be promoted, or is more than 10 s behind.",
       Step{"fix the cause at the DR site, where `status` and `why` show details"}, of_other_site(site_is_unready)},
  };
}

}  // namespace matriarch::checks
