// Checks that the next failover would happen, and would keep the guarantees.
#include <fmt/format.h>

#include <algorithm>

#include "checks/failover_time.hpp"
#include "checks/outlook.hpp"
#include "checks/reach.hpp"
#include "checks/rows/rows.hpp"
#include "checks/takeover_time.hpp"
#include "checks/words.hpp"
#include "succession/fence.hpp"

namespace matriarch::checks {
namespace {

// The members whose fault could explain why no standby can be promoted: possible successors, and unreachable voting
// members of the store.
std::vector<std::string> needed_for_failover(const Look& look) {
  std::vector<std::string> names;
  names.reserve(look.facts.lost.size() + look.facts.members.size());
  for (const LostMember& member : look.facts.lost) names.push_back(member.name);
  for (const MemberFacts& member : look.facts.members) {
    if (!look.facts.leads(member) && !member.stored.tags.nofailover()) names.push_back(member.name);
  }
  for (const StoreMember& member :
       look.facts.store_members ? look.facts.store_members->all : std::vector<StoreMember>()) {
    if (member.votes && !member.is_alive) names.push_back(member.name);
  }
  return names;
}

Findings no_candidate(const Look& look) {
  const Facts& facts = look.facts;
  if (look.has_candidate()) return {};
  if (std::ranges::any_of(look.candidates, &Candidate::leads_after_wait)) {
    const Steps next{Step::command("{matriarch} doctor {cluster}",
                                   "if this persists: the standby may be unable to reach the primary's REST API")};
    return {{.text = "a failover would first wait up to 15 s for the other members",
             .next = facts.cluster.leader ? next : Steps{}}};
  }
  if (facts.members.size() + facts.lost.size() > 1)
    return {{.text = "no standby can be promoted", .about = needed_for_failover(look)}};
  // Patroni keeps no roster, so only a retained slot shows that a member has left.
  const auto is_of_another = [&](const std::string& slot) {
    return slot != model::slot_name_of(facts.leader()->stored.name);
  };
  return finding_if(facts.leader() != nullptr && facts.store_kind != "embedded" &&
                        facts.cluster.roster.entries.empty() &&
                        std::ranges::any_of(facts.cluster.status.retain_slots, is_of_another),
                    "no standby can be promoted: the last one has left the cluster");
}

std::string overrides_sync_names(const Look& look, const MemberFacts& member) {
  return member.live.sync_names_overridden && look.dynamic.synchronous()
             ? "may acknowledge commits that no standby has: ALTER SYSTEM overrides synchronous_standby_names"
             : "";
}

Findings commits_blocked(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  return finding_if(
      look.dynamic.strict() && leader != nullptr && leader->live.runs_as_primary() &&
          !somebody_can_confirm(look.facts, *leader, {}),
      "commits are blocked: synchronous_mode_strict is on, and no standby is available to acknowledge them");
}

Findings commits_wait(const Look& look) {
  const auto seconds = seconds_commits_wait(look.facts);
  return finding_if(
      seconds.has_value(),
      fmt::format("commits have been waiting for {:.0f} s: the synchronous standby is not acknowledging them",
                  seconds.value_or(0)));
}

Findings no_sync_standby(const Look& look) {
  return finding_if(look.dynamic.synchronous() && look.facts.cluster.sync.voters.empty(),
                    "synchronous replication is on, but there is no synchronous standby");
}

std::string never_synchronous(const Look& look, const MemberFacts& member) {
  const auto why = model::why_never_synchronous(member.stored.name);
  return why && look.dynamic.synchronous() ? "cannot become a synchronous standby: its name " + *why : "";
}

// A pause, and a primary without a synchronous standby, have checks of their own.
Findings no_takeover(const Look& look) {
  const Facts& facts = look.facts;
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (member.live.probes_arrive == false && !facts.leads(member))
      findings.push_back(
          {member.name,
           "cannot probe the primary for fast failover: it has never reached the primary's REST API port"});
  }
  const std::string when = takeover_time(facts, look.dynamic);
  if (when.empty()) return findings;
  const auto delayed = [&](std::optional<Steps> next) {
    findings.push_back({.text = "a failed primary would be replaced " + when, .next = std::move(next)});
  };
  const Step wait{"wait for matriarch.failover.window to pass"};
  if (!succession::why_no_offer(facts.cluster, look.dynamic).empty())
    delayed(std::nullopt);
  else if (look.dynamic.takeover_after >= look.dynamic.timing.ttl)
    delayed(Steps{{"lower matriarch.failover.takeover_after"}});
  else if (succession::changes_too_many(facts.cluster, look.dynamic, facts.at) > 0)
    delayed(Steps{{wait.action, "or raise matriarch.failover.backoff_after"}});
  else if (present_patience(facts, look.dynamic) >= look.dynamic.timing.ttl)
    delayed(Steps{{wait.action, "`events` shows the false alarms"}});
  return findings;
}

Findings failover_is_slow(const Look& look) {
  const auto expected = failover_time(look.facts, look.candidates);
  if (!expected || expected->total() <= failover_target(look.dynamic, *expected)) return {};
  Finding finding{.text = fmt::format("a failover would take {} (target: {})", to_text(*expected),
                                      rough_time_text(failover_target(look.dynamic, *expected)))};
  if (expected->replay > expected->detection)
    finding.about = {expected->slowest};
  else
    finding.next = Steps{{"shorten failure detection (/usr/share/doc/matriarch/fast-failover.md)",
                          "or raise matriarch.failover.target"}};
  return {finding};
}

std::string replays_slowly(const Look& look, const MemberFacts& member) {
  const model::Milliseconds takes = replay_time_of(member.live);
  const bool is_slow = member.stored.notes.replay_seconds > 0 && takes > look.dynamic.failover_target;
  if (!is_slow || member.stored.tags.nofailover() || look.facts.leads(member)) return {};
  return fmt::format("needs about {} to replay the {} of WAL that it has received", rough_time_text(takes),
                     bytes_text(model::bytes_behind(member.live.replayed, member.live.received)));
}

std::string cache_is_not_warmed(const Look&, const MemberFacts& member) {
  const auto& warmth = member.live.warmth;
  return warmth && !warmth->error.empty() ? "cannot warm its cache: " + warmth->error : "";
}

Findings takeover_would_help(const Look& look) {
  const auto ttl = std::chrono::duration_cast<std::chrono::seconds>(look.dynamic.timing.ttl).count();
  const auto could = [](const MemberFacts& member) {
    return member.live.is_matriarch && member.live.server_version >= 130000;
  };
  return finding_if(
      !look.dynamic.has_setting("matriarch.failover.takeover") && look.dynamic.synchronous() && ttl >= 10 &&
          look.facts.members.size() > 1 && std::ranges::all_of(look.facts.members, could),
      fmt::format("a failed primary would stop writes for up to {} s; with fast failover it would be under a second",
                  ttl));
}

// No resume is advised while the leader is unreachable, because that could create a second primary.
Findings failover_is_paused(const Look& look) {
  if (!model::modes_of(look.facts.cluster).paused) return {};
  Finding finding{.text = "automatic failover is off (paused" + to_text(look.dynamic.pause_note) + ")"};
  if (const std::string stray = primary_without_key(look.facts); !stray.empty())
    finding.next =
        Steps{Step::command("{matriarch} resume {cluster}",
                            fmt::format("first copy out what was written on {}, because a rewind deletes it", stray))};
  if (look.facts.leader() == nullptr || !look.facts.leader()->live.there) finding.next = Steps{};
  return {finding};
}

Findings members_in_maintenance(const Look& look) {
  Findings findings;
  for (const auto& [name, note] : look.dynamic.maintenance)
    findings.push_back({name.text, "is in maintenance" + to_text(note)});
  return findings;
}

Findings switchover_due(const Look& look) {
  const auto& request = look.facts.cluster.failover;
  if (!request || !request->scheduled_at || *request->scheduled_at >= look.facts.at + std::chrono::hours{1}) return {};
  return {{request->leader.text, "has a switchover scheduled at " + time_text(*request->scheduled_at)}};
}

}  // namespace

std::vector<Check> failover_rows() {
  return {
      {"commits_blocked",
       Verdict::kRisk,
       "the standbys, in strict mode",
       "Commits are blocked, because strict mode is on and no standby is streaming.",
       {"restore a standby to service",
        "or accept the risk of data loss: {matriarch} edit-config {cluster} -s synchronous_mode_strict=false"},
       with_store(commits_blocked)},
      {"commits_wait",
       Verdict::kRisk,
       "the synchronous standbys' acknowledgements",
       "Commits have been waiting for a synchronous standby for 2 s or more.",
       {"check the synchronous standby's disk, and its network connection to the primary",
        "another streaming standby, if there is one, replaces it automatically"},
       with_store(commits_wait)},
      {"sync_overridden", Verdict::kRisk, "synchronous_standby_names",
       "ALTER SYSTEM overrides synchronous_standby_names, which can disable synchronous replication.",
       Step::sql("ALTER SYSTEM RESET synchronous_standby_names; SELECT pg_reload_conf()").on_member(),
       of_each_agent(overrides_sync_names)},
      {"no_candidate",
       Verdict::kRisk,
       "the failover rules, applied to the current state",
       "No standby can be promoted.",
       {"fix what prevents the standbys from being promoted, or add a standby"},
       with_store(no_candidate)},
      {"paused", Verdict::kWarn, "the dynamic configuration", "The cluster is paused, so automatic failover is off.",
       Step::command("{matriarch} resume {cluster}", "when the maintenance is over"), with_store(failover_is_paused)},
      {"maintenance", Verdict::kWarn, "the dynamic configuration", "A member is in maintenance.",
       Step::command("{matriarch} maintenance {member} off", "when the work is done"),
       with_store(members_in_maintenance)},
      {"never_synchronous", Verdict::kWarn, "each member's name",
       "A member's name prevents it from becoming a synchronous standby.", Step{"rename the member"}.on_member(),
       of_each_member(never_synchronous)},
      {"no_sync_standby",
       Verdict::kWarn,
       "the synchronous standbys",
       "There is no synchronous standby, so commits wait only for the primary.",
       {"run a streaming standby that is not tagged nosync, in a site that synchronous_cross_site allows"},
       with_store(no_sync_standby)},
      {"no_takeover",
       Verdict::kWarn,
       "the conditions for fast failover",
       "Fast failover is on, but a failover would wait for the lease to expire.",
       {"fix the reported cause", "/usr/share/doc/matriarch/fast-failover.md"},
       with_store(no_takeover)},
      {"failover_slow",
       Verdict::kWarn,
       "the expected failover time",
       "A failover would take longer than matriarch.failover.target.",
       {"give the standbys faster disks or more memory, or reduce the write load",
        "/usr/share/doc/matriarch/failover-time.md"},
       with_store(failover_is_slow)},
      {"replay_slow", Verdict::kWarn, "each standby's replay rate",
       "A standby needs longer than matriarch.failover.target to replay its WAL.",
       Step{"check its disk for an IOPS limit or other load", "/usr/share/doc/matriarch/failover-time.md"}.on_member(),
       of_each_member(replays_slowly)},
      {"cache_not_warmed", Verdict::kWarn, "each standby's cache warming",
       "A standby cannot fetch or read the primary's working set.",
       Step{"fix the reported cause", "or set matriarch.warm_cache=false"}.on_member(),
       of_each_member(cache_is_not_warmed)},
      {"takeover_off", Verdict::kWarn, "whether fast failover would help",
       "Fast failover is off, so a failover waits for a long lease to expire.",
       Step::command("{matriarch} edit-config {cluster} -s matriarch.failover.takeover=true",
                     "read /usr/share/doc/matriarch/fast-failover.md first; setting it to false silences this warning"),
       with_store(takeover_would_help), Depth::kDoctor},
      {"switchover_due", Verdict::kWarn, "the scheduled switchover", "A switchover is due within an hour.",
       Step::command("{matriarch} flush {cluster} switchover", "only if you want to cancel it"),
       with_store(switchover_due)},
  };
}

}  // namespace matriarch::checks
