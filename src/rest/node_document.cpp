#include "rest/node_document.hpp"

#include "model/masks.hpp"
#include "model/secrets.hpp"
#include "model/timestamp.hpp"
#include "model/version.hpp"
#include "rest/member_state.hpp"

namespace matriarch::rest {
namespace {

namespace json = boost::json;

std::string_view to_text(model::SyncState state) {
  switch (state) {
    case model::SyncState::kAsync: return "async";
    case model::SyncState::kPotential: return "potential";
    case model::SyncState::kSync: return "sync";
    case model::SyncState::kQuorum: return "quorum";
  }
  return "async";
}

json::object positions(const model::PostgresNode& node, const model::MemberState& state) {
  if (!state.in_recovery) return {{"location", state.location.value}};
  json::object xlog;
  xlog["received_location"] = state.received.value;
  xlog["replayed_location"] = state.replayed.value;
  xlog["replayed_timestamp"] = node.replayed_timestamp.empty() ? json::value(nullptr) : json::value(node.replayed_timestamp);
  xlog["paused"] = state.replay_paused;
  return xlog;
}

json::array wal_senders(const model::PostgresNode& node) {
  json::array rows;
  for (const auto& sender : node.wal_senders) {
    json::object row;
    row["usename"] = sender.usename;
    row["application_name"] = sender.application_name.text;
    row["client_addr"] = sender.client_addr.empty() ? json::value(nullptr) : json::value(sender.client_addr);
    row["state"] = "streaming";
    row["sync_state"] = to_text(sender.sync_state);
    row["sync_priority"] = sender.sync_priority;
    rows.push_back(std::move(row));
  }
  return rows;
}

void add_replication(const Reading& reading, const NodeStatus& status, const model::MemberState& state, json::object& document) {
  if (status.is_sync_standby) document["sync_standby"] = true;
  if (status.is_quorum_standby) document["quorum_standby"] = true;
  if (!state.has_positions) return;
  document["timeline"] = state.timeline ? json::value(*state.timeline) : json::value(nullptr);
  if (!state.replication_state.empty()) document["replication_state"] = state.replication_state;
  if (auto rows = wal_senders(*reading.postgres); !rows.empty()) document["replication"] = std::move(rows);
}

// The time of the last exchange with the store that succeeded, as Unix time; 0: never.
std::int64_t store_last_seen(const Reading& reading) {
  if (reading.lease.last_contact == model::Instant{}) return 0;
  return std::chrono::floor<std::chrono::seconds>(reading.to_wall(reading.lease.last_contact)).time_since_epoch().count();
}

void add_pending_restart(const model::PostgresNode& node, json::object& document) {
  if (node.pending_restart.empty()) return;
  document["pending_restart"] = true;
  json::object reasons;
  for (const auto& [name, change] : node.pending_restart) reasons[name] = {{"old_value", change.first}, {"new_value", change.second}};
  document["pending_restart_reason"] = model::restart_reasons_with_masks(std::move(reasons));
}

void add_scheduled_restart(const Reading& reading, json::object& document) {
  if (!reading.snapshot || !reading.snapshot->decision.memory.scheduled_restart) return;
  const auto& restart = *reading.snapshot->decision.memory.scheduled_restart;
  json::object shown{{"schedule", restart.time.text}};
  for (const auto& condition : model::to_json(restart.conditions)) shown[condition.key()] = condition.value();
  document["scheduled_restart"] = std::move(shown);
}

}  // namespace

json::object node_document(const Reading& reading, const NodeStatus& status) {
  const auto& node = *reading.postgres;
  const model::MemberState state = state_of_member(reading, status);
  json::object document{{"state", state.state}};
  if (state.has_positions) document["postmaster_start_time"] = node.postmaster_start_time;
  document["role"] = state.role;
  if (state.has_positions) document["server_version"] = state.server_version;
  if (state.has_positions) document["xlog"] = positions(node, state);
  add_replication(reading, status, state, document);
  if (status.paused) document["pause"] = true;
  if (status.cluster_unlocked) document["cluster_unlocked"] = true;
  if (state.failsafe) document["failsafe_mode_is_active"] = true;
  document["dcs_last_seen"] = store_last_seen(reading);
  if (!state.tags.custom.empty()) document["tags"] = model::without_secrets_in(state.tags.custom);
  if (!reading.settings->site.empty()) document["site"] = reading.settings->site;
  if (!state.system_id.empty()) document["database_system_identifier"] = state.system_id;
  add_pending_restart(node, document);
  document["patroni"] = {{"version", model::kPatroniVersion}, {"scope", reading.settings->scope}, {"name", reading.settings->name.text}};
  add_scheduled_restart(reading, document);
  // Two are always on their way.
  if (reading.log_queue.waiting > 2) {
    document["logger_queue_size"] = reading.log_queue.waiting;
    if (reading.log_queue.lost > 0) document["logger_records_lost"] = reading.log_queue.lost;
  }
  if (state.watchdog_failed) document["watchdog_failed"] = true;
  json::object& own = document["matriarch"].emplace_object();
  own["version"] = model::kVersion;
  if (reading.snapshot) own["rule"] = reading.snapshot->decision.rule;
  model::write_into_patroni(state, document);
  return document;
}

}  // namespace matriarch::rest
