// Checks that no member is lost, and says what the next failure would mean.
#include <fmt/format.h>

#include <algorithm>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

const Step kStartLostMember =
    Step::command("systemctl start {unit}", "or start its service in your usual way").on_member();

std::string after_the_next_loss(const Look& look) {
  const Facts& facts = look.facts;
  if (facts.leader() == nullptr) return "there is no primary";
  if (const auto& store = facts.store_members; store && !store->silent_voters.empty()) {
    const std::size_t living = store->voters - store->silent_voters.size();
    if (living <= store->voters / 2) return "the store has no quorum, so no failover is possible";
    if (living == store->voters / 2 + 1)
      return "if one more voting member fails, the store loses its quorum and no failover is possible";
  }
  const auto ready = std::ranges::count_if(look.candidates, &Candidate::eligible);
  if (ready == 0) return fmt::format("if {} fails too, no standby can replace it", facts.leader()->name);
  if (facts.members.size() > 2) return fmt::format("{} standbys remain", facts.members.size() - 1);
  const bool is_strict = look.dynamic.strict();
  return fmt::format("if one more member fails, {}",
                     is_strict ? "commits will block" : "only one copy of the data remains");
}

Steps steps_for_lost_member(const Facts& facts) {
  const bool is_pod = facts.store_kind == "kubernetes";
  Steps steps{is_pod ? Step::command("kubectl describe pod {member}") : kStartLostMember};
  // Without a leader, removing the member is not advised: its data may be the newest.
  if (facts.cluster.leader)
    steps.push_back(Step::command(
        "{matriarch} member remove {member}",
        "only if it is permanently gone, or was scaled down; to replace it, see /usr/share/doc/matriarch/members.md"));
  return steps;
}

// The embedded store does not list this member, as after `store recover`. If it were started with its old consensus
// directory, it might form a cluster of its own.
bool is_unknown_to_store(const Facts& facts, const std::string& name) {
  return facts.store_members && !facts.store_members->all.empty() && facts.store_members->find(name) == nullptr &&
         std::ranges::none_of(facts.store_members->all, [](const StoreMember& one) { return one.name.empty(); });
}

Finding member_is_lost(const Look& look, const LostMember& member) {
  const bool runs = std::ranges::count(look.facts.strays, member.name, &MemberFacts::name) > 0;
  Finding finding{
      .member = member.name,
      .text = fmt::format("{}, {}; {}", runs ? "is running but not connected to this store" : "is down or unreachable",
                          last_seen_text(member), after_the_next_loss(look))};
  if (is_unknown_to_store(look.facts, member.name)) {
    finding.next = Steps{
        Step{"with its service stopped, move embedded.data_dir aside, and only then start the service",
             "this store does not list the member, as after `store recover`: with its old directory it may become a "
             "second primary"}
            .on_member(),
        Step::incomplete(
            "{matriarch} store add ADDRESS",
            "use its embedded.advertise; needed if it does not join automatically, because its peers may all be gone"),
        {"if {member} is permanently gone instead: run {matriarch} invite, then run the printed command with --replace "
         "on a new host",
         "once there is a primary; see /usr/share/doc/matriarch/members.md"}};
  } else {
    finding.next =
        runs ? Steps{Step::command("{matriarch} status", "shows why it cannot connect to the store").on_member()}
             : steps_for_lost_member(look.facts);
  }
  return finding;
}

Findings members_are_lost(const Look& look) {
  Findings findings;
  for (const LostMember& member : look.facts.lost) findings.push_back(member_is_lost(look, member));
  return findings;
}

}  // namespace

std::vector<Check> member_rows() {
  return {
      {"member_lost",
       Verdict::kWarn,
       "the list of members",
       "A member has disappeared from the store without being removed.",
       {"start the member again, or run: {matriarch} member remove {member}", "/usr/share/doc/matriarch/members.md"},
       with_store(members_are_lost)}};
}

}  // namespace matriarch::checks
