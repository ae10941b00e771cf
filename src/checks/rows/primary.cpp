// Checks that exactly one member accepts writes.
#include <fmt/format.h>

#include <algorithm>

#include "checks/failover_time.hpp"
#include "checks/reach.hpp"
#include "checks/rows/rows.hpp"
#include "checks/words.hpp"
#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

Findings two_primaries(const Look& look) {
  std::map<std::string, std::vector<std::string>> by_system;
  for (const MemberFacts* member : look.facts.members_and_strays()) {
    if (member->live.runs_as_primary()) by_system[member->live.system_id].push_back(member->name);
  }
  Findings findings;
  for (const auto& [system, names] : by_system) {
    if (names.size() < 2) continue;
    findings.push_back({names.back(), fmt::format("is running as a primary at the same time as {}",
                                                  fmt::join(names.begin(), names.end() - 1, " and "))});
    // A lost member that holds a lease has a store of its own, so each primary holds a leader key.
    const auto leads_elsewhere = [](const MemberFacts& stray) { return stray.live.holds_lease; };
    if (std::ranges::any_of(look.facts.strays, leads_elsewhere)) findings.back().next = Steps{choose_one_half()};
  }
  for (const std::string& name : look.facts.held_primaries) {
    findings.push_back(
        {.text =
             name + " is held by an operation but is running as a primary: its commits will not be part of the cluster",
         .next = Steps{Step{"stop that server with pg_ctl", "the operation sets its data aside"}.on(name)}});
  }
  return findings;
}

const Step kWhyNoLeader = Step::command("{matriarch} why-no-leader {cluster}");

Steps steps_without_primary(const Look& look) {
  const Facts& facts = look.facts;
  if (const std::string promoted = primary_without_key(facts);
      !facts.cluster.leader && !promoted.empty() && sign_of_another_primary(facts, promoted).empty()) {
    return {Step::command("{matriarch} failover {cluster} --candidate " + model::shell_word(promoted),
                          "if it was promoted on purpose: this keeps its writes, but may lose acknowledged commits "
                          "that only other members have"),
            Step{"stop PostgreSQL with pg_ctl, then resume the cluster",
                 "if the promotion was a mistake: first copy out what was written there, because it may be deleted"}
                .on(promoted)};
  }
  if (const std::string rival = sign_of_another_primary(facts, {}); !facts.cluster.leader && !rival.empty()) {
    return {{"do not fail over: " + rival, "start or reconnect that member's agent, or else stop its PostgreSQL"},
            kWhyNoLeader};
  }
  // In a paused cluster nothing stops the server of a node whose agent is gone, so a failover would create two
  // primaries.
  if (look.dynamic.pause) {
    const auto has_no_primary = [](const MemberFacts& one) {
      return one.live.there && (one.live.state == "stopped" || (one.live.has_positions && one.live.in_recovery));
    };
    const auto is_seen = [&](const auto& entry) { return entry.second.is_removed() || facts.find(entry.first.text); };
    if (std::ranges::all_of(facts.members, has_no_primary) &&
        std::ranges::all_of(facts.cluster.roster.entries, is_seen))
      return {Step::command("{matriarch} resume {cluster}", "no server is started while the cluster is paused"),
              kWhyNoLeader};
    const std::string who = facts.cluster.leader ? facts.cluster.leader->name.text : "the old primary";
    Steps steps{kWhyNoLeader,
                {fmt::format("start the agent on {} again: the cluster is paused, so that PostgreSQL may still be "
                             "running and accepting writes",
                             who)}};
    if (look.dynamic.takeover && facts.cluster.sync.offer != 0)
      steps.insert(steps.begin(), Step::command("{matriarch} resume {cluster}",
                                                "the standbys then fence and replace an unreachable primary"));
    return steps;
  }
  if (auto steps = steps_if_all_data_is_lost(look)) return std::move(*steps);
  const auto best =
      std::ranges::find_if(look.candidates, [](const Candidate& one) { return one.loss_bytes.has_value(); });
  if (best == look.candidates.end()) return {kWhyNoLeader};
  if (best->leads_after_wait)
    return {{fmt::format("wait: {} is promoted automatically 15 s after the lease expired or its own server started",
                         best->name)},
            kWhyNoLeader};
  const bool is_all_known = facts.leader() != nullptr && facts.leader()->live.has_positions;
  // A leader that still renews its lease is alive, and no other member may be promoted before that lease expires.
  if (facts.leader() != nullptr && !facts.leader()->live.there)
    return {{"wait for the lease (ttl) to expire, then check again",
             "if {member} is down, its leader key expires; if it keeps the key, it is running, and you need to fix the "
             "connection to its REST API"},
            kWhyNoLeader};
  const std::string known_loss = "may lose " + bytes_text(best->loss_bytes.value_or(0));
  const std::string loss =
      best->eligible() ? fmt::format("if no standby is promoted automatically within ttl; {}{}", known_loss,
                                     is_all_known ? "" : ", plus what the primary wrote after its last report")
      : is_all_known   ? known_loss
                       : "may lose an unknown number of acknowledged commits that only other members have";
  Steps steps{kWhyNoLeader};
  if (std::string caution = caution_before_failover(facts); !caution.empty()) steps.push_back({std::move(caution)});
  steps.push_back(Step::command("{matriarch} failover {cluster} --candidate " + model::shell_word(best->name), loss));
  return steps;
}
Findings outage(const Look& look, std::string text) {
  const auto& leader = look.facts.cluster.leader;
  return {{leader ? leader->name.text : "", std::move(text), steps_without_primary(look)}};
}

Findings no_leader_key(const Look& look) {
  const model::Cluster& cluster = look.facts.cluster;
  if (cluster.leader) return {};
  Findings findings = outage(look, "no member holds the leader key");
  findings.front().about = {cluster.sync.leader.text};
  if (cluster.history && !cluster.history->lines.empty())
    findings.front().about.push_back(cluster.history->lines.back().new_leader);
  return findings;
}

Findings leader_without_member(const Look& look) {
  if (!look.facts.cluster.leader || look.facts.leader() != nullptr) return {};
  return outage(look, "holds the leader key but is not registered as a member");
}

// For an unreachable store, whose own check has the next step. An outage is reported only if several members are known,
// and none of the reachable ones could be the primary.
Findings no_primary_answers(const Facts& facts) {
  const auto may_lead = [](const MemberFacts& member) {
    return member.live.runs_as_primary() || member.live.role == "standby_leader" ||
           member.live.has_no_free_connection();
  };
  if (facts.members.size() < 2 || !facts.somebody_answers() || !facts.life_elsewhere().empty() ||
      std::ranges::any_of(facts.members, may_lead))
    return {excused("", "the store is unreachable")};
  return {{.text = "no reachable member is a primary", .next = Steps{}}};
}

Findings leader_unreachable(const Look& look) {
  if (!look.facts.store_answered()) return no_primary_answers(look.facts);
  const MemberFacts* leader = look.facts.leader();
  if (leader == nullptr || leader->live.there) return {};
  return outage(look, "holds the leader key but is unreachable: " + leader->live.error);
}

// A leader without a free connection is not down: it rejects its agent, but serves its existing sessions.
Findings leader_not_running(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  if (leader == nullptr || !leader->live.there || leader->live.state == "running" ||
      leader->live.has_no_free_connection())
    return {};
  Findings findings = outage(look, "holds the leader key, but " + state_of(*leader) + complaint_of(*leader));
  // Members share their settings: a failover would not help.
  if (leader->live.keeps_agent_out()) findings.front().next = Steps{step_to_admit_agent(look, *leader)};
  return findings;
}

Findings leader_in_recovery(const Look& look) {
  const MemberFacts* leader = look.facts.leader();
  const bool is_standby_cluster = model::modes_of(look.facts.cluster).standby_cluster;
  if (leader == nullptr || leader->live.state != "running" || !leader->live.has_positions ||
      leader->live.in_recovery == is_standby_cluster ||
      (!is_standby_cluster && !model::site_leads(look.facts.configuration())))
    return {};
  Findings findings = outage(look, is_standby_cluster ? "is the standby leader but is not in recovery"
                                                      : "holds the leader key but is still in recovery");
  if (const auto left = replay_time_of(leader->live); !is_standby_cluster && left >= std::chrono::seconds(1))
    findings.front().text += fmt::format(": it needs about {} more to replay its WAL", rough_time_text(left));
  // A failover now would only interrupt the leader's promotion.
  if (!look.dynamic.pause && !is_standby_cluster) findings.front().next.reset();
  return findings;
}

// Several standbys must be affected: a single one that cannot connect may be at fault itself.
Findings primary_port_closed(const Look& look) {
  const auto names = standbys_shut_out(look.facts);
  if (names.empty()) return {};
  return {
      {look.facts.leader()->name,
       fmt::format("is running, but no standby ({}) can connect to its PostgreSQL, so clients may be unable to as well",
                   fmt::join(names, ", "))}};
}

}  // namespace

std::vector<Check> primary_rows() {
  return {
      {"two_primaries",
       Verdict::kSplit,
       "each server's role",
       "Two members are running as primaries (split brain).",
       {"keep clients away from every primary that does not hold the leader key, then stop those servers"},
       among_members(two_primaries)},
      {"no_leader_key", Verdict::kDown, "the leader key", "There is no primary: no member holds the leader key.",
       kWhyNoLeader, with_store(no_leader_key)},
      {"leader_without_member", Verdict::kDown, "the leader key",
       "The holder of the leader key is not registered as a member.", kWhyNoLeader, with_store(leader_without_member)},
      {"leader_unreachable", Verdict::kDown, "the leader's REST API", "The leader is unreachable.", kWhyNoLeader,
       leader_unreachable},
      {"leader_not_running", Verdict::kDown, "the leader's server",
       "The leader's PostgreSQL is not running, or rejects its agent.", kWhyNoLeader, with_store(leader_not_running)},
      {"leader_in_recovery", Verdict::kDown, "the leader's server", "The leader has not been promoted yet.",
       Step::command("{matriarch} why {member}", "shows what the promotion is waiting for"),
       with_store(leader_in_recovery)},
      {"primary_port_closed", Verdict::kRisk, "the standbys' connections to the primary",
       "No standby can connect to the primary's PostgreSQL port.",
       Step{"open PostgreSQL's port in the firewall, and check postgresql.listen and connect_address"}.on_member(),
       with_store(primary_port_closed)},
  };
}

}  // namespace matriarch::checks
