#include "rules/election/catch_up.hpp"

#include <fmt/format.h>

#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "succession/readiness.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;

// The REST API waits 20 s for the outcome.
constexpr Milliseconds kCatchUpWithin{10'000};
// If no candidate is named, any standby may win. So the switchover waits for all of them, for this long after it began.
constexpr Milliseconds kForAllCandidates{1'000}, kForAllAnswers{100};
constexpr Milliseconds kBetweenQuestions{25};

bool switchover_is_due(const Situation& s) {
  return request_is_in_force(s) && cluster(s).failover->is_switchover();
}
// A primary that has restarted starts the timer again.
bool catch_up_is_timed(const Situation& s) {
  const auto& known = as_leader(s).catch_up;
  return known && known->request == cluster(s).failover->revision && known->since >= s.seen.postgres.state_since;
}

bool catch_up_begins(const Situation& s) {
  return switchover_is_due(s) && !catch_up_is_timed(s);
}
Plan note_beginning(const Situation& s) {
  return {.needs = {.fresh_positions = true}, .memory = remembering(s, [&](Memory& memory) {
                                                as_leader(memory).catch_up = {.request = cluster(s).failover->revision,
                                                                              .since = s.seen.now};
                                              })};
}

bool goal_was_measured(const Situation& s) {
  if (!switchover_is_due(s) || !catch_up_is_timed(s) || as_leader(s).catch_up->goal) return false;
  return s.seen.postgres.observed_at >= as_leader(s).catch_up->since || s.seen.postgres.query_failed;
}
Plan note_goal(const Situation& s) {
  const auto& node = s.seen.postgres;
  return {.memory = remembering(s, [&](Memory& memory) {
            as_leader(memory).catch_up->goal = node.is_primary ? node.lsn : node.replayed;
          })};
}

struct CandidatesProgress {
  bool one_is_ready = false;
  std::vector<std::string> behind;
};
CandidatesProgress progress_of_candidates(const Situation& s) {
  CandidatesProgress progress;
  for (const model::MemberName& name : candidates(s, false)) {
    const model::PeerStatus* answer = answer_of(s, name, since_lately(s));
    if (!is_eligible(s, name, answer)) continue;
    if (!handicaps_of(answer->troubles, model::bearable_of(s.seen.postgres.troubles)).empty()) continue;
    const std::string why = succession::why_behind(*as_leader(s).catch_up, *answer);
    if (why.empty())
      progress.one_is_ready = true;
    else
      progress.behind.push_back(
          fmt::format("Member {} has not caught up within {} s: {}", name, kCatchUpWithin.count() / 1000, why));
  }
  return progress;
}

// The member that a switchover from this leader names, if it may be promoted. Otherwise null.
const model::Member* named_successor(const Situation& s) {
  if (!switchover_is_due(s) || cluster(s).failover->leader != me(s)) return nullptr;
  const model::Member* member = cluster(s).find(cluster(s).failover->candidate);
  return member != nullptr && !member->tags.nofailover() ? member : nullptr;
}
const model::Member* asynchronous_successor(const Situation& s) {
  const model::Member* member = named_successor(s);
  return member != nullptr && sync_active(s) && !cluster(s).sync.is_voter(member->name) ? member : nullptr;
}

}  // namespace

std::vector<Rule> catch_up_duties() {
  return {
      {"catch-up-begins", catch_up_begins, note_beginning,
       "A switchover is due: give its candidates 10 s to catch up."},
      {"catch-up-goal", goal_was_measured, note_goal,
       "Record the leader's current WAL position, which the candidates have to replay."},
  };
}

bool candidates_must_catch_up(const Situation& s) {
  if (!switchover_is_due(s) || !catch_up_is_timed(s)) return false;
  const CandidatesProgress progress = progress_of_candidates(s);
  if (!progress.one_is_ready) return !progress.behind.empty();
  const bool answers_are_coming = poll_is_under_way(s, s.seen.now - kForAllAnswers);
  return (answers_are_coming || !progress.behind.empty()) &&
         s.seen.now < as_leader(s).catch_up->since + kForAllCandidates;
}

Plan await_catch_up(const Situation& s) {
  Plan plan{.needs = {.fresh_positions = !as_leader(s).catch_up->goal}, .wake_at = s.seen.now + kBetweenQuestions};
  if (s.seen.now >= s.seen.peers_asked_at + kBetweenQuestions) plan.needs.poll_peers = candidates(s, false);
  return plan;
}

bool catch_up_is_overdue(const Situation& s) {
  return candidates_must_catch_up(s) && s.seen.now >= as_leader(s).catch_up->since + kCatchUpWithin;
}

std::vector<std::string> why_candidates_are_behind(const Situation& s) {
  return progress_of_candidates(s).behind;
}

bool joins_for_switchover(const Situation& s, const model::MemberName& name, const model::WalSender& sender) {
  const model::Member* member = named_successor(s);
  if (member == nullptr || member->name != name) return false;
  if (cluster(s).sync.is_voter(name)) return true;
  return catch_up_is_timed(s) && as_leader(s).catch_up->goal && sender.replay.known() &&
         model::bytes_behind(sender.replay, *as_leader(s).catch_up->goal) <= model::kSmallBacklog &&
         model::reaches(sender.flush, *as_leader(s).catch_up->goal);
}

bool candidate_must_become_synchronous(const Situation& s) {
  const model::Member* member = asynchronous_successor(s);
  return member != nullptr && member->is_running() && !member->tags.nosync() && catch_up_is_timed(s) &&
         s.seen.now < as_leader(s).catch_up->since + kCatchUpWithin;
}

Plan await_synchronous_candidate(const Situation& s) {
  constexpr Milliseconds kBetweenLooks{50};
  const model::Instant looked = latest(s.seen.postgres.observed_at, s.memory.asked.positions);
  return {.needs = {.fresh_positions = s.seen.now >= looked + kBetweenLooks}, .wake_at = s.seen.now + kBetweenLooks};
}

std::string why_candidate_is_not_synchronous(const Situation& s, bool it_streams) {
  const model::Member* member = asynchronous_successor(s);
  if (member == nullptr) return {};
  const std::string cause = member->tags.nosync() ? "it is tagged nosync, or its sync_priority is 0"
                            : !it_streams
                                ? "it is not streaming from the primary"
                                : fmt::format("it has not caught up within {} s", kCatchUpWithin.count() / 1000);
  return fmt::format("Member {} could not be made a synchronous standby: {}", member->name, cause);
}

}  // namespace matriarch::rules
