// Does exactly one of two sites lead, and could the other take over?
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
    return seen ? find(look, *seen) : Findings{excused("", "the leader has not asked the other site yet")};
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
                    "the other site has been promoted, so this one takes no writes, and keeps its data");
}

Findings both_sites_lead(const Look& look, const model::OtherSiteSeen& seen) {
  return finding_if(seen.silence.empty() && seen.leads && this_site_leads(look) && !has_operation(look),
                    "the other site leads too");
}

Findings neither_site_leads(const Look& look, const model::OtherSiteSeen& seen) {
  return finding_if(seen.silence.empty() && !seen.leads && !this_site_leads(look) && !has_operation(look),
                    "neither site has a primary");
}

Findings other_site_is_silent(const Look& look, const model::OtherSiteSeen& seen) {
  if (seen.silence.empty()) return {};
  std::string text = fmt::format("the other site does not answer ({})", seen.silence);
  if (seen.heard_ago) text += fmt::format(". It last did {:.0f} s ago", *seen.heard_ago);
  if (const std::string lag = lag_of_site(seen); !lag.empty())
    text += fmt::format(", and {} site was {} then", this_site_leads(look) ? "that" : "this", lag);
  if (this_site_leads(look)) return {{.text = text}};
  if (has_operation(look)) return {{.text = text, .next = Steps()}};
  return {{.text = text,
           .next = Steps{{"mend the link, or the other site"},
                         Step::command("{matriarch} promote-cluster",
                                       "only if that site is lost: commits that have not arrived here are lost too")}}};
}

Findings site_cannot_follow(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  if (!look.dynamic.standby_cluster || has_operation(look)) return {};
  if (other_site_seen(look.facts).value_or(model::OtherSiteSeen()).has_other_system)
    return {{.text = "the other site runs another system, as after a major upgrade"}};
  if (leader == nullptr || look.dynamic.standby_cluster->host.empty()) return {};
  if (leader->live.lacks_wal) return {{.text = "the other site has removed the WAL that this one needs"}};
  const model::Timeline kept = model::kept_timeline_in(look.facts.configuration());
  const bool keeps = kept.known() && leader->live.timeline.value_or(0) <= kept.value;
  return finding_if(leader->live.needs_copy || (leader->live.has_diverged && keeps),
                    "this site has WAL that the other one lacks, and keeps it");
}

Findings site_is_unready(const Look& look, const model::OtherSiteSeen& seen) {
  constexpr double kMostSeconds = 10;
  if (!seen.silence.empty() || seen.leads == this_site_leads(look)) return {};
  if (seen.leads && seen.leader.empty())
    return {{.text = "the other site answers, but nobody leads there",
             .next = Steps{
                 {"see `status` at the other site"},
                 Step::command("{matriarch} promote-cluster --accept-loss",
                               "only if that site cannot be mended: commits that have not arrived here are lost")}}};
  const char* which = seen.leads ? "this site" : "the other site";
  const std::string lag = lag_of_site(seen);
  if (seen.obstacle.empty()) return finding_if(seen.seconds_behind > kMostSeconds, fmt::format("{} is {}", which, lag));
  return {
      {.text = fmt::format("{} could not take over: {}{}", which, seen.obstacle, lag.empty() ? "" : "; it is " + lag)}};
}

}  // namespace

std::vector<Check> other_site_rows() {
  const Step follow = Step::command("{matriarch} site follow", "it first says what only this site has, and asks");
  return {
      {"both_sites_lead", Verdict::kSplit, "the other site's store", "Both sites take writes.",
       Step{"the site that was promoted earlier stops as soon as one of its members reaches the other: keep clients "
            "away from it, and mend the link"},
       of_other_site(both_sites_lead)},
      {"site_superseded", Verdict::kDown, "matriarch.other_site",
       "The other site has been promoted in this one's place.", follow, with_store(site_is_superseded)},
      {"no_site_leads", Verdict::kDown, "the other site's store", "Neither site has a primary.",
       Step::command("{matriarch} promote-cluster", "at the site that is to lead"), of_other_site(neither_site_leads)},
      {"site_cannot_follow", Verdict::kRisk, "the standby leader's data",
       "This site cannot follow the other one as it is.", follow, with_store(site_cannot_follow)},
      {"other_site_silent", Verdict::kWarn, "the other site's APIs", "The other site does not answer.",
       Step{"mend the link, or the other site", "if it is gone for good: {matriarch} site forget"},
       of_other_site(other_site_is_silent)},
      {"site_unready", Verdict::kWarn, "the leaders of both sites",
       "The site that follows could not take over, or is 10 s behind.",
       Step{"mend that at the site that follows, where `status` and `why` tell more"}, of_other_site(site_is_unready)},
  };
}

}  // namespace matriarch::checks
