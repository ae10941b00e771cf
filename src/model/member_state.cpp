#include "model/member_state.hpp"

#include <algorithm>
#include <variant>

#include "model/fitness.hpp"
#include "model/json_fields.hpp"

namespace matriarch::model {
namespace {

namespace json = boost::json;

using LogicalSlots = std::vector<PhysicalOrLogicalSlot>;
template <typename... Types>
using FieldOfState = std::variant<Types MemberState::*...>;

enum class Written { kAlways, kIfSet };

// One row serves the writer and the reader, so that no field is lost between them.
struct StateField {
  std::string_view section, key;
  FieldOfState<bool, std::int64_t, std::string, std::optional<bool>, std::optional<std::int64_t>, std::optional<double>,
               std::optional<LogicalSlots>, std::optional<CacheWarmth>>
      field;
  Written when = Written::kIfSet;
};

constexpr std::string_view kInPatroni = "matriarch";  // the other sections are in /matriarch/status

const StateField kStateFields[] = {
    {kInPatroni, "replay_delayed", &MemberState::replay_delayed},
    {kInPatroni, "replay_blockers", &MemberState::replay_blockers},
    {kInPatroni, "replay_takes_ms", &MemberState::replay_takes_ms},
    {kInPatroni, "complete", &MemberState::is_complete},
    {kInPatroni, "cut_for", &MemberState::cut_for},
    {kInPatroni, "offers_takeover", &MemberState::offers_takeover},
    {kInPatroni, "probes_arrive", &MemberState::probes_arrive},
    {kInPatroni, "false_alarms", &MemberState::false_alarms},
    {kInPatroni, "unread_wal", &MemberState::may_have_unread_wal},
    {kInPatroni, "strayed", &MemberState::has_strayed},
    {kInPatroni, "connecting", &MemberState::is_connecting},
    {"postgres", "synchronous_standby_names_overridden", &MemberState::sync_names_overridden, Written::kAlways},
    {"postgres", "logical_slots", &MemberState::logical_slots},
    {"postgres", "protects_commits", &MemberState::protects_commits},
    {"postgres", "library_trouble", &MemberState::library_trouble},
    {"postgres", "synchronous_commit", &MemberState::synchronous_commit, Written::kAlways},
    {"postgres", "cannot_compare", &MemberState::cannot_compare, Written::kAlways},
    {"postgres", "may_have_own_wal", &MemberState::may_have_own_wal, Written::kAlways},
    {"postgres", "upstream_lacks_wal", &MemberState::lacks_wal, Written::kAlways},
    {"postgres", "diverged", &MemberState::has_diverged, Written::kAlways},
    {"postgres", "needs_copy", &MemberState::needs_copy, Written::kAlways},
    {"postgres", "archive_trouble", &MemberState::archive_trouble},
    {"postgres", "cache", &MemberState::warmth},
    {"postgres", "disk_used_percent", &MemberState::disk_used, Written::kAlways},
    {"postgres", "takes_no_connections_for_seconds", &MemberState::takes_no_connections_for, Written::kAlways},
    {"postgres", "commits_wait_for_seconds", &MemberState::commits_wait_for, Written::kAlways},
    {"postgres", "large_packets_miss", &MemberState::large_packets_miss},
    {"store", "ok", &MemberState::reaches_store, Written::kAlways},
    {"store", "leader", &MemberState::leader, Written::kAlways},
    {"store", "write_refusal", &MemberState::write_refusal},
    {"store", "ended", &MemberState::store_ended},
    {"lease", "held", &MemberState::holds_lease, Written::kAlways},
    {"lease", "margin_seconds", &MemberState::lease_margin, Written::kAlways},
};

// ---- values --------------------------------------------------------------------------------------------------------

template <typename T>
json::value written_form(const T& value) {
  return json::value(value);
}
json::value written_form(const std::string& text) {
  return text.empty() ? json::value() : json::value(text);
}
json::value written_form(const CacheWarmth& warmth) {
  return codec::write(warmth);
}
json::value written_form(const LogicalSlots& slots) {
  json::array rows;
  for (const auto& slot : slots) {
    rows.push_back(json::object{{"name", slot.name},
                                {"database", slot.database},
                                {"plugin", slot.plugin},
                                {"active", slot.active},
                                {"failover", slot.failover},
                                {"lasting", slot.is_lasting},
                                {"confirmed_flush_lsn", slot.confirmed_flush_lsn.value},
                                {"resumed_from", slot.resumed_from.value}});
  }
  return rows;
}
template <typename T>
json::value written_form(const std::optional<T>& value) {
  return value ? written_form(*value) : json::value();
}

// False, and `into` stays as it is, for a value of another kind.
template <typename T>
bool read_at(const json::object& object, std::string_view key, T& into) {
  return codec::Reader().read(value_at(object, key), into);
}
bool read_at(const json::object& object, std::string_view key, std::optional<LogicalSlots>& into) {
  if (value_at(object, key).is_array()) into.emplace();
  for (const auto& slot : field_at<std::vector<json::object>>(object, key)) {
    into->push_back({.name = text_at(slot, "name"),
                     .logical = true,
                     .database = text_at(slot, "database"),
                     .plugin = text_at(slot, "plugin"),
                     .active = flag_at(slot, "active"),
                     .failover = flag_at(slot, "failover")});
    read_at(slot, "lasting", into->back().is_lasting);
    read_at(slot, "confirmed_flush_lsn", into->back().confirmed_flush_lsn.value);
    read_at(slot, "resumed_from", into->back().resumed_from.value);
  }
  return into.has_value();
}

// ---- documents -----------------------------------------------------------------------------------------------------

void write_fields(const MemberState& state, bool is_patroni, json::object& document) {
  static const MemberState kUnset;
  for (const StateField& row : kStateFields) {
    if ((row.section == kInPatroni) != is_patroni) continue;
    json::value& section = document[row.section];
    if (!section.is_object()) section.emplace_object();
    const auto write = [&](auto field) {
      if (row.when == Written::kAlways || state.*field != kUnset.*field)
        section.get_object()[row.key] = written_form(state.*field);
    };
    std::visit(write, row.field);
  }
}

// The field `disk_trouble`, from which 0.4.0 learns that a member should not be the primary.
std::string disk_trouble_in(const MemberState& state) {
  const std::string of_disks = to_text(state.troubles, Topic::kDisks);
  return of_disks.empty() ? to_text(state.troubles, Topic::kHealthCommand) : of_disks;
}

void read_troubles(const json::object& in_patroni, const json::object& in_status, MemberState& state) {
  const json::object& section = in_status.contains("troubles") ? in_status : in_patroni;
  read_at(section, "troubles", state.troubles);
  if (disk_trouble_in(state).empty()) {
    const std::string says = text_at(in_status.contains("disk_trouble") ? in_status : in_patroni, "disk_trouble");
    replace_troubles(state.troubles, Topic::kDisks, {{TroubleKind::kDiskUnknown, says}});
  }
  if (complaint_in(state).empty())
    replace_troubles(state.troubles, Topic::kServer, {{TroubleKind::kUnknown, text_at(in_status, "complaint")}});
}

void read_positions(const json::object& patroni, MemberState& state) {
  const json::object& wal = object_at(patroni, object_at(patroni, "wal").empty() ? "xlog" : "wal");
  if (wal.empty()) return;
  read_at(wal, "location", state.location.value);
  const bool has_received = read_at(wal, "received_location", state.received.value);
  const bool has_replayed = read_at(wal, "replayed_location", state.replayed.value);
  read_at(wal, "paused", state.replay_paused);
  state.in_recovery = !state.location.known() && state.role != "primary" && state.role != "master";
  state.has_positions = !state.in_recovery || has_received || has_replayed;
}

ReplayHold hold_of(const MemberState& state) {
  if (!state.replay_blockers.empty()) return ReplayHold::kSessions;
  if (state.replay_paused) return ReplayHold::kPause;
  return state.replay_delayed ? ReplayHold::kDelay : ReplayHold::kNothing;
}

}  // namespace

void write_into_patroni(const MemberState& state, json::object& document) {
  write_fields(state, true, document);
  json::object& section = document[kInPatroni].as_object();
  if (const std::string says = disk_trouble_in(state); !says.empty()) section["disk_trouble"] = says;
  if (const Troubles some = handicaps_of(state.troubles); !some.empty()) section["troubles"] = codec::write(some);
}

void write_into_status(const MemberState& state, json::object& document) {
  write_fields(state, false, document);
  json::object& section = document["postgres"].as_object();
  section["disk_trouble"] = written_form(disk_trouble_in(state));
  section["complaint"] = written_form(complaint_in(state));
  section["troubles"] = codec::write(state.troubles);
}

std::string complaint_in(const MemberState& state) {
  const std::string of_server = to_text(state.troubles, Topic::kServer);
  return of_server.empty() ? to_text(state.troubles, Topic::kNextStart) : of_server;
}

MemberState read_member_state(const json::object& patroni, const json::object& status) {
  std::uint32_t timeline = 0;  // 0 also means that it is not known
  read_at(patroni, "timeline", timeline);
  MemberState state{.timeline = timeline != 0 ? std::optional(timeline) : std::nullopt};
  read_at(patroni, "state", state.state);
  read_at(patroni, "role", state.role);
  read_positions(patroni, state);
  read_at(patroni, "replication_state", state.replication_state);
  read_at(patroni, "database_system_identifier", state.system_id);
  read_at(patroni, "server_version", state.server_version);
  read_at(patroni, "watchdog_failed", state.watchdog_failed);
  read_at(patroni, "pending_restart", state.pending_restart);
  read_at(patroni, "failsafe_mode_is_active", state.failsafe);
  state.tags.custom = object_at(patroni, "tags");
  for (const StateField& row : kStateFields) {
    const json::object& section = object_at(row.section == kInPatroni ? patroni : status, row.section);
    std::visit([&](auto field) { read_at(section, row.key, state.*field); }, row.field);
  }
  read_troubles(object_at(patroni, kInPatroni), object_at(status, "postgres"), state);
  return state;
}

Milliseconds replay_time_of(const MemberState& state) {
  return state.replay_takes_ms ? Milliseconds(std::clamp<std::int64_t>(*state.replay_takes_ms, 0, INT32_MAX))
                               : usual_replay_time(bytes_behind(state.replayed, state.received));
}

PeerStatus peer_status_of(const MemberState& state) {
  if (!state.has_positions) {
    return {.error = "PostgreSQL on that member is not answering queries",
            .has_stepped_down = state.role == "demoted" || state.role == "replica"};
  }
  PeerStatus status{.reachable = true,
                    .in_recovery = state.in_recovery,
                    .lsn = state.in_recovery ? std::max(state.received, state.replayed) : Lsn{},
                    .timeline = {state.timeline.value_or(0)},
                    .tags = state.tags,
                    .watchdog_failed = state.watchdog_failed,
                    .troubles = handicaps_of(state.troubles),
                    .written = state.location,
                    .is_complete = state.is_complete,
                    .may_have_unread_wal = state.may_have_unread_wal,
                    .has_strayed = state.has_strayed};
  if (state.in_recovery && state.replayed.known())
    status.replay = Replay{.position = state.replayed,
                           .hold = hold_of(state),
                           .sessions = state.replay_blockers,
                           .takes = replay_time_of(state)};
  if (state.cut_for) status.cut_for = Revision{*state.cut_for};
  return status;
}

}  // namespace matriarch::model
