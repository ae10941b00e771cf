#include "client/api_view.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/host_port.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/lsn.hpp"
#include "store/layout/write.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;
namespace layout = store::layout;
using model::text_at;

bool is_leader(const json::object& row) {
  const std::string role = text_at(row, "role");
  return role == "leader" || role == "standby_leader";
}

std::string connection_url(const json::object& row) {
  const std::string host = text_at(row, "host");
  const auto* port = row.if_contains("port");
  if (host.empty() || port == nullptr) return {};
  return fmt::format("postgres://{}:{}/postgres", model::bracketed(host), json::serialize(*port));
}

// GET /cluster has a single state, which is either the server's state or its replication state.
void put_state(const json::object& row, json::object& member) {
  const std::string state = text_at(row, "state");
  const bool replicates = state == "streaming" || state == "in archive recovery";
  member["state"] = replicates ? "running" : state;
  if (replicates) member["replication_state"] = state;
}

json::object member_of(const json::object& row) {
  json::object member{{"conn_url", connection_url(row)}, {"api_url", text_at(row, "api_url")}};
  member["role"] = is_leader(row) ? "primary" : "replica";
  put_state(row, member);
  for (const char* key :
       {"timeline", "pending_restart", "pending_restart_reason", "scheduled_restart", "tags", "site"}) {
    if (const auto* value = row.if_contains(key)) member[key] = *value;
  }
  for (const auto& [shown, stored] : {std::pair("lsn", "xlog_location"), std::pair("receive_lsn", "receive_lsn"),
                                      std::pair("replay_lsn", "replay_lsn")}) {
    if (const auto lsn = model::parse_lsn(text_at(row, shown))) member[stored] = lsn->value;
  }
  return member;
}

// GET /cluster does not report the leader's position, only each standby's position and lag. Their sum is the leader's
// position.
model::Lsn position_of_leader(const json::object& row) {
  const auto lsn = model::parse_lsn(text_at(row, "lsn"));
  const auto lag = model::field_at<std::optional<std::uint64_t>>(row, "lag");
  return lsn && lag ? model::Lsn{lsn->value + *lag} : model::Lsn{};
}

void put(layout::Records& records, std::string_view name, std::string value) {
  records[std::string(name)] = {.value = std::move(value), .mod_revision = 1};
}

void put_schedule(layout::Records& records, const json::object& schedule) {
  if (schedule.empty()) return;
  put(records, layout::kFailover,
      layout::write_failover({{"leader", text_at(schedule, "from")},
                              {"member", text_at(schedule, "to")},
                              {"scheduled_at", text_at(schedule, "at")}}));
}

}  // namespace

layout::Records records_of(const ApiDocuments& documents) {
  layout::Records records;
  model::MemberName leader;
  std::set<model::MemberName> synchronous;
  model::StatusKey status;
  for (const auto& row : model::field_at<std::vector<json::object>>(documents.cluster, "members")) {
    const model::MemberName name(text_at(row, "name"));
    const std::string role = text_at(row, "role");
    if (is_leader(row)) {
      leader = name;
      status.current_site = text_at(row, "site");
    }
    if (role == "sync_standby" || role == "quorum_standby") synchronous.insert(name);
    status.optime = std::max(status.optime, position_of_leader(row));
    put(records, layout::member_record(name), layout::write_member(member_of(row)));
  }
  if (!leader.empty()) {
    put(records, layout::kLeader, leader.text);
    if (!synchronous.empty()) put(records, layout::kSync, layout::write_sync(leader, synchronous, 0));
  }
  put(records, layout::kStatus, layout::write_status(status));
  put(records, layout::kConfig, layout::write_config(documents.config));
  put(records, layout::kHistory, model::write_json(documents.history));
  const std::string system = text_at(documents.patroni, "database_system_identifier");
  if (!system.empty()) put(records, layout::kInitialize, system);
  put_schedule(records, model::object_at(documents.cluster, "scheduled_switchover"));
  return records;
}

}  // namespace matriarch::client
