// why-no-leader: for each candidate the reason why it does not lead.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "checks/reach.hpp"
#include "checks/words.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/status_report.hpp"
#include "model/json_fields.hpp"

namespace matriarch::ctl {
namespace {

// What this node's store and agent know, when the cluster cannot be read.
int without_store(Context& context, const Facts& facts) {
  const bool store_is_there = facts.store_members && facts.store_members->answered;
  const std::string life = facts.life_elsewhere();
  const std::string why = life.empty() ? fmt::format("{} does not respond: {}. Without the store, no member can become the primary", facts.store_kind, facts.store_error)
                                       : fmt::format("This host cannot reach the store, but {}. Run this command on another host", life);
  if (!store_is_there && !facts.somebody_answers()) throw Failure{why, 3};
  fmt::print(context.out(), "{}\n{}", why, client::store_advice(facts.store_members, context.invocation()));
  for (const auto& member : facts.members) {
    const auto& verdict = model::object_at(member.live.own, "verdict");
    if (!member.live.there) fmt::print(context.out(), "{}  does not respond: {}\n", member.name, member.live.error);
    else if (!verdict.empty()) fmt::print(context.out(), "{}  rule {}  {}\n", member.name, cell_at(verdict, "rule"), cell_at(verdict, "says"));
    else fmt::print(context.out(), "{}  {}, role {}\n", member.name, member.live.state, member.live.role);
  }
  return 2;
}

// Whoever holds the key may be gone already.
bool holder_leads(const Facts& facts) {
  const auto* leader = facts.leader();
  return leader && leader->live.there && leader->live.state == "running" && leader->live.in_recovery == model::modes_of(facts.cluster).standby_cluster;
}

std::string who_leads(const Facts& facts) {
  if (!facts.cluster.leader) return fmt::format("{} has no primary.\n", facts.cluster_name);
  const std::string holder = facts.cluster.leader->name.text;
  if (holder_leads(facts)) return fmt::format("{} is the leader of {}.\n", holder, facts.cluster_name);
  const auto* leader = facts.leader();
  const std::string what = !leader || !leader->live.there ? "does not respond" : "is not serving: PostgreSQL is " + leader->live.state + (leader->live.has_positions && leader->live.in_recovery ? ", in recovery" : "");
  if (facts.cluster.sync.fenced.contains(facts.cluster.leader->name)) return fmt::format("{} holds the leader lock of {}, but {}. A fast failover has begun.\n", holder, facts.cluster_name, what);
  return fmt::format("{} holds the leader lock of {}, but {}. No other member can be promoted until the lock expires, one ttl after its last renewal.\n", holder, facts.cluster_name, what);
}

std::string loss_text(const Facts& facts, const Candidate& candidate) {
  if (!candidate.loss_bytes) return "   (possible data loss is unknown)";
  const std::string known = checks::bytes_text(*candidate.loss_bytes);
  if (holder_leads(facts)) return fmt::format("   (may lose up to {})", known);
  return fmt::format("   (may lose {} or more: anything that only unreachable members have, including acknowledged commits)", known);
}

}  // namespace

int run_why_no_leader(Context& context, Words words) {
  Words names;
  Arguments arguments(context, "[CLUSTER_NAME]", "Explain why each candidate has not been promoted, and how to promote it");
  arguments.rest(names).parse(std::move(words));
  const auto cluster_name = context.cluster_in(names);
  const auto facts = client::gather(context, cluster_name, kProbe);
  const auto judgement = judge(facts, context.program_in_advice());
  if (context.answers_in_json()) {
    context.print_json(status_json(facts, judgement));
    return exit_code(judgement.verdict);
  }
  if (!facts.store_answered()) return without_store(context, facts);
  fmt::print(context.out(), "{}", who_leads(facts));
  const std::string rival = facts.cluster.leader ? "" : checks::sign_of_another_primary(facts, {});
  if (!rival.empty()) fmt::print(context.out(), "Do not fail over: {}.\n", rival);
  if (const std::string caution = checks::caution_before_failover(facts); !caution.empty()) fmt::print(context.out(), "Before any failover: {}.\n", caution);
  for (const auto& candidate : judgement.candidates) {
    fmt::print(context.out(), "{}  {}\n", candidate.name, candidate.eligible() ? "could be promoted" : "cannot be promoted");
    for (const auto& gate : candidate.gates) fmt::print(context.out(), "  {}  {:<11} {}\n", gate.ok ? "ok" : "no", gate.name, gate.says);
    const auto* member = facts.find(candidate.name);
    const auto& verdict = model::object_at(member ? &member->live.own : nullptr, "verdict");
    if (!verdict.empty()) fmt::print(context.out(), "  rule {:<11} {}\n", cell_at(verdict, "rule"), cell_at(verdict, "says"));
    if (member && member->live.state != "running" && !complaint_in(member->live).empty()) {
      fmt::print(context.out(), "  fix this first: {}\n", complaint_in(member->live));
      continue;
    }
    if (!rival.empty() || !member || !member->live.there) continue;
    fmt::print(context.out(), "  to promote it: {} failover {} --candidate {}{}\n", context.invocation(), cluster_name, candidate.name,
               loss_text(facts, candidate));
  }
  return holder_leads(facts) ? 0 : 2;
}

}  // namespace matriarch::ctl
