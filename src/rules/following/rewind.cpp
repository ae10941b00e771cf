#include "rules/following/rewind.hpp"

#include <fmt/format.h>

#include "model/other_site.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/upstream.hpp"
#include "rules/modes/maintenance.hpp"
#include "succession/divergence.hpp"

namespace matriarch::rules {

using model::Memory;
using model::Milliseconds;
using model::RewindState;
using model::TaskKind;
using model::Timeline;

namespace {

// Patroni leaves a standby cluster out; where pg_rewind cannot help there is no other way.
bool may_replace_diverged_data(const Situation& s) {
  return s.seen.settings->postgresql.remove_data_directory_on_diverged_timelines && (!in_standby_cluster(s) || s.memory.comparison.only_a_copy_helps);
}

bool can_be_rewound(const Situation& s) {
  return succession::can_be_rewound(s.seen.settings->postgresql, s.seen.postgres);
}

std::string identity_of(const Reference& leader) { return fmt::format("{}@{}", leader.name(), leader.timeline); }

bool needs_repair(const Situation& s) { return s.memory.comparison.state == RewindState::kNeeded && reference(s); }

Timeline timeline_here(const Situation& s) {
  if (const Timeline known = standby_timeline(s); known.known()) return known;
  return s.seen.postgres.control ? timeline_of(*s.seen.postgres.control) : s.memory.standby.last_timeline;
}

bool may_try_again(const Situation& s) { return s.seen.now >= s.memory.starts.retry_at; }

}  // namespace

Timeline timeline_of(const model::ControlData& control) { return std::max(control.checkpoint_timeline, control.min_recovery_timeline); }

bool rewind_is_possible(const Situation& s) { return can_be_rewound(s) && !s.memory.comparison.only_a_copy_helps; }

void want_comparison(const Situation& s, Memory& memory) {
  if (memory.comparison.state == RewindState::kNeeded && !memory.comparison.only_a_copy_helps) return;
  const bool can_be_repaired = can_be_rewound(s) || s.seen.postgres.upstream_lacks_wal || s.seen.settings->postgresql.remove_data_directory_on_diverged_timelines;
  if (!can_be_repaired && !s.seen.postgres.may_have_own_wal) return;
  memory.comparison.state = RewindState::kCheck;
  memory.comparison.wanted_at = s.seen.now;
}

std::string Reference::name() const { return address.remote ? fmt::format("remote member {}", address.host) : address.name.text; }

std::optional<Reference> reference(const Situation& s) {
  if (in_standby_cluster(s)) {
    const auto outside = remote_member(s);
    if (outside.host.empty()) return std::nullopt;
    return Reference{.address = outside, .is_primary = true, .has_checkpointed = true};  // pg_rewind is preceded by a checkpoint there
  }
  const model::Member* leader = cluster(s).leader_member();
  const auto address = connection_to(s, leader);
  if (!address) return std::nullopt;
  return Reference{.address = *address, .timeline = leader->timeline, .is_primary = leader->role == "primary",
                   .has_checkpointed = leader->checkpoint_after_promote_done};
}

namespace {

// Another attempt at a comparison that could not be made.
constexpr Milliseconds kCompareAgainAfter{1'000};
// Who may have WAL of its own waits so long for a leader that cannot be asked, and then follows without a vote.
constexpr Milliseconds kPatienceWithLeader{10'000};

bool can_compare(const Situation& s) {
  if (s.memory.comparison.state != RewindState::kCheck) return false;
  const auto leader = reference(s);
  return leader && leader->is_primary;
}

const model::DivergenceReport* report(const Situation& s) {
  const auto leader = reference(s);
  const auto& arrived = s.seen.divergence;
  if (!arrived || !leader || arrived->leader != leader->address.name || arrived->asked_at < s.memory.comparison.wanted_at) return nullptr;
  return &*arrived;
}

bool comparison_arrived(const Situation& s) {
  using Verdict = model::DivergenceReport::Verdict;
  return can_compare(s) && report(s) && report(s)->verdict != Verdict::kUnknown && report(s)->verdict != Verdict::kNeedsRecovery;
}

bool must_ask_for_comparison(const Situation& s) {
  if (!can_compare(s) || comparison_arrived(s)) return false;
  return !report(s) || s.seen.now >= report(s)->asked_at + kCompareAgainAfter;
}

Plan take_comparison(const Situation& s) {
  using Verdict = model::DivergenceReport::Verdict;
  const bool diverged = report(s)->verdict != Verdict::kCompatible;
  const bool only_a_copy_helps = report(s)->verdict == Verdict::kNeedsCopy;
  Plan plan{.memory = remembering(s, [&](Memory& memory) {
              memory.comparison.state = diverged ? RewindState::kNeeded : RewindState::kNotNeeded;
              memory.comparison.only_a_copy_helps = only_a_copy_helps;
              memory.comparison.with = identity_of(*reference(s));
            })};
  if (diverged) plan.notes.push_back(fmt::format("this node has diverged from {}: {}", reference(s)->name(), report(s)->says));
  if (only_a_copy_helps && !s.seen.settings->postgresql.remove_data_directory_on_diverged_timelines) {
    plan.notes.push_back("pg_rewind cannot repair this divergence: this node will not stream until it is reinitialized (matriarch reinit)");
  }
  return plan;
}

}  // namespace

bool recovery_is_needed(const Situation& s) {
  return can_compare(s) && report(s) && report(s)->verdict == model::DivergenceReport::Verdict::kNeedsRecovery;
}
bool comparison_is_awaited(const Situation& s) {
  if (!can_compare(s) || comparison_arrived(s) || recovery_is_needed(s)) return false;
  const auto& node = s.seen.postgres;
  const bool may_have_own_wal = node.may_have_own_wal || (node.control && node.control->was_primary());
  return !report(s) || (may_have_own_wal && s.seen.now < s.memory.comparison.wanted_at + kPatienceWithLeader);
}
bool rewind_failed_lately(const Situation& s) {
  const auto leader = reference(s);
  return s.memory.comparison.state == RewindState::kFailed && leader && s.memory.comparison.with == identity_of(*leader) &&
         s.seen.now < s.memory.comparison.failed_rewind.again_at;
}
bool keeps_own_commits(const Situation& s) {
  const Timeline kept = model::kept_timeline_in(s.seen.dynamic().document);
  return in_standby_cluster(s) && kept.known() && timeline_here(s) <= kept;
}
bool repair_is_due(const Situation& s) {
  return needs_repair(s) && !keeps_own_commits(s) && (rewind_is_possible(s) || may_replace_diverged_data(s));
}

bool is_same_as_leader(const Situation& s) {
  return s.memory.comparison.state == RewindState::kNotNeeded && reference(s) && s.memory.comparison.with == identity_of(*reference(s));
}

// ---- rows ----------------------------------------------------------------------------------------------------------

namespace {

// The same leader on a new timeline, or another one: what was compared before says nothing any more.
bool leader_is_on_a_newer_timeline(const Situation& s) {
  const auto leader = reference(s);
  const auto mine = s.memory.standby.last_timeline;
  return leader && leader->timeline.known() && mine.known() && mine < leader->timeline && s.memory.comparison.state != RewindState::kCheck &&
         (s.memory.comparison.state != RewindState::kNeeded || s.memory.comparison.only_a_copy_helps) && s.memory.comparison.with != identity_of(*leader);
}

Plan compare_again(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            if (memory.comparison.state == RewindState::kSucceeded) memory.comparison.state = RewindState::kInitial;
            memory.comparison.with = identity_of(*reference(s));
            want_comparison(s, memory);
          })};
}

// PostgreSQL says of a diverged standby only that it does not stream; there may be other reasons.
bool does_not_stream(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool is_to_stream = is_standby(s) && !node.is_starting() && node.upstream && !node.upstream->host.empty();
  const bool is_settled = s.memory.comparison.state == RewindState::kCheck || s.memory.comparison.state == RewindState::kNeeded || s.memory.comparison.state == RewindState::kFailed;
  return is_to_stream && !is_settled && node.replication_state != model::ReplicationState::kStreaming && reference(s) &&
         s.seen.now >= s.memory.comparison.wanted_at + loop_wait(s);
}

bool may_differ_unnoticed(const Situation& s) {
  const auto state = s.memory.comparison.state;
  const bool is_settled = state == RewindState::kCheck || state == RewindState::kNeeded || state == RewindState::kFailed;
  return s.seen.postgres.may_have_own_wal && is_standby(s) && !s.seen.postgres.is_starting() && !is_settled && reference(s) && !is_same_as_leader(s);
}

// PostgreSQL itself refuses to stream from another timeline, but for that it has only the number. A leader that is still to be promoted gets a
// number above all that the store knows, and the store may have lost some.
bool number_proves_nothing(const Situation& s) {
  const bool has_own_wal = s.seen.postgres.may_have_own_wal;
  const auto mine = timeline_here(s);
  const auto leader = *reference(s);
  if (!mine.known() || !leader.timeline.known()) return !in_standby_cluster(s) && (has_own_wal || mine.known());
  return leader.timeline < mine || (leader.timeline == mine && (leader.is_primary || has_own_wal));
}

bool streams_again(const Situation& s) {
  return s.seen.postgres.may_have_own_wal && is_standby(s) && s.seen.postgres.replication_state == model::ReplicationState::kStreaming &&
         reference(s) && is_same_as_leader(s);
}
Plan forget_own_wal(const Situation&) { return {.actions = {model::ForgetOwnWal{}}}; }

Plan ask_for_comparison(const Situation& s) {
  return {.needs = {.divergence_check = reference(s)->address}, .wake_at = s.seen.now + kCompareAgainAfter};
}

// pg_rewind works on a server that was stopped. Where recovery fails again and again it gets its chance all the same, and says why not.
constexpr int kMostRecoveries = 3;
bool must_recover_before_rewind(const Situation& s) {
  const auto& node = s.seen.postgres;
  return needs_repair(s) && rewind_is_possible(s) && !node.is_running && node.control && !node.control->was_cleanly_shut_down() &&
         s.memory.starts.failures < kMostRecoveries;
}

// Until its checkpoint is done the new primary's control file still shows the old timeline, and pg_rewind would be misled.
// A leader that is not known as a primary has not been compared with: the verdict is about the one before.
bool leader_has_not_checkpointed(const Situation& s) {
  return needs_repair(s) && rewind_is_possible(s) && !(reference(s)->is_primary && reference(s)->has_checkpointed);
}
Plan wait_for_checkpoint(const Situation& s) {
  return {.says = fmt::format("Waiting for checkpoint on {} before rewind", reference(s)->name()), .wake_at = s.seen.now + loop_wait(s)};
}

bool repair_failed_lately(const Situation& s) { return !may_try_again(s); }
Plan wait_before_repair(const Situation& s) {
  return {.says = "waiting before retrying pg_rewind", .wake_at = s.memory.starts.retry_at};
}

bool can_rewind(const Situation& s) { return needs_repair(s) && rewind_is_possible(s); }
Plan start_rewind(const Situation& s) {
  const auto leader = *reference(s);
  const std::string name = fmt::format("running pg_rewind from {}", leader.name());
  return {.actions = {model::StartTask{{.kind = TaskKind::kRewind, .name = name, .source = leader.address.name, .upstream = leader.address}}}, .says = name};
}

Plan start_replacement(const Situation& s) {
  const std::string name = "reinitializing due to diverged timelines";
  const auto leader = *reference(s);
  const auto role = in_standby_cluster(s) && has_lock(s) ? model::PostgresRole::kStandbyLeader : model::PostgresRole::kReplica;
  return {.actions = {model::StartTask{{.kind = TaskKind::kReinitialize, .name = name, .source = leader.address.name, .upstream = leader.address, .role = role}}},
          .says = name,
          .keep_lease = holds_lease(s)};
}

}  // namespace

Plan single_user_recovery(const Situation& s) {
  const std::string name = "doing crash recovery in a single user mode";
  return {.actions = {model::StartTask{{.kind = TaskKind::kCrashRecovery, .name = name}}},
          .says = name,
          .memory = remembering(s, [&](Memory& memory) { memory.starts.crash_recovery_at = s.seen.now; })};
}

// A leader that cannot be asked is followed all the same, unless it is on a timeline of the same number.
bool must_compare_before_following(const Situation& s) {
  const auto state = s.memory.comparison.state;
  if (state == RewindState::kNeeded || state == RewindState::kFailed || !reference(s) || is_same_as_leader(s)) return false;
  return number_proves_nothing(s) || (s.seen.postgres.may_have_own_wal && !report(s));
}

namespace {
// What differed from one leader may be the history of the next one, and the other way round.
bool was_compared_with_another_leader(const Situation& s) {
  const auto leader = reference(s);
  const bool has_verdict = s.memory.comparison.state == RewindState::kNeeded || s.memory.comparison.state == RewindState::kNotNeeded;
  return has_verdict && !s.memory.comparison.with.empty() && leader && leader->is_primary && s.memory.comparison.with != identity_of(*leader);
}
bool diverged_from_another_leader(const Situation& s) { return s.memory.comparison.state == RewindState::kNeeded && was_compared_with_another_leader(s); }
// A comparison leaves marks and history files in the data directory.
bool must_compare_stopped_data(const Situation& s) { return must_ask_for_comparison(s) && !stays_down(s); }
Plan drop_verdict(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            memory.comparison.state = RewindState::kCheck;
            memory.comparison.only_a_copy_helps = false;
            memory.comparison.wanted_at = s.seen.now;
          })};
}
}  // namespace

std::vector<Rule> comparison_duties_when_down() {
  return {
      {"another-leader-before-start", was_compared_with_another_leader, drop_verdict,
       "The leader has changed since this stopped node was compared with it: compare timelines again."},
      {"compare-before-start", must_compare_stopped_data, ask_for_comparison,
       "It is unknown whether this stopped node has diverged from the leader: compare timelines."},
      {"comparison-before-start-arrived", comparison_arrived, take_comparison,
       "The comparison with the leader has finished: record whether this node has diverged."},
  };
}

std::vector<Rule> comparison_duties_when_running() {
  return {
      {"diverged-from-another", diverged_from_another_leader, drop_verdict,
       "The leader, or its timeline, has changed since this standby was found to have diverged: compare timelines again."},
      {"leader-on-newer-timeline", leader_is_on_a_newer_timeline, compare_again,
       "The leader is on a newer timeline than this standby: compare timelines again."},
      {"does-not-stream", does_not_stream, compare_again,
       "This standby should be streaming but is not, perhaps because it has diverged from the leader: compare timelines."},
      {"may-have-own-wal", may_differ_unnoticed, compare_again,
       "This standby was a primary or comes from a new base backup, and has not been compared with this leader yet: compare timelines."},
      {"compare", must_ask_for_comparison, ask_for_comparison,
       "It is unknown whether this standby has diverged from the leader: compare timelines."},
      {"comparison-arrived", comparison_arrived, take_comparison,
       "The comparison with the leader has finished: record whether this standby has diverged."},
      {"streams-again", streams_again, forget_own_wal, "This standby streams from the leader and has not diverged: its vote counts again."},
  };
}

Table repair_table() {
  return {
      .name = "repair",
      .about = "This node has WAL that the leader lacks, and must be repaired before it can follow.",
      .verdicts =
          {
              {"recover-before-rewind", must_recover_before_rewind, single_user_recovery,
               "The server was not shut down cleanly: run crash recovery first."},
              {"leader-not-ready-for-rewind", leader_has_not_checkpointed, wait_for_checkpoint,
               "The new primary has not finished its first checkpoint: pg_rewind would be misled by its control file."},
              {"repair-failed-lately", repair_failed_lately, wait_before_repair, "The last attempt failed: wait before the next, a little longer each time."},
              {"rewind", can_rewind, start_rewind, "pg_rewind can repair this node: run it against the leader."},
              {"replace-diverged-data", always, start_replacement, "pg_rewind cannot be used, and replacing the data is allowed: reinitialize from the leader."},
          },
  };
}

}  // namespace matriarch::rules
