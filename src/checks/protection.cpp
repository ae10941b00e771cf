#include "checks/protection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "checks/operation.hpp"
#include "model/fitness.hpp"

namespace matriarch::checks {
namespace {

constexpr std::array<std::string_view, 18> kAgainstWholeness{
    "store_unreachable",  "store_ended",          "store_takes_no_writes",
    "store_voter_silent", "store_member_silent",  "member_without_store",
    "failsafe_active",    "agent_stuck",          "diverged",
    "timeline_differs",   "replay_paused",        "standby_behind",
    "commits_blocked",    "commits_wait",         "paused",
    "maintenance",        "operation_unfinished", "member_held"};
constexpr std::array<std::string_view, 5> kAgainstFailover{"no_candidate", "no_sync_standby", "sync_overridden",
                                                           "no_takeover", "replication_login"};

std::string first_cause(const Judgement& judgement, std::span<const std::string_view> checks,
                        const std::string& apart_from) {
  for (const Cause& cause : judgement.causes) {
    const bool is_excused = !cause.member.empty() && cause.member == apart_from;
    if (cause.weight <= Verdict::kDown || (std::ranges::contains(checks, cause.code) && !is_excused))
      return cause.member.empty() ? cause.text : fmt::format("{}: {}", cause.member, cause.text);
  }
  return {};
}

}  // namespace

// The checks tolerate a member's fault for a while before they fail, so the facts are examined too.
std::string why_not_whole(const Facts& facts, const Judgement& judgement, const std::string& apart_from) {
  std::vector<std::string_view> checks(kAgainstWholeness.begin(), kAgainstWholeness.end());
  // An import may wait for weeks, and stops no member meanwhile.
  if (!read_operation(facts.cluster.operation.document).offers.empty()) std::erase(checks, "operation_unfinished");
  if (std::string why = first_cause(judgement, checks, apart_from); !why.empty()) return why;
  if (facts.leader() == nullptr) return "there is no primary";
  for (const LostMember& member : facts.lost) {
    if (member.name != apart_from) return member.name + " is down";
  }
  for (const MemberFacts& member : facts.members) {
    if (member.name == apart_from) continue;
    if (!member.live.there) return member.name + " is unreachable";
    if (&member != facts.leader() && !member.follows_as_meant()) return member.name + " is not streaming";
  }
  return {};
}

std::string why_unprotected(const Facts& facts, const Judgement& judgement) {
  std::string why = why_not_whole(facts, judgement);
  if (why.empty()) why = first_cause(judgement, kAgainstFailover, {});
  return why.empty() && !judgement.failover_is_ready ? "no standby can be promoted" : why;
}

std::string why_primary_must_stay(const Judgement& judgement) {
  constexpr std::array<std::string_view, 2> kAgainstConsumers{"slot_not_kept", "lacks_slots"};
  return judgement.failover_is_ready ? first_cause(judgement, kAgainstConsumers, {}) : "no standby can be promoted";
}

std::string why_indispensable(const Facts& facts, const std::string& name) {
  const auto others = std::ssize(facts.members) + std::ssize(facts.lost) + std::ssize(facts.held) -
                      std::ranges::count(facts.held, name) -
                      std::ranges::count(facts.members, name, &MemberFacts::name) -
                      std::ranges::count(facts.lost, name, &LostMember::name);
  if (others == 0) return "it is the only member";
  const StoreMember* in_store = facts.store_members ? facts.store_members->find(name) : nullptr;
  if (in_store != nullptr && in_store->votes && facts.store_members->voters < 3)
    return "the embedded store has no quorum without it; add a third member or a witness";
  if (const auto dynamic = dynamic_of(facts); dynamic.strict() && others == 1)
    return "synchronous_mode_strict requires a standby, and none would be left";
  return {};
}

std::string why_would_not_start(const std::string& name, const Answered& live) {
  const auto sentence = [&](const std::string& says) {
    return fmt::format("{} might not start again: {}", name, says);
  };
  for (const char* probe : {"library_missing", "tls_file_unusable", "file_refused"}) {
    for (const model::ProbeResult& found : live.found_by(probe)) {
      if (!found.unknown) return sentence(found.says);
    }
  }
  for (const model::Trouble& trouble : live.troubles) {
    const model::Topic topic = topic_of(trouble.kind);
    if (trouble.kind == model::TroubleKind::kSharedMemoryLost) continue;  // a restart fixes this
    if (topic == model::Topic::kNextStart || topic == model::Topic::kDisks) return sentence(trouble.says);
  }
  return {};
}

std::string why_no_standby_is_fit(const std::vector<MemberFacts>& members, const MemberFacts& leader) {
  std::string why;
  for (const MemberFacts& member : members) {
    if (member.name == leader.name || member.stored.tags.nofailover()) continue;
    const auto handicaps = handicaps_of(member.live.troubles, model::bearable_of(leader.live.troubles));
    if (fitness_of(handicaps) < model::Fitness::kUnfit) return {};
    why = fmt::format("{} could not serve as the primary: {}", member.name, to_text(handicaps));
  }
  return why;
}

}  // namespace matriarch::checks
