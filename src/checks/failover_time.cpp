#include "checks/failover_time.hpp"

#include <fmt/format.h>

#include "checks/takeover_time.hpp"
#include "model/duration_text.hpp"
#include "succession/speed.hpp"

namespace matriarch::checks {
namespace {

using model::Milliseconds;

succession::Candidate as_candidate(const Facts& facts, const MemberFacts& member) {
  model::PeerStatus answer = model::peer_status_of(member.live);
  answer.tags = member.stored.tags;
  return succession::candidate_of(member.stored.name, answer, facts.cluster);
}

// Such a standby does not reconnect, so it can neither fence the primary nor fetch WAL from another standby.
bool waits_on_purpose(const MemberFacts& standby) {
  return standby.live.replay_paused || standby.live.replay_delayed;
}

// In strict mode the first commit also waits for a standby, which connects only when it has replayed what it has.
void add_wait_for_standby(const std::vector<const MemberFacts*>& standbys, FailoverTime& expected) {
  const MemberFacts* first = nullptr;
  for (const MemberFacts* standby : standbys) {
    if (standby->name == expected.successor || standby->stored.tags.nosync()) continue;
    if (first == nullptr || replay_time_of(standby->live) < replay_time_of(first->live)) first = standby;
  }
  if (first == nullptr || replay_time_of(first->live) <= expected.replay) return;
  expected.slowest = first->name;
  expected.replay = replay_time_of(first->live);
}

FailoverTime time_if_won_by(const MemberFacts& winner, const std::vector<const MemberFacts*>& standbys,
                            const Facts& facts, const model::DynamicSettings& dynamic) {
  FailoverTime expected{.successor = winner.name,
                        .winner = winner.name,
                        .detection = waits_on_purpose(winner) ? dynamic.timing.ttl : detection_time(facts, dynamic),
                        .replay = replay_time_of(winner.live)};
  const succession::Electorate all{.cluster = facts.cluster, .settings = dynamic};
  for (const MemberFacts* other : standbys) {
    if (waits_on_purpose(*other)) continue;
    const auto takes = succession::ready_sooner(as_candidate(facts, *other), as_candidate(facts, winner), all);
    // Only a winner that estimates its replay time knows how to yield.
    if (!winner.live.replay_takes_ms || other == &winner || !takes || *takes >= expected.replay) continue;
    expected.successor = other->name;
    expected.replay = *takes;
  }
  expected.slowest = expected.successor;
  if (expected.successor != winner.name) expected.promotion += succession::kYieldingTakes;
  if (dynamic.strict()) add_wait_for_standby(standbys, expected);
  return expected;
}

}  // namespace

std::optional<FailoverTime> failover_time(const Facts& facts, const std::vector<std::string>& winners,
                                          const std::set<std::string>& down) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  std::vector<const MemberFacts*> standbys;
  for (const MemberFacts& member : facts.members) {
    if (!facts.leads(member) && member.live.has_positions && !down.contains(member.name)) standbys.push_back(&member);
  }
  std::optional<FailoverTime> longest;
  for (const std::string& name : winners) {
    const FailoverTime expected = time_if_won_by(*facts.find(name), standbys, facts, dynamic);
    if (!longest || expected.total() > longest->total()) longest = expected;
  }
  return longest;
}

std::optional<FailoverTime> failover_time(const Facts& facts, const std::vector<Candidate>& candidates) {
  std::vector<std::string> winners;
  for (const Candidate& candidate : candidates) {
    if (candidate.goes_first && candidate.eligible()) winners.push_back(candidate.name);
  }
  return facts.leader() != nullptr ? failover_time(facts, winners) : std::nullopt;
}

Milliseconds failover_target(const model::DynamicSettings& dynamic, const FailoverTime& expected) {
  const bool adds_detection =
      !dynamic.has_setting("matriarch.failover.target") && expected.detection >= dynamic.failover_target / 2;
  return dynamic.failover_target + (adds_detection ? expected.detection : Milliseconds(0));
}

std::string rough_time_text(Milliseconds time) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(time);
  return seconds < std::chrono::minutes(2) ? fmt::format("{} s", seconds.count()) : model::duration_text(seconds);
}

std::string to_text(const FailoverTime& expected) {
  std::string text = "about " + rough_time_text(expected.total());
  if (expected.replay >= std::chrono::seconds(1))
    text += fmt::format(", of which {} needs {} to replay WAL", expected.slowest, rough_time_text(expected.replay));
  if (expected.successor != expected.winner)
    text += fmt::format("; {} would be promoted, because {} replays slowly", expected.successor, expected.winner);
  return text;
}

}  // namespace matriarch::checks
