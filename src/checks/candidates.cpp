#include "checks/candidates.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "checks/outlook.hpp"
#include "checks/words.hpp"

namespace matriarch::checks {
namespace {

bool leaves_it_to_a_better_one(const Expectation& expected) {
  return expected.rule == "peer-ahead" || expected.rule == "peer-preferred" || expected.rule == "peer-has-slots";
}

Gate gate_of_fitness(const model::Troubles& handicaps) {
  if (troubles_of(handicaps, model::Topic::kDisks) == handicaps)
    return {"disk", false, "disk fault: " + to_text(handicaps)};
  return {"fitness", false, to_text(handicaps)};
}

// Explains why the rules would not promote this member. `expected` already holds their decision.
Gate closed_gate(const Facts& facts, const model::DynamicSettings& dynamic, const MemberFacts& member,
                 const Expectation& expected) {
  const std::string& rule = expected.rule;
  if (rule == "not-allowed-to-promote" && dynamic.read_only.contains(member.stored.name))
    return {"nofailover", false, fmt::format("read-only member (`read-only {} off` changes that)", member.name)};
  if (rule == "not-allowed-to-promote") return {"nofailover", false, "tagged nofailover"};
  if (rule == "outside-sync") return {"sync", false, "not a synchronous standby, so it may lack acknowledged commits"};
  if (rule == "votes-missing")
    return {"sync", false, "too few synchronous standbys could prove that it has every acknowledged commit"};
  if (rule == "watchdog-unusable") return {"watchdog", false, "its watchdog is required but unusable"};
  if (rule == "disk-in-trouble") return gate_of_fitness(handicaps_of(member.live.troubles));
  if (rule == "data-went-back") {
    return {"data", false,
            "has less WAL than before, so it may lack acknowledged commits: it was restored from an older copy, or is "
            "still replaying WAL"};
  }
  if (rule == "data-has-diverged") return {"data", false, "its timeline has diverged, and it lacks all later commits"};
  if (rule == "tablespace-missing") return gate_of_fitness(handicaps_of(member.live.troubles));
  if (expected.awaits_absent && !facts.cluster.leader)
    return {"complete", false,
            "recently restarted: it waits up to 15 s for absent members, and is then promoted automatically"};
  if (expected.awaits_absent) {
    return {"complete", false,
            "would first wait up to 15 s for the other members: a synchronous standby has not caught up since it "
            "started, or cannot get the WAL position from the primary's REST API"};
  }
  if (rule == "lagging") {
    const auto limit = static_cast<std::uint64_t>(std::max<std::int64_t>(dynamic.maximum_lag_on_failover, 0));
    return {"lag", false,
            fmt::format("{} behind the primary's last known position (maximum_lag_on_failover is {})",
                        bytes_text(facts.bytes_behind(member)), bytes_text(limit))};
  }
  return {"rules", false, fmt::format("{} [{}]", expected.why, rule)};
}

// What a member needs before its rules are consulted: it is reachable, runs PostgreSQL, and could write to the store.
std::vector<Gate> first_gates(const Facts& facts, const MemberFacts& member, const std::set<std::string>& down) {
  const Answered& live = member.live;
  if (!live.there) return {{"reachable", false, "unreachable: " + live.error}};
  std::vector<Gate> gates{
      {"reachable", true, "reachable"},
      {"running", live.has_positions, live.has_positions ? "PostgreSQL is running" : state_of(member)}};
  if (!live.write_refusal.empty())
    gates.push_back({"store", false, "could not write the leader key: " + live.write_refusal});
  else if (!live.reaches_store)
    gates.push_back({"store", false, "cannot reach the store"});
  else if (!store_keeps_majority(facts, down))
    gates.push_back({"store", false, fmt::format("the store would lose its quorum without {}", fmt::join(down, ", "))});
  return gates;
}

}  // namespace

bool Candidate::eligible() const {
  return std::ranges::all_of(gates, &Gate::ok);
}

std::vector<Candidate> candidates_of(const Facts& as_they_are) {
  const Facts facts = as_if_resumed(as_they_are);
  const model::DynamicSettings dynamic = dynamic_of(facts);
  std::set<std::string> down;
  if (facts.cluster.leader) down.insert(facts.cluster.leader->name.text);

  std::vector<Candidate> candidates;
  std::map<std::string, Expectation> expected;
  for (const MemberFacts& member : facts.members) {
    if (facts.leads(member)) continue;
    Candidate& candidate =
        candidates.emplace_back(Candidate{.name = member.name, .gates = first_gates(facts, member, down)});
    if (member.live.has_positions && !member.live.has_strayed) candidate.loss_bytes = facts.bytes_behind(member);
    if (!candidate.eligible()) continue;
    const Expectation& its = expected[member.name] = expect(facts, member, down, dynamic);
    candidate.goes_first = its.leads && !its.awaits_absent;
    candidate.leads_after_wait = its.leads && its.awaits_absent;
  }
  const bool somebody_leads = std::ranges::any_of(candidates, &Candidate::goes_first);
  for (Candidate& candidate : candidates) {
    if (!candidate.eligible()) continue;
    const Expectation& its = expected[candidate.name];
    const bool may_lead = candidate.goes_first || (somebody_leads && leaves_it_to_a_better_one(its));
    candidate.gates.push_back(may_lead ? Gate{"rules", true, "the failover rules allow its promotion"}
                                       : closed_gate(facts, dynamic, *facts.find(candidate.name), its));
  }
  std::ranges::stable_sort(candidates, {}, [](const Candidate& one) {
    return std::tuple(!one.eligible(), !one.goes_first, !one.leads_after_wait, one.loss_bytes.value_or(UINT64_MAX));
  });
  return candidates;
}

}  // namespace matriarch::checks
