// Is everybody there, and what would the next loss mean?
#include <fmt/format.h>

#include <algorithm>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

const Step kStartLostMember = Step::command("systemctl start {unit}", "or however its service is started").on_member();

std::string after_the_next_loss(const Look& look) {
  const Facts& facts = look.facts;
  if (facts.leader() == nullptr) return "nobody leads";
  if (const auto& store = facts.store_members; store && !store->silent_voters.empty()) {
    const std::size_t living = store->voters - store->silent_voters.size();
    if (living <= store->voters / 2 + 1)
      return "if one more voting member is lost, the store has no majority and nobody can take over";
  }
  const auto ready = std::ranges::count_if(look.candidates, &Candidate::eligible);
  if (ready == 0) return fmt::format("if {} is lost too, nobody takes over", facts.leader()->name);
  if (facts.members.size() > 2) return fmt::format("{} standbys are left", facts.members.size() - 1);
  const bool is_strict = look.dynamic.strict();
  return fmt::format("if one more member is lost, {}", is_strict ? "commits wait" : "the data have a single copy");
}

Steps steps_for_lost_member(const Facts& facts) {
  const bool is_pod = facts.store_kind == "kubernetes";
  Steps steps{is_pod ? Step::command("kubectl describe pod {member}") : kStartLostMember};
  // Without a leader nobody is advised to remove it: its data may be the newest.
  if (facts.cluster.leader)
    steps.push_back(Step::command(
        "{matriarch} member remove {member}",
        "only if it is gone for good, or was scaled down; /usr/share/doc/matriarch/members.md says how to "
        "replace it"));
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
  Finding finding{.member = member.name,
                  .text = fmt::format("{}, {}; {}", runs ? "runs, but is not in touch with this store" : "is lost",
                                      last_seen_text(member), after_the_next_loss(look))};
  if (is_unknown_to_store(look.facts, member.name)) {
    finding.next =
        Steps{Step{"with its service stopped, move embedded.data_dir away; only then start it",
                   "this store does not know it, as after a recovery: started as it is, it may make a second primary"}
                  .on_member(),
              Step::incomplete("{matriarch} store add ADDRESS",
                               "its embedded.advertise, if it does not join by itself: its peers may all be gone"),
              {"if {member} is gone for good instead: {matriarch} invite, and on a new host its line with --replace",
               "once there is a primary; /usr/share/doc/matriarch/members.md"}};
  } else {
    finding.next = runs
                       ? Steps{Step::command("{matriarch} status", "it tells what keeps it from the store").on_member()}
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
  return {{"member_lost",
           Verdict::kWarn,
           "the list of members",
           "A member has gone, and was not removed.",
           {"start it again, or: {matriarch} member remove {member}", "/usr/share/doc/matriarch/members.md"},
           with_store(members_are_lost)}};
}

}  // namespace matriarch::checks
