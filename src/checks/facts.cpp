#include "checks/facts.hpp"

#include <algorithm>

#include "model/json_text.hpp"
#include "model/neighbours.hpp"
#include "model/timestamp.hpp"
#include "settings/reader.hpp"

namespace matriarch::checks {
namespace {

namespace json = boost::json;

std::uint64_t number_of(const json::object& object, std::string_view key) {
  const auto* value = object.if_contains(key);
  if (value && value->is_uint64()) return value->get_uint64();
  return value && value->is_int64() && value->get_int64() > 0 ? static_cast<std::uint64_t>(value->get_int64()) : 0;
}

bool flag_of(const json::object& object, std::string_view key) {
  const auto* value = object.if_contains(key);
  return value && value->is_bool() && value->get_bool();
}

void read_positions(const json::object& xlog, Answered& answer) {
  answer.has_positions = true;
  answer.location = model::Lsn{number_of(xlog, "location")};
  answer.received = model::Lsn{number_of(xlog, "received_location")};
  answer.replayed = model::Lsn{number_of(xlog, "replayed_location")};
  answer.replay_paused = flag_of(xlog, "paused");
  answer.in_recovery = !answer.location.known() && answer.role != "primary" && answer.role != "master";
}

std::vector<model::PhysicalOrLogicalSlot> read_logical_slots(const json::array& rows) {
  std::vector<model::PhysicalOrLogicalSlot> slots;
  for (const auto& row : rows) {
    const auto* slot = row.if_object();
    if (slot == nullptr) continue;
    slots.push_back({.name = model::text_at(*slot, "name"),
                     .logical = true,
                     .database = model::text_at(*slot, "database"),
                     .plugin = model::text_at(*slot, "plugin"),
                     .active = flag_of(*slot, "active"),
                     .failover = flag_of(*slot, "failover")});
  }
  return slots;
}

// What only a Matriarch tells.
void read_postgres(const json::object& postgres, Answered& answer) {
  answer.cannot_compare = model::text_at(postgres, "cannot_compare");
  answer.complaint = model::text_at(postgres, "complaint");
  answer.lacks_wal = flag_of(postgres, "upstream_lacks_wal");
  answer.needs_copy = flag_of(postgres, "needs_copy");
  answer.may_have_own_wal = flag_of(postgres, "may_have_own_wal");
  answer.disk_trouble = model::text_at(postgres, "disk_trouble");
  answer.archive_trouble = model::text_at(postgres, "archive_trouble");
  answer.sync_names_overridden = flag_of(postgres, "synchronous_standby_names_overridden");
  if (const auto* slots = postgres.if_contains("logical_slots"); slots && slots->is_array())
    answer.logical_slots = read_logical_slots(slots->get_array());
  answer.disk_used = number_of(postgres, "disk_used_percent");
  const auto* silence = postgres.if_contains("takes_no_connections_for_seconds");
  if (silence && silence->is_double()) answer.takes_no_connections_for = silence->get_double();
}

void read_agent(const json::object& own, Answered& answer) {
  read_postgres(settings::mapping_at(own, "postgres"), answer);
  const json::object& store = settings::mapping_at(own, "store");
  answer.write_refusal = model::text_at(store, "write_refusal");
  answer.reaches_store = !store.contains("ok") || flag_of(store, "ok");
  answer.probes = settings::mapping_at(own, "probes");
  const auto now = model::parse_timestamp(model::text_at(own, "at"));
  const auto decided = model::parse_timestamp(model::text_at(settings::mapping_at(own, "verdict"), "at"));
  if (now && decided) answer.decision_age = std::chrono::duration_cast<model::Milliseconds>(*now - *decided);
}

}  // namespace

Answered read_answer(const json::object& patroni, const json::object& own) {
  Answered answer{.document = patroni, .own = own};
  answer.there = patroni.contains("patroni");
  if (!answer.there) return answer;
  answer.state = model::text_at(patroni, "state");
  if (answer.state == "not streaming") answer.state = "running";  // `replication_state` tells the rest
  answer.role = model::text_at(patroni, "role");
  if (const auto* version = patroni.at("patroni").if_object()) answer.version = model::text_at(*version, "version");
  answer.is_matriarch = patroni.contains("matriarch");
  if (!answer.is_matriarch) answer.own.clear();  // its answer to an unknown path is the same document
  if (const auto* xlog = patroni.if_contains("xlog"); xlog && xlog->is_object())
    read_positions(xlog->get_object(), answer);
  if (const auto timeline = number_of(patroni, "timeline")) answer.timeline = static_cast<std::uint32_t>(timeline);
  answer.replication_state = model::text_at(patroni, "replication_state");
  answer.system_id = model::text_at(patroni, "database_system_identifier");
  answer.server_version = static_cast<std::int64_t>(number_of(patroni, "server_version"));
  answer.watchdog_failed = flag_of(patroni, "watchdog_failed");
  answer.pending_restart = flag_of(patroni, "pending_restart");
  answer.failsafe = flag_of(patroni, "failsafe_mode_is_active");
  if (flag_of(settings::mapping_at(patroni, "matriarch"), "connecting")) answer.replication_state.clear();
  const auto* complete = settings::mapping_at(patroni, "matriarch").if_contains("complete");
  if (complete != nullptr) answer.is_complete = *complete == true;
  answer.may_have_unread_wal = flag_of(settings::mapping_at(patroni, "matriarch"), "unread_wal");
  answer.replay_delayed = flag_of(settings::mapping_at(patroni, "matriarch"), "replay_delayed");
  answer.replay_blockers = model::text_at(settings::mapping_at(patroni, "matriarch"), "replay_blockers");
  read_agent(answer.own, answer);
  return answer;
}

const MemberFacts* Facts::find(const std::string& name) const {
  const auto found =
      std::find_if(members.begin(), members.end(), [&](const MemberFacts& member) { return member.name == name; });
  return found == members.end() ? nullptr : &*found;
}

const MemberFacts* Facts::leader() const {
  return cluster.leader ? find(cluster.leader->name.text) : nullptr;
}

const MemberFacts* Facts::refused_writer() const {
  const auto found = std::find_if(members.begin(), members.end(),
                                  [](const MemberFacts& member) { return !member.live.write_refusal.empty(); });
  return found == members.end() ? nullptr : &*found;
}

bool Answered::has_no_free_connection() const {
  if (const auto* told = probes.if_contains("connections_used_up"); told != nullptr && *told != json::array())
    return true;
  return complaint.starts_with("the agent is not let in") && complaint.find("too many clients") != std::string::npos;
}

bool Answered::keeps_agent_out() const {
  return complaint.starts_with("the agent is not let in") && !has_no_free_connection();
}

const json::object& Facts::configuration() const {
  static const json::object kNone;
  return cluster.config ? cluster.config->document : kNone;
}

model::Lsn Facts::leader_position() const {
  const MemberFacts* holder = leader();
  if (holder != nullptr && holder->live.has_positions)
    return std::max({cluster.status.optime, holder->live.location, holder->live.received});
  model::Lsn furthest = cluster.status.optime;
  for (const MemberFacts& member : members) furthest = std::max(furthest, member.live.position());
  return furthest;
}

settings::TimingLimits timing_limits_of(const Facts& facts) {
  return settings::limits_of(model::store_kind_of(facts.store_kind), model::neighbours_in(facts.cluster));
}

model::DynamicSettings dynamic_of(const Facts& facts) {
  const auto accepted = settings::accept_dynamic(facts.configuration(), timing_limits_of(facts));
  return accepted ? accepted->settings : model::DynamicSettings{};
}

}  // namespace matriarch::checks
