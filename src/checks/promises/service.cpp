// What clients are promised about reaching a primary.
#include <fmt/format.h>

#include <algorithm>

#include "checks/failover_time.hpp"
#include "checks/other_site.hpp"
#include "checks/outlook.hpp"
#include "checks/promise.hpp"
#include "checks/reach.hpp"
#include "checks/takeover_time.hpp"
#include "checks/words.hpp"
#include "model/routers.hpp"

namespace matriarch::checks {
namespace {

// ---- writes --------------------------------------------------------------------------------------------------------

std::optional<std::string> takes_no_writes(const Look& look) {
  if (!look.dynamic.standby_cluster) return std::nullopt;
  return "this is a standby cluster";
}

std::string where_writes_work(const Look& look) {
  const MemberFacts& leader = *look.facts.leader();
  const auto margin = leader.live.lease_margin;
  return fmt::format("possible on {}{}", leader.name,
                     margin ? fmt::format(" (lease valid for {:.1f} s more)", *margin) : "");
}

std::string primary_is_not_seen(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  return leader != nullptr && leader->live.runs_as_primary() ? "" : "no primary tells how far its WAL is";
}

// For a leader or a store that does not answer. That proves nothing: the leader may serve clients that can reach it.
std::string not_known_from_here(const Facts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (!member.live.runs_as_primary()) continue;
    return fmt::format("not known from here: {} runs as a primary{}", member.name,
                       member.live.commits_wait_for >= 2.0 ? ", and its commits wait for a standby" : "");
  }
  if (const MemberFacts* leader = facts.leader(); leader != nullptr && facts.store_answered())
    return fmt::format("not known from here: {} holds the leader key and does not answer", leader->name);
  if (!facts.life_elsewhere().empty()) return "not known from here: this host does not reach the store";
  const bool has_heard_all = std::ranges::all_of(facts.members, [](const MemberFacts& one) { return one.live.there; });
  if (has_heard_all && facts.members.size() > 1) return "not possible: no member runs as a primary";
  if (const auto silent = voters_to_start(facts); !silent.empty())
    return fmt::format("not possible, unless {} can serve behind a broken network", fmt::join(silent, " or "));
  return "not known from here: the store does not answer";
}

std::string what_clients_meet(const Look& look) {
  const Facts& facts = look.facts;
  const MemberFacts* leader = facts.leader();
  if (leader == nullptr ? !facts.store_answered() : !leader->live.there) return not_known_from_here(facts);
  if (leader != nullptr && leader->live.has_no_free_connection())
    return fmt::format("only for the sessions that {} has", leader->name);
  if (leader != nullptr && leader->live.keeps_agent_out())
    return fmt::format("not known: PostgreSQL runs on {}, but rejects its agent", leader->name);
  if (leader == nullptr || leader->live.state != "running" || (leader->live.has_positions && leader->live.in_recovery))
    return "not possible";
  if (const auto seconds = seconds_commits_wait(facts))
    return fmt::format("commits on {} have waited for {:.0f} s", leader->name, *seconds);
  if (look.dynamic.strict() && !somebody_can_confirm(facts, *leader, {}))
    return fmt::format("commits on {} wait for a standby", leader->name);
  return {};
}

// In strict mode commits wait for a placeholder's name until a standby has caught up.
std::string nobody_is_waited_for(const Look& look) {
  const bool is_strict = look.dynamic.strict();
  return is_strict && look.facts.cluster.sync.voters.empty() ? "the mode is strict, and no standby is synchronous yet"
                                                             : "";
}

// Patroni and 0.4.0 do not tell.
std::string no_commit_is_seen(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  return leader != nullptr && leader->live.inventory.commit_seen == false ? "no commit has been confirmed lately" : "";
}

// ---- failover ------------------------------------------------------------------------------------------------------

std::optional<std::string> has_one_member(const Look& look) {
  if (look.facts.members.size() + look.facts.lost.size() + look.facts.held.size() != 1) return std::nullopt;
  return "";
}

std::string nobody_is_ready(const Look& look) {
  return look.has_candidate() ? "" : "no standby is seen";
}

std::string who_takes_over(const Look& look) {
  std::string ready;
  for (const Candidate& candidate : look.candidates) {
    if (!candidate.eligible()) continue;
    ready += fmt::format("{}{}{}", ready.empty() ? "ready: " : ", then ", candidate.name,
                         candidate.loss_bytes ? fmt::format(" ({} behind)", bytes_text(*candidate.loss_bytes)) : "");
  }
  const std::string when = takeover_time(look.facts, look.dynamic);
  if (when.empty())
    ready += "; after the ttl of " + seconds_text(look.dynamic.timing.ttl);
  else
    ready += (when.starts_with("after") ? "; take-over is on, " : "; ") + when;
  const auto expected = failover_time(look.facts, look.candidates);
  return expected ? ready + "; writes resume in " + to_text(*expected) : ready;
}

std::string why_nobody_takes_over(const Look& look) {
  if (!look.facts.store_answered()) return {};
  if (model::modes_of(look.facts.cluster).paused) return "off: the cluster is paused";
  return look.has_candidate() ? "" : "nobody is ready to take over";
}

// ---- ways in -------------------------------------------------------------------------------------------------------

std::optional<std::string> has_no_way_in(const Look& look) {
  const auto has_one = [](const MemberFacts& member) {
    return !census_of(&member).value_or(model::Census()).ways_in.empty();
  };
  if (std::ranges::any_of(look.facts.members, has_one) || !model::routers_in(look.dynamic.document).empty())
    return std::nullopt;
  if (look.dynamic.standby_cluster || census_of(look.facts.leader())) return "";
  return std::nullopt;
}

std::string ways_in_are_not_seen(const Look& look) {
  if (look.dynamic.standby_cluster) return "a standby cluster does not ask its routers";
  return census_of_primary(look.facts).ways_in.empty() ? "the primary names none" : "";
}

std::string where_ways_in_lead(const Look& look) {
  return fmt::format("to {}: {}", look.facts.leader()->name, fmt::join(census_of_primary(look.facts).ways_in, ", "));
}

// ---- sites ---------------------------------------------------------------------------------------------------------

std::optional<std::string> has_one_site(const Look& look) {
  if (model::other_site_in(look.facts.configuration()).exists()) return std::nullopt;
  return "";
}

std::string sites_are_not_compared(const Look& look) {
  const auto seen = other_site_seen(look.facts);
  if (seen && seen->leads == model::site_leads(look.facts.configuration())) return "the primary moves";
  return seen && !lag_of_site(*seen).empty() ? "" : "a leader has not told its position";
}

std::string which_site_takes_over(const Look& look) {
  const model::OtherSiteSeen seen = other_site_seen(look.facts).value_or(model::OtherSiteSeen());
  if (seen.leads)
    return fmt::format("the primary is {} at the other site. This one is {}, and could take over", seen.leader,
                       lag_of_site(seen));
  return fmt::format("the other site, led by {}, is {}, and could take over", seen.leader, lag_of_site(seen));
}

}  // namespace

Promise sites_promise() {
  return {.name = "sites",
          .label = "sites",
          .title = "The site that follows could take over, and is as far behind as `status` says",
          .asked_by = "A cluster asks for it with `invite --second-site`.",
          .declined = has_one_site,
          .conditions = {{"The other site answers.", {"other_site_silent"}, Whose::kPrimary, true},
                         {"Exactly one site leads.", {"both_sites_lead", "no_site_leads", "site_superseded"}},
                         {"The other has a leader that streams, and is less than 10 s behind.",
                          {"site_cannot_follow", "site_unready"}}},
          .evidence = {{"Both leaders answer.", "their positions in the WAL", sites_are_not_compared}},
          .sentence = which_site_takes_over};
}

Promise writes_promise() {
  return {
      .name = "writes",
      .label = "writes",
      .title = "Writes work",
      .asked_by = "Every cluster asks for it, except a standby cluster.",
      .declined = takes_no_writes,
      .conditions = {{"Exactly one member leads, and runs as a primary.",
                      {"two_primaries", "site_superseded", "no_leader_key", "leader_without_member",
                       "leader_not_running", "leader_in_recovery"},
                      Whose::kPrimary},
                     {"It can use its files, and is not read-only.",
                      {"disk_trouble", "database_closed", "primary_read_only"}},
                     {"It takes new connections.",
                      {"no_connections", "cannot_fork", "connections_used_up", "primary_port_closed"}},
                     {"Commits return.",
                      {"commits_blocked", "commits_wait", "commit_fails", "transaction_ids_used_up"}},
                     {"It answers, and its agent has logged in anew within the last minute.",
                      {"leader_unreachable", "agent_login", "agent_stuck"},
                      Whose::kPrimary,
                      true}},
      .evidence = {{"Its server answers.", "the primary's position in the WAL", primary_is_not_seen},
                   {"In strict mode, a standby is synchronous.", "the store's key `sync`", nobody_is_waited_for},
                   {"A commit has reached the synchronous standbys, since the last change of members or settings and "
                    "within the last hour.",
                    "the applications' commits, or else a probe", no_commit_is_seen}},
      .sentence = where_writes_work,
      .otherwise = what_clients_meet};
}

Promise failover_promise() {
  return {.name = "failover",
          .label = "failover",
          .title = "A lost primary is replaced in the time that `status` names",
          .asked_by = "Every cluster with a second member asks for it.",
          .declined = has_one_member,
          .conditions = {{"The rules would let a standby lead, and the store keeps its majority without the primary.",
                          {"no_candidate", "no_leader_key", "paused"}},
                         {"The primary has the store.", {"failsafe_active"}},
                         {"The store answers here.", {"store_unreachable"}, Whose::kPrimary, true},
                         {"Nothing would hold that standby up.",
                          {"store_takes_no_writes", "agent_stuck", "replay_paused", "standby_behind", "script_missing"},
                          Whose::kSuccessor},
                         {"Detection, replay and promotion fit into `matriarch.failover.target`.", {"failover_slow"}},
                         {"It is fit to serve.", {"standby_unfit"}, Whose::kSuccessor}},
          .evidence = {{"That standby answers.", "each member's API", nobody_is_ready}},
          .sentence = who_takes_over,
          .otherwise = why_nobody_takes_over};
}

Promise ways_in_promise() {
  return {.name = "ways_in",
          .label = "ways in",
          .title = "Each way in works, and lets in only whom `pg_hba` means",
          .asked_by =
              "It covers the routers of `matriarch route`, the poolers in `matriarch.pgbouncer`, and the virtual IP.",
          .declined = has_no_way_in,
          .conditions = {{"Each router says that it leads to the primary, gets through to it, and is not paused.",
                          {"router_astray", "router_paused"}},
                         {"No member trusts the address of a router of `route`, or shuts its own login out.",
                          {"router_trusted", "router_shut_out"},
                          Whose::kAnybody},
                         {"Each keeps out whom `pg_hba` does, and no client's session passes to the next.",
                          {"router_bypasses_hba", "pool_unguarded"},
                          Whose::kAnybody},
                         {"This version has set them up.", {"router_outdated"}, Whose::kAnybody, true},
                         {"Each would follow a change of primary, of the users and of the server's settings.",
                          {"router_not_followed"}},
                         {"The virtual IP is on the primary alone.", {"virtual_ip"}, Whose::kAnybody}},
          .evidence = {{"The primary knows them.", "the primary's configuration", ways_in_are_not_seen}},
          .sentence = where_ways_in_lead};
}

}  // namespace matriarch::checks
