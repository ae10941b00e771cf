// What every look begins with: what changed since the last one is noted, nothing is decided.
#include <algorithm>

#include "rules/election/completeness.hpp"
#include "rules/election/contest.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/archive.hpp"
#include "rules/following/rewind.hpp"
#include "rules/following/slots.hpp"
#include "rules/leading/predecessors.hpp"
#include "rules/modes/maintenance.hpp"

namespace matriarch::rules {
namespace {

using model::FinishedTask;
using model::Instant;
using model::Memory;
using model::Milliseconds;
using model::RewindState;
using model::TaskKind;
using model::TaskResult;

// ---- the leader ----------------------------------------------------------------------------------------------------

bool has_role_of_the_key(const Situation& s) {
  return has_lock(s) ? std::holds_alternative<model::Leading>(s.memory.role) : std::holds_alternative<model::Following>(s.memory.role);
}
// Most looks see the view that is remembered already.
bool leader_is_known(const Situation& s) {
  const bool is_remembered = s.memory.evidence.last_locked_view == s.seen.store.cluster && has_role_of_the_key(s);
  const bool has_asked = !has_lock(s) && s.memory.candidacy.asked_at;
  return !unlocked(s) && (!is_remembered || has_asked);
}
// A primary may also die in a switchover. Patroni does not say whether it stopped in order.
std::string how_the_lead_came(const Situation& s) {
  const auto& before = s.memory.evidence.last_locked_view;
  if ((before && before->leader ? before->leader->name : former_leader(s)) == me(s)) return "restart";
  const bool is_asked_for = request_is_in_force(s);
  if (is_asked_for && !cluster(s).failover->is_switchover()) return "forced";
  if (cluster(s).status.planned_ends.contains(cluster(s).newest_timeline())) return is_asked_for ? "switchover" : "stop";
  const model::Member* former = before ? before->leader_member() : nullptr;
  if (former != nullptr && former->runs_matriarch()) return "failover";
  return is_asked_for ? "switchover" : "";
}
std::optional<model::Takeover> takeover(const Situation& s) {
  if (!s.memory.leaderless_since()) return std::nullopt;
  const auto& before = s.memory.evidence.last_locked_view;
  const auto& request = cluster(s).failover;
  return model::Takeover{
          .from = before && before->leader ? before->leader->name : model::MemberName(),
          .because = !request || !request_is_in_force(s) ? "no leader" : request->is_switchover() ? "switchover" : "failover",
          .noticed_at = *s.memory.leaderless_since(),
          .won_at = s.seen.now,
          .has_all_wal = has_all_confirmed_wal(s),
          .before_lease_end = std::get<model::Electing>(s.memory.role).before_lease_end,
          .how = how_the_lead_came(s),
          .published = cluster(s).status.optime};
}
Plan remember_leader(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            if (!would_forget_a_pause(s)) memory.evidence.last_locked_view = s.seen.store.cluster;
            if (!has_lock(s)) memory.candidacy.asked_at.reset();
            if (has_role_of_the_key(s)) return;
            if (has_lock(s)) memory.role = model::Leading{.takeover = takeover(s)};
            else memory.role = model::Following{};
          })};
}

// When the lease ends during a take-over, the race begins anew: what was measured without a cut is worth nothing.
bool leader_is_newly_missing(const Situation& s) {
  const auto* electing = std::get_if<model::Electing>(&s.memory.role);
  return unlocked(s) && (!electing || electing->before_lease_end.has_value() != s.seen.store.void_key.has_value());
}
Plan note_missing_leader(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            model::Electing electing{s.seen.now};
            if (s.seen.store.void_key) electing.before_lease_end = {.suspected_at = memory.suspicion.since};
            memory.role = electing;
            if (!memory.evidence.last_locked_view) memory.evidence.last_locked_view = s.seen.store.cluster;
          })};
}

bool request_is_new(const Situation& s) { return has_lock(s) && cluster(s).failover && cluster(s).failover->revision != as_leader(s).request_seen_on; }
Plan note_request(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            as_leader(memory).request_seen_on = cluster(s).failover->revision;
            as_leader(memory).request_seen_at = s.seen.now;
          })};
}

// ---- the task that ended -------------------------------------------------------------------------------------------

bool ended(const Situation& s, std::initializer_list<TaskKind> kinds) {
  return s.seen.finished && std::find(kinds.begin(), kinds.end(), s.seen.finished->request.kind) != kinds.end();
}
bool with(const Situation& s, TaskResult result) { return s.seen.finished->result == result; }

// Each failure in a row waits longer, up to loop_wait.
void back_off(const Situation& s, Memory& memory) {
  memory.starts.failures = std::min(memory.starts.failures + 1, 16);
  const Milliseconds longest = std::max(loop_wait(s), Milliseconds(1000));
  memory.starts.retry_at = s.seen.now + std::min(Milliseconds(250) * (1 << memory.starts.failures), longest);
}
// An operator, or a setting, has to change something before it works.
constexpr Milliseconds kRewindPause{30'000};
void forget_failures(Memory& memory) {
  memory.starts.failures = 0;
  memory.starts.retry_at.reset();
}

bool promotion_succeeded(const Situation& s) { return ended(s, {TaskKind::kPromote}) && with(s, TaskResult::kSucceeded); }
boost::json::object describe(const model::Takeover& takeover, Instant promoted_at) {
  const auto between = [](Instant from, Instant to) { return std::chrono::duration_cast<Milliseconds>(to - from).count(); };
  boost::json::object details{{"replaces", takeover.from.text}, {"because", takeover.because}, {"election_ms", between(takeover.noticed_at, takeover.won_at)},
                              {"promotion_ms", between(takeover.won_at, promoted_at)}};
  if (!takeover.before_lease_end) return details;
  const model::TakeoverTimes& times = *takeover.before_lease_end;
  const auto add = [&](const char* phase, model::Moment from, model::Moment to) { if (from && to) details[phase] = between(*from, *to); };
  details["because"] = times.committed_at ? "take-over" : "fence_command";
  add(times.committed_at ? "seal_ms" : "fence_ms", times.suspected_at, takeover.noticed_at);
  add("grace_ms", takeover.noticed_at, times.cut_began_at);
  add("cut_ms", times.cut_began_at, times.cut_at);
  add("votes_ms", times.cut_at, times.committed_at);
  add("store_ms", times.committed_at, takeover.won_at);
  return details;
}
// A primary that fails has written more than it has published: only a part of the loss is known here.
std::vector<model::Action> events_of_promotion(const Situation& s) {
  const auto& won = as_leader(s).takeover;
  if (!won) return {model::RecordEvent{"promoted", {}}};
  boost::json::object details = describe(*won, s.seen.now);
  details["how"] = won->how;
  details["timeline"] = s.seen.postgres.timeline.value;
  const bool is_safe = won->has_all_wal || won->how == "restart";
  if (!is_safe && won->how != "switchover" && won->how != "stop") details["may_have_lost"] = true;
  const model::Lsn end = s.seen.postgres.recovery_ended_at;
  if (is_safe || !end.known() || model::reaches(end, won->published)) return {model::RecordEvent{"promoted", details}};
  const std::uint64_t lost = model::bytes_behind(end, won->published);
  details["lost_bytes"] = lost;
  return {model::RecordEvent{"promoted", details}, model::RecordEvent{"commits_lost", {{"from", won->from.text}, {"bytes", lost}, {"lsn", model::format_lsn(end)}}}};
}
Plan note_promotion(const Situation& s) {
  return {.actions = events_of_promotion(s), .memory = remembering(s, [&](Memory& memory) {
            if (has_lock(s)) as_leader(memory).takeover.reset();
            memory.primary.promoted_at = s.seen.now;
            memory.candidacy.failed_promotions = 0;
            memory.starts.role_event_seen = true;
            memory.comparison.state = RewindState::kInitial;
            memory.standby.last_timeline = {};
            memory.evidence.kept_up_to = {};  // what it confirms from now on it must not lack later
            memory.primary.checkpoint_asked_at.reset();
            memory.sync = {};
          })};
}

// A primary that won its key back needs no promotion. A later one has nothing to do with that election.
bool serves_without_promotion(const Situation& s) {
  return has_lock(s) && as_leader(s).takeover && holds_lease(s) && s.seen.postgres.is_running &&
         s.seen.postgres.is_primary && !s.seen.task;
}
Plan forget_election(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) { as_leader(memory).takeover.reset(); })};
}

bool promotion_failed(const Situation& s) {
  return ended(s, {TaskKind::kPromote}) && with(s, TaskResult::kFailed);
}
Plan note_failed_promotion(const Situation& s) {
  return {.memory = remembering(s,
                                [&](Memory& memory) {
                                  if (s.seen.finished->pre_promote_failed) memory.candidacy.pre_promote_failed = true;
                                  else ++memory.candidacy.failed_promotions;
                                  memory.candidacy.failed_at = s.seen.now;
                                  // Nobody else is to lead in pause: it is tried for ever, but not all the time.
                                  if (paused(s)) memory.starts.retry_at = s.seen.now + loop_wait(s);
                                }),
          .warnings = {"the promotion failed: " + s.seen.finished->error}};
}

bool bootstrap_step_ended(const Situation& s) {
  return ended(s, {TaskKind::kBootstrap, TaskKind::kPostBootstrap, TaskKind::kBootstrapStandbyLeader});
}
Plan note_bootstrap_step(const Situation& s) {
  const FinishedTask& task = *s.seen.finished;
  return {.memory = remembering(s, [&](Memory& memory) {
            memory.starts.role_event_seen = true;
            if (!memory.bootstrap) return;
            memory.bootstrap->has_ended = true;
            const bool is_last_step = task.request.kind != TaskKind::kBootstrap;
            if (task.result == TaskResult::kFailed || task.result == TaskResult::kCancelled) memory.bootstrap->post_bootstrap_ok = false;
            else if (is_last_step) memory.bootstrap->post_bootstrap_ok = true;
          })};
}

bool copy_ended(const Situation& s) { return ended(s, {TaskKind::kClone, TaskKind::kReinitialize}); }
Plan note_copy(const Situation& s) {
  const FinishedTask& task = *s.seen.finished;
  Plan plan{.memory = remembering(s, [&](Memory& memory) {
              memory.starts.role_event_seen = true;
              memory.comparison.state = RewindState::kInitial;
              memory.comparison.only_a_copy_helps = false;
              if (task.result == TaskResult::kFailed) back_off(s, memory);
              else forget_failures(memory);
              if (task.result == TaskResult::kSucceeded) memory.standby.copied_at = s.seen.now;
            })};
  if (task.result == TaskResult::kFailed) plan.warnings.push_back("failed to bootstrap: " + task.error);
  return plan;
}

bool start_failed(const Situation& s) {
  const bool stays_down = ended(s, {TaskKind::kCopySlots}) && !s.seen.postgres.is_running;  // most of its failures come before its restart
  return (stays_down || ended(s, {TaskKind::kStart, TaskKind::kFollow, TaskKind::kRestart})) && with(s, TaskResult::kFailed);
}
Plan note_failed_start(const Situation& s) {
  return {.memory = remembering(s,
                                [&](Memory& memory) {
                                  memory.starts.role_event_seen = true;
                                  memory.starts.last_failed = true;
                                  back_off(s, memory);
                                }),
          .warnings = {"failed to start PostgreSQL: " + s.seen.finished->error}};
}

bool crash_recovery_ended(const Situation& s) { return ended(s, {TaskKind::kCrashRecovery}); }
Plan note_crash_recovery(const Situation& s) {
  const FinishedTask& task = *s.seen.finished;
  Plan plan{.memory = remembering(s, [&](Memory& memory) {
              memory.starts.crash_recovery_at.reset();
              if (task.result == TaskResult::kFailed) back_off(s, memory);
              else forget_failures(memory);
              want_comparison(s, memory);  // what was compared before, if anything, was another end of WAL
            })};
  if (task.result == TaskResult::kFailed) plan.notes.push_back("crash recovery failed, and will be retried: " + task.error);
  return plan;
}

bool rewind_ended(const Situation& s) { return ended(s, {TaskKind::kRewind}) && !with(s, TaskResult::kCancelled); }
Plan note_rewind(const Situation& s) {
  const FinishedTask& task = *s.seen.finished;
  Plan plan{.memory = remembering(s, [&](Memory& memory) {
              memory.starts.role_event_seen = true;
              if (task.result == TaskResult::kSucceeded) {
                memory.comparison.state = RewindState::kSucceeded;
                memory.standby.copied_at = s.seen.now;  // pg_rewind leaves no replication slot
                forget_failures(memory);
                return;
              }
              if (!task.rewind_impossible) return back_off(s, memory);
              memory.comparison.state = RewindState::kFailed;
              memory.comparison.failed_rewind = {.why = task.error, .again_at = s.seen.now + kRewindPause};
            })};
  if (task.result != TaskResult::kSucceeded) plan.warnings.push_back("pg_rewind failed: " + task.error);
  return plan;
}

// Whatever was demoted may have written what nobody else has.
bool demotion_ended(const Situation& s) {
  return ended(s, {TaskKind::kDemote}) && s.seen.finished->request.demote != model::DemoteMode::kInPlace;
}
Plan note_demotion(const Situation& s) {
  return {.actions = {model::RecordEvent{"demoted", {{"by", s.seen.finished->request.name}}}}, .memory = remembering(s, [&](Memory& memory) {
            memory.starts.role_event_seen = true;
            memory.primary.promoted_at.reset();
            memory.starts.recovering = false;
            want_comparison(s, memory);
          })};
}

// ---- the server ----------------------------------------------------------------------------------------------------

bool came_up(const Situation& s) {
  const auto& memory = s.memory;
  const bool something_to_forget = memory.starts.recovering || memory.starts.last_failed || memory.starts.timeout || memory.starts.unresponsive_again ||
                                   memory.comparison.state == RewindState::kSucceeded;
  return something_to_forget && s.seen.postgres.is_running && !s.seen.postgres.is_starting() && !s.seen.task;
}
Plan note_recovery(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) {
            memory.starts.recovering = false;
            memory.starts.last_failed = false;
            memory.starts.timeout.reset();
            memory.starts.unresponsive_again = false;
            memory.starts.role_event_seen = true;
            if (memory.comparison.state == RewindState::kSucceeded) memory.comparison.state = RewindState::kInitial;
            forget_failures(memory);
          })};
}

bool timeline_moved(const Situation& s) {
  return is_standby(s) && standby_timeline(s).known() && standby_timeline(s) != s.memory.standby.last_timeline;
}
Plan note_timeline(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) { memory.standby.last_timeline = standby_timeline(s); })};
}

// The position of the last beat, for the race's back-off: "moved since the last heartbeat".
bool beat_passed(const Situation& s) {
  return s.seen.postgres.lsn.known() && s.seen.now >= s.memory.rhythm.position_noted_at + loop_wait(s);
}
Plan note_position(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            memory.standby.last_lsn = s.seen.postgres.lsn;
            memory.rhythm.position_noted_at = s.seen.now;
          })};
}

bool keeps_up(const Situation& s) {
  return is_standby(s) && !unlocked(s) && s.seen.postgres.lsn > s.memory.evidence.kept_up_to && cluster(s).status.optime.known() &&
         s.seen.postgres.lsn >= cluster(s).status.optime;
}
Plan note_keeping_up(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) { memory.evidence.kept_up_to = s.seen.postgres.lsn; })};
}

// /status may vanish, too, and this agent may have seen nothing else.
bool has_gone_back_since(const Situation& s) { return unlocked(s) && !s.memory.evidence.kept_up_to.known() && has<Reason::kWentBack>(s); }
Plan note_what_it_had(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) { memory.evidence.kept_up_to = contest(s).me.had; })};
}

// ---- pause ---------------------------------------------------------------------------------------------------------

// Nothing takes writes, nor is on its way there. After a hand-over the server may go on archiving for long.
bool is_harmless(const Situation& s) {
  const auto& task = s.seen.task;
  if (task && task->phase == model::TaskPhase::kHandedOver) return true;
  if (runs_task(s, model::TaskKind::kDemote)) return !s.seen.postgres.is_running;
  const bool is_down_or_follows = !s.seen.postgres.is_running || (!may_write(s) && s.seen.postgres.role == model::PostgresRole::kReplica);
  return is_down_or_follows && (!task || runs_task(s, model::TaskKind::kFollow));
}
bool watchdog_is_not_needed(const Situation& s) { return s.seen.watchdog_active && is_harmless(s) && (!holds_lease(s) || store_is_unreachable(s)); }
Plan disable_watchdog(const Situation&) { return {.actions = {model::DisableWatchdog{}}}; }

bool in_pause(const Situation& s) { return paused(s) && (!s.memory.evidence.pause.is_on || s.seen.watchdog_active); }
Plan note_pause(const Situation& s) {
  Plan plan{.memory = remembering(s, [](Memory& memory) { memory.evidence.pause.is_on = true; })};
  if (s.seen.watchdog_active) plan.actions.emplace_back(model::DisableWatchdog{});
  return plan;
}

// Anything may have been done to the server by hand: compare again, read the identifier again.
bool leaves_pause(const Situation& s) { return !paused(s) && s.memory.evidence.pause.is_on; }
Plan note_end_of_pause(const Situation& s) {
  return {.needs = {.control_data = true, .fresh_positions = true},
          .memory = remembering(s, [&](Memory& memory) {
            memory.evidence.pause = {.ended_at = s.seen.now};
            memory.comparison.state = RewindState::kInitial;
            memory.rhythm.slots_synced_at.reset();
          })};
}

}  // namespace

Table prologue_table() {
  std::vector<Rule> duties{
      {"leader-known", leader_is_known, remember_leader, "There is a leader: remember this view of the members."},
      {"leader-missing", leader_is_newly_missing, note_missing_leader,
       "The leader has just disappeared: remember when. Only later answers from other members count."},
      {"request-new", request_is_new, note_request, "An operator has just requested a new leader: remember when, so that no candidate is refused because of an earlier answer."},
      {"promotion-succeeded", promotion_succeeded, note_promotion, "The promotion succeeded: a new timeline begins."},
      {"election-over", serves_without_promotion, forget_election,
       "This node is already the primary under the lock that it won: forget the election."},
      {"promotion-failed", promotion_failed, note_failed_promotion,
       "The promotion failed: count the failure. After several, the lease is released for another member."},
      {"bootstrap-step-ended", bootstrap_step_ended, note_bootstrap_step, "A step of the bootstrap has ended: remember its result."},
      {"copy-ended", copy_ended, note_copy, "A base backup has ended: forget the divergence of the old data or, after a failure, wait before the next attempt."},
      {"start-failed", start_failed, note_failed_start, "PostgreSQL failed to start: remember that, and wait before the next attempt."},
      {"crash-recovery-ended", crash_recovery_ended, note_crash_recovery,
       "Crash recovery in single-user mode has ended: compare the end of WAL with the leader or, after a failure, try again."},
      {"rewind-ended", rewind_ended, note_rewind, "pg_rewind has ended: remember its result."},
      {"demotion-ended", demotion_ended, note_demotion, "This node was demoted: its timeline must be compared with the next leader's."},
      {"came-up", came_up, note_recovery, "PostgreSQL is running: forget the earlier attempts to start it."},
      {"timeline-moved", timeline_moved, note_timeline, "This standby's timeline has changed: remember the new one."},
      {"beat", beat_passed, note_position, "A loop_wait has passed: remember the WAL position."},
      {"keeps-up", keeps_up, note_keeping_up, "This standby has reached the WAL position that the leader published: remember its position."},
      {"went-back", has_gone_back_since, note_what_it_had, "This member of the synchronous set has less WAL than it had before: remember its earlier position (S10)."},
      {"watchdog-not-needed", watchdog_is_not_needed, disable_watchdog, "This node cannot accept writes, and is renewing no lease: disable the watchdog."},
      {"pause", in_pause, note_pause, "The cluster is paused: disable the watchdog."},
      {"pause-ended", leaves_pause, note_end_of_pause,
       "The pause has ended: first find out what was changed manually."},
  };
  for (const Rule& rule : maintenance_duties()) duties.push_back(rule);
  for (const Rule& rule : predecessor_duties()) duties.push_back(rule);
  for (const Rule& rule : completeness_duties()) duties.push_back(rule);
  for (const Rule& rule : slot_copying_duties()) duties.push_back(rule);
  return {.name = "prologue", .about = "Every decision begins by recording what has changed since the previous one.", .duties = std::move(duties)};
}

}  // namespace matriarch::rules
