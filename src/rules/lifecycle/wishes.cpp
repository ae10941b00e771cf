#include "rules/lifecycle/wishes.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "model/timestamp.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/schedule.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/slots.hpp"
#include "rules/following/upstream.hpp"
#include "rules/sync/leave_sync.hpp"
#include "rules/sync/unconfirmed.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;
using model::OperatorWish;
using model::PostgresRole;
using model::TaskKind;
using Kind = model::OperatorWish::Kind;

// ---- conditions of a restart ---------------------------------------------------------------------------------------

// Why the conditions of a restart keep it from being done; empty: they do not.
std::string_view filter_against(const Situation& s, const model::RestartConditions& conditions) {
  if (conditions.role && *conditions.role != s.seen.postgres.role) return "host role mismatch";
  if (conditions.older_than && *conditions.older_than <= s.seen.postgres.server_version) return "postgres version mismatch";
  if (conditions.only_if_pending && s.seen.postgres.pending_restart.empty()) return "pending restart flag is not set";
  return {};
}

// ---- reinitialize --------------------------------------------------------------------------------------------------

bool reinitialize_is_impossible(const Situation& s) { return wish_of(s, Kind::kReinitialize) && !copies_remote(s) && (unlocked(s) || has_lock(s) || s.seen.is_leader()); }
Plan refuse_reinitialize(const Situation& s) {
  const char* reason = unlocked(s) ? "Cluster has no leader, can not reinitialize" : "I am the leader, can not reinitialize";
  return {.actions = {model::AnswerWish{wish_of(s, Kind::kReinitialize)->id, 503, reason}}, .says = reason, .keep_lease = holds_lease(s)};
}

bool reinitialize_is_asked(const Situation& s) { return wish_of(s, Kind::kReinitialize) != nullptr; }
Plan reinitialize(const Situation& s) {
  if (copies_remote(s)) return copy_of_remote(s, "reinitialize");
  const OperatorWish& wish = *wish_of(s, Kind::kReinitialize);
  const model::Member* source = wish.from_leader ? nullptr : clone_source(s);
  return {.actions = {model::StartTask{{.kind = TaskKind::kReinitialize, .name = "reinitialize", .source = source ? source->name : cluster(s).leader->name,
                                        .from_leader = wish.from_leader, .upstream = upstream_for(s)}}},
          .says = "reinitialize started"};
}

// ---- restart -------------------------------------------------------------------------------------------------------

const model::RestartConditions& conditions(const Situation& s) {
  const OperatorWish* wish = wish_of(s, Kind::kRestart);
  return wish ? wish->restart : s.memory.scheduled_restart->conditions;
}

bool nothing_to_restart(const Situation& s) { return s.seen.postgres.data_directory != model::DataDirectory::kPresent; }
Plan refuse_without_data(const Situation& s) {
  Plan plan{.says = "cannot restart PostgreSQL: this node has no data"};
  if (const OperatorWish* wish = wish_of(s, Kind::kRestart)) plan.actions.emplace_back(model::AnswerWish{wish->id, 503, "restart failed: this node has no data"});
  return plan;
}

bool restart_is_filtered_out(const Situation& s) { return !filter_against(s, conditions(s)).empty(); }
Plan refuse_restart(const Situation& s) {
  const std::string note = fmt::format("not proceeding with the restart: {}", filter_against(s, conditions(s)));
  Plan plan{.says = "restart conditions are not satisfied", .keep_lease = holds_lease(s), .notes = {note}};
  if (const OperatorWish* wish = wish_of(s, Kind::kRestart)) {
    plan.actions.emplace_back(model::AnswerWish{wish->id, 503, "restart conditions are not satisfied"});
  } else {
    plan.memory = remembering(s, [](Memory& memory) { memory.scheduled_restart.reset(); });
  }
  return plan;
}

// In pause a stopped server is started by this: as what it was, but for a primary while another node leads.
PostgresRole role_after_restart(const Situation& s) {
  const auto role = s.seen.postgres.role;
  if (may_write(s)) return restart_would_show_unconfirmed(s) ? PostgresRole::kReplica : PostgresRole::kPrimary;
  if (s.seen.postgres.is_running) return role;
  return role == PostgresRole::kPrimary && (unlocked(s) || has_lock(s)) ? role : PostgresRole::kReplica;
}

Plan restart(const Situation& s) {
  const auto timeout = conditions(s).timeout;
  const auto role = role_after_restart(s);
  Plan plan{.says = "restart initiated",
            .keep_lease = holds_lease(s),
            .memory = remembering(s, [&](Memory& memory) {
              memory.starts.recovering = true;
              memory.starts.timeout = timeout;
              if (!wish_of(s, Kind::kRestart)) memory.scheduled_restart.reset();
            })};
  if (!s.seen.postgres.is_running && role != s.seen.postgres.role) plan.actions.emplace_back(model::SetRole{role});
  plan.actions.emplace_back(model::StartTask{{.kind = TaskKind::kRestart, .name = "restart", .role = role,
                                              .timeout = timeout.value_or(s.seen.dynamic().primary_start_timeout)}});
  return plan;
}

// ---- wishes without server -----------------------------------------------------------------------------------------

bool reload_is_asked(const Situation& s) { return wish_of(s, Kind::kReload) != nullptr; }
Plan answer_reload(const Situation& s) { return {.actions = {model::AnswerWish{wish_of(s, Kind::kReload)->id, 202, "reload scheduled"}}}; }

bool unschedule_is_asked(const Situation& s) { return wish_of(s, Kind::kUnscheduleRestart) != nullptr; }
Plan unschedule(const Situation& s) {
  const bool had_one = s.memory.scheduled_restart.has_value();
  return {.actions = {model::AnswerWish{wish_of(s, Kind::kUnscheduleRestart)->id, had_one ? 200 : 404,
                                        had_one ? "scheduled restart deleted" : "no restarts are scheduled"}},
          .memory = remembering(s, [](Memory& memory) { memory.scheduled_restart.reset(); })};
}

bool schedule_is_asked(const Situation& s) { return wish_of(s, Kind::kScheduleRestart) != nullptr; }
Plan schedule(const Situation& s) {
  const OperatorWish& wish = *wish_of(s, Kind::kScheduleRestart);
  if (!wish.later) return {.actions = {model::AnswerWish{wish.id, 400, "Unable to parse scheduled timestamp"}}};
  if (s.memory.scheduled_restart) return {.actions = {model::AnswerWish{wish.id, 409, "Another restart is already scheduled"}}};
  return {.actions = {model::AnswerWish{wish.id, 202, "Restart scheduled"}},
          .memory = remembering(s, [&](Memory& memory) {
            memory.scheduled_restart = model::ScheduledRestart{.time = *wish.later, .conditions = wish.restart, .postmaster_start_time = s.seen.postgres.postmaster_start_time};
          })};
}

bool schedule_is_overtaken(const Situation& s) {
  const auto& scheduled = s.memory.scheduled_restart;
  return scheduled && s.seen.postgres.is_running && !s.seen.postgres.postmaster_start_time.empty() &&
         scheduled->postmaster_start_time != s.seen.postgres.postmaster_start_time;
}
Plan forget_overtaken(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) { memory.scheduled_restart.reset(); }),
          .notes = {fmt::format("Cancelling scheduled restart: postgres restart has already happened at {}", s.seen.postgres.postmaster_start_time)}};
}

bool schedule_is_stale(const Situation& s) {
  return s.memory.scheduled_restart && judge_schedule(s, s.memory.scheduled_restart->time.at) == Schedule::kStale;
}
Plan forget_stale(const Situation& s) {
  const std::string at = model::format_timestamp(s.memory.scheduled_restart->time.at);
  return {.actions = {model::RecordEvent{"schedule_missed", {{"action", "restart"}, {"at", at}}}},
          .memory = remembering(s, [](Memory& memory) { memory.scheduled_restart.reset(); }),
          .notes = {fmt::format("Found a stale restart value, cleaning up: {}", at)}};
}

bool schedule_is_ahead(const Situation& s) {
  return s.memory.scheduled_restart && judge_schedule(s, s.memory.scheduled_restart->time.at) == Schedule::kLater;
}
Plan await_schedule(const Situation& s) { return {.wake_at = instant_of(s, s.memory.scheduled_restart->time.at)}; }

bool release_is_not_needed(const Situation& s) {
  return s.memory.standby.leaving_sync_since && !wish_needs_the_server(s) && !must_copy_slots(s) && !s.seen.task && !s.seen.shutting_down;
}
Plan serve_as_sync_again(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) { memory.standby.leaving_sync_since = memory.standby.left_sync_at = std::nullopt; })};
}

}  // namespace

std::vector<Rule> wish_duties() {
  return {
      {"reload-answered", reload_is_asked, answer_reload, "A reload was requested: do it at once."},
      {"unschedule-restart", unschedule_is_asked, unschedule, "An operator cancelled the scheduled restart: drop it."},
      {"schedule-restart", schedule_is_asked, schedule, "An operator scheduled a restart: remember it. Only one restart can be scheduled at a time."},
      {"restart-overtaken", schedule_is_overtaken, forget_overtaken, "PostgreSQL has been restarted in the meantime: drop the scheduled restart."},
      {"restart-stale", schedule_is_stale, forget_stale, "The time of the scheduled restart was missed: drop it and record that."},
      {"restart-ahead", schedule_is_ahead, await_schedule, "A restart is scheduled: check again when it is due."},
      {"sync-duty-resumed", release_is_not_needed, serve_as_sync_again, "The restart has finished: this standby may become synchronous again."},
  };
}

Table wishes_table() {
  return {
      .name = "wishes",
      .about = "An operator requested a restart or a reinitialization of this node.",
      .verdicts =
          {
              {"reinitialize-refused", reinitialize_is_impossible, refuse_reinitialize, "This node is the leader, or there is no leader to copy from: refuse the reinitialization (S18)."},
              {"reinitialize", reinitialize_is_asked, reinitialize, "Take a new base backup of the leader. The leader of a standby cluster takes it from the remote server."},
              {"nothing-to-restart", nothing_to_restart, refuse_without_data, "There is no data directory: refuse the restart."},
              {"restart-refused", restart_is_filtered_out, refuse_restart, "The conditions of the restart are not satisfied: refuse it."},
              {"leave-sync-before-restart", must_leave_sync_first, leave_sync, "Commits wait for this standby: first ask the primary to remove it from the synchronous set."},
              {"restart", always, restart, "Restart PostgreSQL."},
          },
  };
}

}  // namespace matriarch::rules
