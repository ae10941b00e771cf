// The guarantees about reaching a primary.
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
  return "not possible: this is a standby cluster";
}

std::string where_writes_work(const Look& look) {
  const MemberFacts& leader = *look.facts.leader();
  const auto margin = leader.live.lease_margin;
  return fmt::format("possible on {}{}", leader.name,
                     margin ? fmt::format(" (lease valid for another {:.1f} s)", *margin) : "");
}

std::string primary_is_not_seen(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  return leader != nullptr && leader->live.runs_as_primary() ? "" : "no primary has reported its WAL position";
}

// For a leader or a store that is unreachable. That proves nothing: the leader may serve clients that can reach it.
std::string not_known_from_here(const Facts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (!member.live.runs_as_primary()) continue;
    return fmt::format("unknown from this host: {} is running as a primary{}", member.name,
                       member.live.commits_wait_for >= 2.0 ? ", and its commits are waiting for a standby" : "");
  }
  if (const MemberFacts* leader = facts.leader(); leader != nullptr && facts.store_answered())
    return fmt::format("unknown from this host: {} holds the leader key but is unreachable", leader->name);
  if (!facts.life_elsewhere().empty()) return "unknown from this host, which cannot reach the store";
  const bool has_heard_all = std::ranges::all_of(facts.members, [](const MemberFacts& one) { return one.live.there; });
  if (has_heard_all && facts.members.size() > 1) return "not possible: no member is running as a primary";
  if (const auto silent = voters_to_start(facts); !silent.empty())
    return fmt::format("not possible, unless {} is serving behind a network partition", fmt::join(silent, " or "));
  return "unknown from this host: the store is unreachable";
}

std::string what_clients_meet(const Look& look) {
  const Facts& facts = look.facts;
  const MemberFacts* leader = facts.leader();
  if (leader == nullptr ? !facts.store_answered() : !leader->live.there) return not_known_from_here(facts);
  if (leader != nullptr && leader->live.has_no_free_connection())
    return fmt::format("possible only in existing sessions: {} has no free connection slots", leader->name);
  if (leader != nullptr && leader->live.keeps_agent_out())
    return fmt::format("unknown: PostgreSQL is running on {}, but rejects the agent's connection", leader->name);
  if (leader == nullptr || leader->live.state != "running" || (leader->live.has_positions && leader->live.in_recovery))
    return "not possible";
  if (const auto seconds = seconds_commits_wait(facts))
    return fmt::format("blocked: commits on {} have been waiting for {:.0f} s", leader->name, *seconds);
  if (look.dynamic.strict() && !somebody_can_confirm(facts, *leader, {}))
    return fmt::format("blocked: commits on {} are waiting for a standby", leader->name);
  return {};
}

// In strict mode commits wait for a placeholder's name until a standby has caught up.
std::string nobody_is_waited_for(const Look& look) {
  const bool is_strict = look.dynamic.strict();
  return is_strict && look.facts.cluster.sync.voters.empty() ? "strict mode is on, and no standby is synchronous yet"
                                                             : "";
}

// Patroni and release 0.4.0 do not report this.
std::string no_commit_is_seen(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  return leader != nullptr && leader->live.inventory.commit_seen == false ? "no commit has been acknowledged recently"
                                                                          : "";
}

// ---- failover ------------------------------------------------------------------------------------------------------

std::optional<std::string> has_one_member(const Look& look) {
  if (look.facts.members.size() + look.facts.lost.size() + look.facts.held.size() != 1) return std::nullopt;
  return "";
}

std::string nobody_is_ready(const Look& look) {
  return look.has_candidate() ? "" : "no standby was found";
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
    ready += "; waits for the lease to expire, ttl " + seconds_text(look.dynamic.timing.ttl);
  else
    ready += (when.starts_with("after") ? "; fast failover " : "; ") + when;
  const auto expected = failover_time(look.facts, look.candidates);
  return expected ? ready + "; writes would resume in " + to_text(*expected) : ready;
}

std::string why_nobody_takes_over(const Look& look) {
  if (!look.facts.store_answered()) return {};
  if (model::modes_of(look.facts.cluster).paused) return "off: the cluster is paused";
  return look.has_candidate() ? "" : "not possible: no standby can be promoted";
}

// ---- connection methods --------------------------------------------------------------------------------------------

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
  if (look.dynamic.standby_cluster) return "a standby cluster does not check its routers";
  return census_of_primary(look.facts).ways_in.empty() ? "the primary reports no router or virtual IP" : "";
}

std::string where_ways_in_lead(const Look& look) {
  return fmt::format("clients reach {} through: {}", look.facts.leader()->name,
                     fmt::join(census_of_primary(look.facts).ways_in, ", "));
}

// ---- sites ---------------------------------------------------------------------------------------------------------

std::optional<std::string> has_one_site(const Look& look) {
  if (model::other_site_in(look.facts.configuration()).exists()) return std::nullopt;
  return "";
}

std::string sites_are_not_compared(const Look& look) {
  const auto seen = other_site_seen(look.facts);
  if (seen && seen->leads == model::site_leads(look.facts.configuration()))
    return "the primary is moving between the sites";
  return seen && !lag_of_site(*seen).empty() ? "" : "a site's leader has not reported its WAL position";
}

std::string which_site_takes_over(const Look& look) {
  const model::OtherSiteSeen seen = other_site_seen(look.facts).value_or(model::OtherSiteSeen());
  if (seen.leads)
    return fmt::format("the primary is {} at the other site. This site is {}, and can be promoted", seen.leader,
                       lag_of_site(seen));
  return fmt::format("the other site (standby leader {}) is {}, and can be promoted", seen.leader, lag_of_site(seen));
}

}  // namespace

Promise sites_promise() {
  return {.name = "sites",
          .label = "DR site",
          .subject = "DR site",
          .title = "The DR site can be promoted, with the lag that `status` shows",
          .asked_by = "This guarantee applies once a DR site has been added with `invite --second-site`.",
          .declined = has_one_site,
          .conditions = {{"The other site is reachable.", {"other_site_silent"}, Whose::kPrimary, true},
                         {"Exactly one site has a primary.", {"both_sites_lead", "no_site_leads", "site_superseded"}},
                         {"The DR site has a standby leader that is streaming, and is less than 10 s behind.",
                          {"site_cannot_follow", "site_unready"}}},
          .evidence = {{"The leaders of both sites are reachable.", "their WAL positions", sites_are_not_compared}},
          .sentence = which_site_takes_over};
}

Promise writes_promise() {
  return {
      .name = "writes",
      .label = "writes",
      .subject = "writes",
      .title = "Applications can write",
      .asked_by = "This guarantee applies to every cluster except a standby cluster.",
      .declined = takes_no_writes,
      .conditions = {{"Exactly one member holds the leader key and runs as a primary.",
                      {"two_primaries", "site_superseded", "no_leader_key", "leader_without_member",
                       "leader_not_running", "leader_in_recovery"},
                      Whose::kPrimary},
                     {"The primary can use its files, and is not read-only.",
                      {"disk_trouble", "database_closed", "primary_read_only"}},
                     {"The primary accepts new connections.",
                      {"no_connections", "cannot_fork", "connections_used_up", "primary_port_closed"}},
                     {"Commits complete.",
                      {"commits_blocked", "commits_wait", "commit_fails", "transaction_ids_used_up"}},
                     {"The primary is reachable, and its agent has opened a new connection within the last minute.",
                      {"leader_unreachable", "agent_login", "agent_stuck"},
                      Whose::kPrimary,
                      true}},
      .evidence = {{"The primary's PostgreSQL responds.", "the primary's WAL position", primary_is_not_seen},
                   {"In strict mode, a standby is synchronous.", "the `sync` key in the store", nobody_is_waited_for},
                   {"A commit has reached the synchronous standbys within the last hour, and since the last change of "
                    "members or settings.",
                    "the applications' commits, or else a probe transaction", no_commit_is_seen}},
      .sentence = where_writes_work,
      .otherwise = what_clients_meet};
}

Promise failover_promise() {
  return {
      .name = "failover",
      .label = "failover",
      .subject = "failover",
      .title = "A failed primary is replaced within the time that `status` shows",
      .asked_by = "This guarantee applies to every cluster with more than one member.",
      .declined = has_one_member,
      .conditions = {{"The failover rules would promote a standby, and the store keeps its quorum without the primary.",
                      {"no_candidate", "no_leader_key", "paused"}},
                     {"The primary can reach the store.", {"failsafe_active"}},
                     {"The store is reachable from this host.", {"store_unreachable"}, Whose::kPrimary, true},
                     {"Nothing would delay the promotion of that standby.",
                      {"store_takes_no_writes", "agent_stuck", "replay_paused", "standby_behind", "script_missing"},
                      Whose::kSuccessor},
                     {"Detection, replay and promotion together take no longer than `matriarch.failover.target`.",
                      {"failover_slow"}},
                     {"That standby is fit to serve.", {"standby_unfit"}, Whose::kSuccessor}},
      .evidence = {{"That standby is reachable.", "each member's REST API", nobody_is_ready}},
      .sentence = who_takes_over,
      .otherwise = why_nobody_takes_over};
}

Promise ways_in_promise() {
  return {
      .name = "ways_in",
      .label = "routing",
      .subject = "routers",
      .title = "Every router reaches the primary and enforces `pg_hba`",
      .asked_by =
          "This guarantee covers the routers set up by `matriarch route`, the poolers in `matriarch.pgbouncer`, and "
          "the virtual IP.",
      .declined = has_no_way_in,
      .conditions =
          {{"Each router points to the primary, can connect to it, and is not paused.",
            {"router_astray", "router_paused"}},
           {"No member's `pg_hba` trusts the address of a router set up by `route`, or rejects that router's own role.",
            {"router_trusted", "router_shut_out"},
            Whose::kAnybody},
           {"Each router rejects the clients that `pg_hba` rejects, and no session state leaks between clients.",
            {"router_bypasses_hba", "pool_unguarded"},
            Whose::kAnybody},
           {"The routers were set up by this version of Matriarch.", {"router_outdated"}, Whose::kAnybody, true},
           {"Each router would pick up a change of primary, of the users and of the server's settings.",
            {"router_not_followed"}},
           {"Only the primary has the virtual IP.", {"virtual_ip"}, Whose::kAnybody}},
      .evidence = {{"The primary reports at least one router or a virtual IP.", "the primary's configuration",
                    ways_in_are_not_seen}},
      .sentence = where_ways_in_lead};
}

}  // namespace matriarch::checks
