#include "rules/election/successors.hpp"

#include <algorithm>

#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/modes/failsafe.hpp"
#include "succession/obstacles.hpp"
#include "succession/proof.hpp"

namespace matriarch::rules {
namespace {

using model::MemberName;
using model::PeerStatus;

succession::Obstacle refusal_of(const Situation& s, const MemberName& name, const PeerStatus& answer,
                                const model::Troubles& borne) {
  if (!answer.reachable) return fmt::format("Member {} is not reachable", name);
  return succession::refusal(succession::candidate_of(name, answer, cluster(s)),
                             {.cluster = cluster(s), .settings = s.seen.dynamic(), .borne = borne});
}

// Whether an answer is too old to justify refusing a member. That is so if it predates the operator's request, since
// the operator may have fixed the member in between. It is also so if it predates the published position that it is
// compared with: after a switchover, whole WAL files lie between the two.
bool is_overtaken(const Situation& s, const PeerStatus& answer) {
  constexpr model::Milliseconds kJustNow{100};
  if (answer.asked_at < as_leader(s).request_seen_at) return true;
  return answer.asked_at < s.memory.rhythm.status_written_at && s.seen.now > answer.asked_at + kJustNow;
}

// A request that is scheduled for later has no bearing on who may be promoted now.
const model::FailoverKey* request_in_force(const Situation& s) {
  const auto& request = cluster(s).failover;
  return request && request_is_in_force(s) ? &*request : nullptr;
}

Successors judge_successors(const Situation& s, bool exclude_candidate, const model::Troubles& borne) {
  const Names asked = candidates(s, exclude_candidate);
  if (asked.empty()) return {.notes = {fmt::format("{}: candidates list is empty", action_name(s))}};
  const model::Instant since = unlocked(s) ? since_leaderless(s) : since_lately(s);
  Successors result;
  int good = 0;
  bool must_ask_again = false;
  for (const MemberName& name : asked) {
    const PeerStatus* answer = answer_of(s, name, since);
    if (!answer) continue;
    auto refusal = refusal_of(s, name, *answer, borne);
    if (!refusal)
      ++good;
    else if (is_overtaken(s, *answer))
      must_ask_again = true;
    else
      result.notes.push_back(*std::move(refusal));
  }
  const auto* request = request_in_force(s);
  const bool one_is_named = request != nullptr && !request->candidate.empty() && !exclude_candidate;
  const bool needs_quorum = sync_active(s) && cluster(s).sync.quorum > 0 && !one_is_named;
  if (needs_quorum ? succession::could_elect(good, cluster(s).sync) : good > 0)
    return {.answer = Successors::Answer::kYes};
  if (poll_is_under_way(s, since)) return {.answer = Successors::Answer::kWait};
  if (must_ask_again || !without_answer(s, asked, since).empty())
    return {.answer = Successors::Answer::kAsk, .ask = asked};
  if (needs_quorum)
    result.notes.push_back(fmt::format("Quorum requirement {} can not be reached", cluster(s).sync.quorum));
  return result;
}

}  // namespace

Names candidates(const Situation& s, bool exclude_candidate) {
  const auto* request = request_in_force(s);
  const MemberName wanted = request != nullptr ? request->candidate : MemberName();
  const bool only_the_wanted = !wanted.empty() && !exclude_candidate;
  const bool to_anybody = request != nullptr && !request->is_switchover() && !exclude_candidate;
  Names names;
  for (const auto& [name, member] : cluster(s).members) {
    if (name == me(s) || member.api_url.empty() || member.tags.nofailover()) continue;
    if (exclude_candidate && name == wanted) continue;
    if (only_the_wanted && name != wanted) continue;
    if (sync_active(s) && !to_anybody && !cluster(s).sync.is_voter(name)) continue;
    names.insert(name);
  }
  return names;
}

Successors successors(const Situation& s, bool exclude_candidate) {
  return judge_successors(s, exclude_candidate, model::bearable_of(s.seen.postgres.troubles));
}

Successors successors_in_need(const Situation& s, bool exclude_candidate) {
  return judge_successors(s, exclude_candidate, model::all_bearable());
}

Successors successors_without(const Situation& s, model::TroubleKind trouble) {
  if (!has_trouble(model::all_bearable(), trouble)) return successors_in_need(s, false);
  model::Troubles borne = model::bearable_of(s.seen.postgres.troubles);
  std::erase_if(borne, [&](const model::Trouble& one) { return one.kind == trouble; });
  return judge_successors(s, false, borne);
}

bool somebody_can_go_on_from_here(const Situation& s, const model::Troubles& borne) {
  return std::ranges::any_of(s.seen.peers, [&](const auto& peer) {
    return peer.second.reachable &&
           succession::can_go_on_from(succession::position_of(s.seen.postgres),
                                      succession::candidate_of(peer.first, peer.second, cluster(s)), borne);
  });
}

int changes_too_many(const Situation& s) {
  return succession::changes_too_many(cluster(s), s.seen.dynamic(), s.seen.wall_now);
}

bool prefers_to_give_way(const Situation& s) {
  if (!holds_lease(s) || s.memory.starts.recovering || in_standby_cluster(s) || members_are_bound_until(s))
    return false;
  return s.seen.dynamic().primary_start_timeout.count() == 0 || s.memory.starts.unresponsive_again ||
         (sync_active(s) && changes_too_many(s) == 0);
}

}  // namespace matriarch::rules
