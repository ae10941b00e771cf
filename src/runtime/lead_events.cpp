#include "runtime/lead_events.hpp"

#include <utility>

#include "model/json_fields.hpp"

namespace matriarch::runtime {
namespace {

bool serves_as_leader(const model::Observation& seen) {
  const auto& node = seen.postgres;
  return seen.has_lock() && seen.is_leader() && !seen.task && !seen.shutting_down && node.is_running &&
         node.state == model::PostgresState::kRunning &&
         (node.is_primary || node.role == model::PostgresRole::kStandbyLeader);
}

// Empty for a demotion that keeps the lease.
std::string cause_of_demotion(model::DemoteMode mode, const model::Decision& decision) {
  switch (mode) {
    case model::DemoteMode::kGraceful:
      return "an operator requested a change of leader";
    case model::DemoteMode::kOffline:
      return "it could not reach the store";
    case model::DemoteMode::kImmediate:
    case model::DemoteMode::kImmediateNoLock:
      return decision.says;
    case model::DemoteMode::kInPlace:
    case model::DemoteMode::kCluster:
      break;
  }
  return {};
}

}  // namespace

void LeadEvents::follow(const model::Observation& seen, const model::Decision& decision) {
  const auto& cluster = seen.store.cluster;
  const bool serves = serves_as_leader(seen);
  const bool has_won = !std::exchange(has_lock_, seen.has_lock()) && has_lock_;
  if (has_won) awaits_promotion_ = true;
  if (serves || !has_lock_) awaits_promotion_ = false;
  if (serves || has_won) trouble_.clear();
  for (const auto& action : decision.actions) {
    if (const auto* event = std::get_if<model::RecordEvent>(&action)) note(*event);
  }
  const auto* leading = std::get_if<model::Leading>(&decision.memory.role);
  if (leading != nullptr && leading->takeover) because_ = leading->takeover->because;
  if (serves && !std::exchange(leads_, true))
    journal_.event("leading", {{"replaces", predecessor_}, {"because", because_}});
  if (leads_) predecessor_.clear();
  if (leads_) because_.clear();
  for (const auto& action : decision.actions) {
    if (leads_ || awaits_promotion_) step_down(action, seen, decision);
    if (const auto* end = std::get_if<model::Exit>(&action))
      journal_.event("agent_stopping", {{"reason", end->reason}});
  }
  if (!cluster || !cluster->leader || seen.has_lock()) return;
  predecessor_ = cluster->leader->name.text;
  because_.clear();
  leads_ = false;
}

void LeadEvents::note(const model::RecordEvent& event) {
  if (event.kind == "promoted") leads_ = true;
  if (!trouble_.empty()) return;
  const std::string reason = model::text_at(event.details, "reason");
  if (event.kind == "postgres_died") trouble_ = "PostgreSQL crashed or was stopped manually";
  if (event.kind == "unresponsive") trouble_ = "PostgreSQL had to be stopped, since " + reason;
  if (event.kind == "disk_stalled" || event.kind == "gave_way") trouble_ = reason;
}

void LeadEvents::step_down(const model::Action& action, const model::Observation& seen,
                           const model::Decision& decision) {
  std::string cause;
  if (const auto* release = std::get_if<model::ReleaseLease>(&action)) cause = release->reason;
  if (const auto* fence = std::get_if<model::FencePostgres>(&action)) cause = fence->reason;
  if (const auto* task = std::get_if<model::StartTask>(&action))
    cause = cause_of_demotion(task->request.demote.value_or(model::DemoteMode::kInPlace), decision);
  if (const auto* end = std::get_if<model::Exit>(&action))
    cause = seen.shutting_down ? "its service was stopped" : end->reason;
  if (cause.empty()) return;
  leads_ = awaits_promotion_ = false;
  const bool is_fenced = std::holds_alternative<model::FencePostgres>(action);
  journal_.event("stepping_down",
                 {{"cause", trouble_.empty() ? cause : trouble_}, {"rule", decision.rule}, {"fenced", is_fenced}});
}

}  // namespace matriarch::runtime
