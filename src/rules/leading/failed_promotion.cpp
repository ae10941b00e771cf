#include "rules/leading/failed_promotion.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/sync/record.hpp"
#include "rules/sync/sync_names.hpp"
#include "succession/obstacles.hpp"
#include "succession/writer.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;
using model::TaskKind;
using model::TaskPhase;

// Both leave the next member time to serve within 30 s.
constexpr Milliseconds kPatienceWithReplay{10'000}, kPatienceWithScript{20'000};
// Time for another member to receive the last WAL, and for the former primary to start again.
constexpr Milliseconds kPatienceWithSuccessors{5'000};
constexpr int kMaxFailedPromotions = 3;

// Abstains for longer than the others leave the lock to a preferred member. Otherwise this node would acquire it again.
void abstain(const Situation& s, Memory& memory) {
  memory.candidacy.abstain_until = s.seen.now + 2 * ttl(s);
  memory.candidacy.abstained_after = cluster(s).timeline();
}

bool may_give_way(const Situation& s) {
  return holds_lease(s) && has_lock(s) && !paused(s) && !s.memory.bootstrap && !in_standby_cluster(s);
}

// ---- how a promotion comes to nothing ------------------------------------------------------------------------------

bool is_told_to_promote(const Situation& s) {
  const auto& node = s.seen.postgres;
  if (!node.is_running || node.is_primary || runs_task(s, TaskKind::kDemote)) return false;
  return node.role == model::PostgresRole::kPromoted ||
         (s.seen.task && s.seen.task->phase == TaskPhase::kPromoteSignalled);
}
bool promotion_moved(const Situation& s) {
  const auto& known = s.memory.candidacy.promotion;
  return is_told_to_promote(s) ? !known || known->replayed != s.seen.postgres.replayed : known.has_value();
}
Plan note_progress(const Situation& s) {
  std::optional<model::PromotionProgress> progress;
  if (is_told_to_promote(s)) {
    progress = {.replayed = s.seen.postgres.replayed, .since = s.seen.now};
    if (s.memory.candidacy.promotion)
      progress->for_archive = s.memory.candidacy.promotion->for_archive;
    else if (s.seen.task)
      progress->for_archive = s.seen.task->request.archive.patience;
  }
  return {.memory = remembering(s, [&](Memory& memory) { memory.candidacy.promotion = progress; })};
}

bool is_signalled(const Situation& s) {
  return s.memory.candidacy.promotion && may_give_way(s);
}
// Only polling the server shows whether its startup process is working.
Plan watch_promotion(const Situation& s) {
  constexpr Milliseconds kBetweenLooks{1'000};
  const model::Instant due = latest(s.seen.postgres.observed_at, s.memory.asked.positions) + kBetweenLooks;
  if (s.seen.now < due) return {.wake_at = due};
  return {.needs = {.fresh_positions = true}, .wake_at = s.seen.now + kBetweenLooks};
}

// This node has stepped down before, and no member has been promoted since. The fault then affects whichever member
// holds the lock, and stepping down would only pass it around.
bool gave_way_in_vain(const Situation& s) {
  return s.memory.candidacy.abstain_until > s.memory.primary.leads_since &&
         s.memory.candidacy.abstained_after == cluster(s).timeline() &&
         s.seen.now < s.memory.candidacy.abstain_until + s.seen.dynamic().failover_window;
}
bool next_would_hang_too(const Situation& s) {
  const auto& shared = s.seen.dynamic();
  return shared.has_setting("postgresql.recovery_conf.recovery_end_command") ||
         shared.has_setting("postgresql.parameters.recovery_end_command") || gave_way_in_vain(s);
}

// Counted from the last WAL that the server replayed. A faster standby has had its chance before the signal.
Milliseconds promotion_limit(const Situation& s, const model::PromotionProgress& progress) {
  return std::max(s.seen.dynamic().primary_start_timeout, kPatienceWithReplay + progress.for_archive);
}
bool promotion_is_overdue(const Situation& s) {
  const auto& progress = s.memory.candidacy.promotion;
  if (!progress || !may_give_way(s)) return false;
  // Only a position from after the deadline shows that nothing has moved.
  const auto seen_at = s.seen.postgres.query_failed ? s.seen.now : s.seen.postgres.observed_at;
  return seen_at >= progress->since + promotion_limit(s, *progress);
}
// True if the startup process does not even read or write.
bool promotion_stands(const Situation& s) {
  const auto& progress = s.memory.candidacy.promotion;
  const auto& node = s.seen.postgres;
  if (!progress || !may_give_way(s) || node.query_failed || gave_way_in_vain(s)) return false;
  if (has_trouble(node.troubles, model::TroubleKind::kReplayStands)) return true;
  return !next_would_hang_too(s) && node.observed_at >= std::max(progress->since, node.startup_worked_at) +
                                                            kPatienceWithReplay + progress->for_archive;
}
bool promotion_hangs(const Situation& s) {
  return promotion_is_overdue(s) || promotion_stands(s);
}
std::string standstill(const Situation& s) {
  const auto since = s.memory.candidacy.promotion.value_or(model::PromotionProgress()).since;
  return fmt::format("the promotion has made no progress for {} s",
                     std::chrono::duration_cast<std::chrono::seconds>(s.seen.now - since).count());
}

// True during the pre_promote script, and while the files that precede the signal are written.
bool prepares_promotion(const Situation& s) {
  return s.seen.task && runs_task(s, TaskKind::kPromote) && s.seen.task->phase == TaskPhase::kPrePromote;
}
bool preparation_hangs(const Situation& s) {
  return may_give_way(s) && s.seen.task && prepares_promotion(s) && !s.seen.task->cancelled && !gave_way_in_vain(s) &&
         s.seen.now >= s.seen.task->started_at + kPatienceWithScript + s.seen.task->request.archive.patience;
}

bool pre_promote_refused(const Situation& s) {
  return !paused(s) && s.memory.candidacy.pre_promote_failed && !may_write(s);
}
bool failed_repeatedly(const Situation& s) {
  return !paused(s) && s.memory.candidacy.failed_promotions >= kMaxFailedPromotions && is_standby(s);
}
// No task is left that could still give the signal.
bool is_given_up(const Situation& s) {
  const bool is_quiet = !s.seen.task || (prepares_promotion(s) && s.seen.task->cancelled);
  return may_give_way(s) && is_quiet && (pre_promote_refused(s) || failed_repeatedly(s));
}

// ---- who could stand in --------------------------------------------------------------------------------------------

bool is_the_requested_candidate(const Situation& s) {
  return request_is_in_force(s) && cluster(s).failover->candidate == me(s);
}
Successors others_who_could(const Situation& s) {
  return successors_in_need(s, is_the_requested_candidate(s));
}
// That member held the lock last and was not promoted either, so it stays out of the election for a while.
bool abstains(const Situation& s, const model::MemberName& name) {
  const auto& takeover = as_leader(s).takeover;
  const model::MemberName writer = writer_for(succession::own_candidate(s.seen, s.memory), s.memory.predecessors);
  return takeover && name == takeover->from && !writer.empty() && name != writer &&
         s.seen.now < takeover->noticed_at + 2 * ttl(s);
}
bool somebody_else_can(const Situation& s) {
  const Names others = candidates(s, is_the_requested_candidate(s));
  return others_who_could(s).answer == Successors::Answer::kYes &&
         !std::ranges::all_of(others, [&](const model::MemberName& name) { return abstains(s, name); });
}

Names others_that_may_lead(const Situation& s) {
  Names names;
  for (const auto& [name, member] : cluster(s).members) {
    if (name != me(s) && !member.api_url.empty() && !member.tags.nofailover()) names.insert(name);
  }
  return names;
}

// A name with a comma cannot be written to /sync.
Names stand_ins(const Situation& s) {
  if (!sync_active(s) || !s.seen.postgres.is_running || s.seen.postgres.query_failed) return {};
  succession::Candidate holder = succession::own_candidate(s.seen, s.memory);
  holder.is_standby = !s.seen.postgres.is_primary;  // also after the signal
  const auto& takeover = as_leader(s).takeover;
  model::MemberName former_leader = writer_for(holder, s.memory.predecessors);  // the last holder may have failed too
  if (former_leader.empty() && takeover) former_leader = takeover->from;
  const succession::Electorate all{.cluster = cluster(s),
                                   .settings = s.seen.dynamic(),
                                   .former_leader = former_leader,
                                   .borne = model::all_bearable()};
  Names names = others_that_may_lead(s);
  std::erase_if(names, [&](const model::MemberName& name) {
    const model::PeerStatus* answer = answer_of(s, name, since_lately(s));
    return answer == nullptr || !answer->reachable || name.text.contains(',') || abstains(s, name) ||
           !can_stand_in_for(holder, succession::candidate_of(name, *answer, cluster(s)), all);
  });
  return names;
}

bool seeks_successor(const Situation& s) {
  return (promotion_hangs(s) || preparation_hangs(s) || is_given_up(s)) && !somebody_else_can(s);
}
Plan ask_everybody(const Situation& s) {
  Plan plan{.wake_at = s.seen.now + kAskAgainAfter};
  if (s.seen.now >= s.seen.peers_asked_at + kAskAgainAfter) plan.needs.poll_peers = others_that_may_lead(s);
  return plan;
}

bool has_stand_ins(const Situation& s) {
  return (promotion_hangs(s) || is_given_up(s)) && !somebody_else_can(s) && !stand_ins(s).empty();
}
// The own-WAL mark is written to disk before the signal, so it also reveals a signal that an earlier agent gave.
bool could_confirm_commits(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool may_leave_recovery = node.may_have_own_wal || is_told_to_promote(s);
  return may_leave_recovery && (node.sync_names.text != kNobody || node.sync_names_pending);
}
bool commits_must_be_blocked(const Situation& s) {
  return has_stand_ins(s) && could_confirm_commits(s);
}
Plan block_commits(const Situation& s) {
  Plan plan{.needs = {.fresh_positions = s.seen.now >= s.memory.asked.positions + kAskAgainAfter},
            .wake_at = s.seen.now + kAskAgainAfter};
  if (s.memory.sync.asked == kNobody && s.seen.now < s.memory.sync.asked_at + 3 * kAskAgainAfter) return plan;
  plan.actions = {model::SetSyncNames{kNobody}};
  plan.memory = remembering(s, [&](Memory& memory) {
    memory.sync.asked = kNobody;
    memory.sync.asked_at = s.seen.now;
  });
  return plan;
}
bool stand_ins_can_be_recorded(const Situation& s) {
  return has_stand_ins(s) && !could_confirm_commits(s) && !under_way(s, model::WriteKind::kSync) &&
         (stand_ins(s) != cluster(s).sync.voters || cluster(s).sync.quorum > 0);
}
Plan record_stand_ins(const Situation& s) {
  return {.actions = {own_record(s, stand_ins(s), 0)},
          .notes = {fmt::format(
              "this node has acknowledged no commits, and its WAL is also on {}: these members may be promoted",
              fmt::join(stand_ins(s), ", "))}};
}

// ---- giving way ----------------------------------------------------------------------------------------------------

// Otherwise the other members would leave the lock to this node for a ttl.
Plan with_request_cleared(const Situation& s, Plan plan) {
  const auto& request = cluster(s).failover;
  if (request && is_the_requested_candidate(s) && somebody_else_can(s))
    plan.actions.insert(plan.actions.begin(), model::ClearFailover{request->revision});
  return plan;
}

bool promotion_can_be_given_up(const Situation& s) {
  return promotion_hangs(s) && somebody_else_can(s);
}
Plan give_up_promotion(const Situation& s) {
  return with_request_cleared(s, stop_and_give_way(s, standstill(s)));
}

bool promotion_must_succeed(const Situation& s) {
  const auto& progress = s.memory.candidacy.promotion;
  return progress && promotion_is_overdue(s) && !progress->was_interrupted &&
         (next_would_hang_too(s) || (others_who_could(s).answer == Successors::Answer::kNo && stand_ins(s).empty()));
}
Plan interrupt_command(const Situation& s) {
  return {.actions = {model::InterruptRecoveryEnd{}},
          .memory = remembering(s,
                                [&](Memory& memory) {
                                  if (!memory.candidacy.promotion) return;
                                  memory.candidacy.promotion->was_interrupted = true;
                                  memory.candidacy.promotion->since = s.seen.now;
                                }),
          .warnings = {standstill(s) +
                       ", and no other member would do better; to abort the promotion, fail over to another member"}};
}

bool preparation_can_be_given_up(const Situation& s) {
  return preparation_hangs(s) && (somebody_else_can(s) || !stand_ins(s).empty());
}
Plan cancel_preparation(const Situation& s) {
  return {.actions = {model::CancelTask{}},
          .says = "cancelling the promotion: the pre_promote script, or the disk, is not responding",
          .keep_lease = true,
          .memory = remembering(s, [&](Memory& memory) {
            memory.candidacy.pre_promote_failed = true;
            memory.candidacy.failed_at = s.seen.now;
          })};
}

bool successor_is_awaited(const Situation& s) {
  return is_given_up(s) && sync_active(s) && !somebody_else_can(s) && !others_that_may_lead(s).empty() &&
         s.seen.now < s.memory.candidacy.failed_at + kPatienceWithSuccessors;
}
Plan await_successor(const Situation& s) {
  return {.says = "not promoting: waiting for another member to receive all WAL",
          .keep_lease = true,
          .wake_at = s.memory.candidacy.failed_at + kPatienceWithSuccessors};
}

Plan give_back_after_pre_promote(const Situation& s) {
  return with_request_cleared(s,
                              {.actions = {model::ReleaseLease{.reason = "the pre_promote script failed or timed out"}},
                               .says = "Promotion cancelled because the pre-promote script failed",
                               .memory = remembering(s, [&](Memory& memory) {
                                 abstain(s, memory);
                                 memory.candidacy.pre_promote_failed = false;
                               })});
}

bool preparation_lingers(const Situation& s) {
  return s.seen.task && is_given_up(s) && somebody_else_can(s);
}

Plan give_back_after_failures(const Situation& s) {
  return with_request_cleared(
      s, {.actions = {model::ReleaseLease{.reason = "the promotion failed repeatedly"},
                      model::RecordEvent{"promotion_failed", {{"attempts", s.memory.candidacy.failed_promotions}}}},
          .says = "released the leader lock because the promotion failed repeatedly",
          .memory = remembering(s, [&](Memory& memory) {
            abstain(s, memory);
            memory.candidacy.failed_promotions = 0;
          })});
}

}  // namespace

bool is_being_promoted(const Situation& s) {
  return is_told_to_promote(s) || (runs_task(s, TaskKind::kPromote) && !s.seen.postgres.is_primary);
}

// Only a server that has stopped is certain not to write (S8).
Plan stop_and_give_way(const Situation& s, const std::string& why) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kDemote,
                                        .name = "immediate: demote",
                                        .demote = model::DemoteMode::kImmediate}},
                      model::RecordEvent{"gave_way", {{"reason", why}}}},
          .says = "stepping down: " + why,
          .keep_lease = true,
          .memory = remembering(s, [&](Memory& memory) { abstain(s, memory); })};
}

std::vector<Rule> failed_promotion_duties() {
  return {
      {"promotion-moved", promotion_moved, note_progress,
       "A promotion started, replayed WAL or ended: reset its deadline."},
      {"watch-promotion", is_signalled, watch_promotion,
       "A promotion is in progress: check its progress every second."},
      {"seek-successor", seeks_successor, ask_everybody,
       "The promotion was refused, has failed or is hanging: poll every member for its WAL position."},
      {"block-commits-for-successor", commits_must_be_blocked, block_commits,
       "Another member has all of this node's WAL, but this server may still leave recovery: block its commits by "
       "making them wait for a nonexistent standby (S5)."},
      {"record-successors", stand_ins_can_be_recorded, record_stand_ins,
       "This node has acknowledged no commits, and cannot: add the members that have all of its WAL to the synchronous "
       "set, so that they may be promoted (S5)."},
      {"promotion-overdue-alone", promotion_must_succeed, interrupt_command,
       "The promotion is overdue, and no other member would do better: terminate recovery_end_command, and wait once "
       "more."},
  };
}

Rule overdue_promotion_verdict() {
  return {"promotion-overdue", promotion_can_be_given_up, give_up_promotion,
          "The promotion has been idle for 10 s, or has replayed nothing for primary_start_timeout, and another member "
          "can be promoted: stop the server, then release the lease."};
}
Rule overdue_preparation_verdict() {
  return {"pre-promote-overdue", preparation_can_be_given_up, cancel_preparation,
          "The steps before the promote signal have taken 20 s, and another member could be promoted: treat the "
          "promotion as refused."};
}
Rule lingering_preparation_verdict() {
  return {"pre-promote-abandoned", preparation_lingers, give_back_after_pre_promote,
          "The cancelled promotion has not ended, but will not send the promote signal: release the lock."};
}
Rule await_successor_verdict() {
  return {"await-successor", successor_is_awaited, await_successor,
          "This node cannot be promoted, and no other member is eligible yet: keep the lock for 5 s, so that they can "
          "receive its WAL."};
}
Rule refused_promotion_verdict() {
  return {"pre-promote-refused", pre_promote_refused, give_back_after_pre_promote,
          "The pre_promote script refused the promotion: release the lock, and let the other members go first."};
}
Rule failed_promotion_verdict() {
  return {"promotion-failed-repeatedly", failed_repeatedly, give_back_after_failures,
          "The promotion has failed three times: release the lock for another member."};
}

}  // namespace matriarch::rules
