#include "rules/lifecycle/member_document.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <fmt/format.h>

#include "model/slots.hpp"
#include "model/version.hpp"
#include "rules/election/failover_slots.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/schedule.hpp"
#include "rules/following/slots.hpp"
#include "succession/divergence.hpp"

namespace matriarch::rules {

using model::PostgresState;
using model::RewindState;

namespace {

std::string url_of(const model::HostPort& address, const std::string& database) {
  return model::postgres_url(address.host, std::to_string(address.port), database);
}

bool positions_are_published(const Situation& s) {
  const bool task_allows = !s.seen.task || runs_task(s, model::TaskKind::kPromote);
  const auto state = s.seen.postgres.state;
  const bool is_up = state == PostgresState::kRunning || state == PostgresState::kRestarting || state == PostgresState::kStarting;
  return task_allows && is_up && !s.seen.postgres.query_failed && s.seen.postgres.lsn.known();
}

model::Timeline published_timeline(const Situation& s) {
  const auto& node = s.seen.postgres;
  if (node.is_primary) return node.timeline;
  return node.received_timeline.known() ? node.received_timeline : node.replica_timeline;
}

void add_positions(const Situation& s, boost::json::object& document) {
  const auto& node = s.seen.postgres;
  document["xlog_location"] = node.lsn.value;
  if (!node.is_primary) {
    if (node.replayed.known()) document["replay_lsn"] = node.replayed.value;
    if (node.received.known()) document["receive_lsn"] = node.received.value;
    if (node.replication_state == model::ReplicationState::kStreaming) document["replication_state"] = "streaming";
    if (node.replication_state == model::ReplicationState::kInArchiveRecovery) document["replication_state"] = "in archive recovery";
  }
  if (const auto timeline = published_timeline(s); timeline.known()) document["timeline"] = timeline.value;
}

void add_pending_restart(const Situation& s, boost::json::object& document) {
  if (s.seen.postgres.pending_restart.empty()) return;
  document["pending_restart"] = true;
  boost::json::object reasons;
  for (const auto& [name, values] : s.seen.postgres.pending_restart) {
    reasons[name] = boost::json::object{{"old_value", values.first}, {"new_value", values.second}};
  }
  document["pending_restart_reason"] = reasons;
}

void note_slots_of_primary(const Situation& s, model::MemberNotes& notes) {
  notes.failover_slots = failover_slots(s);
  notes.unkept_slots = unkept_slots(s);
  for (const auto& slot : s.seen.postgres.slots) {
    if (slot.two_phase && s.seen.dynamic().slots.contains(slot.name)) notes.two_phase_slots.push_back(slot.name);
  }
}

// The others count on it that a primary of the pause which says that it is over takes no more writes without the lease.
bool leads_on_from_pause(const Situation& s) { return s.memory.evidence.pause.ended_at && may_write(s) && !s.seen.is_leader(); }

// Rounded down to a power of two, from 4 s on.
std::int64_t published_replay_seconds(const Situation& s) {
  const auto& node = s.seen.postgres;
  const auto seconds = static_cast<std::uint32_t>(node.replay_takes / std::chrono::seconds(1));
  return is_standby(s) && node.replay_hold == model::ReplayHold::kNothing && seconds >= 4 ? std::bit_floor(seconds) : 0;
}

model::MemberNotes own_notes(const Situation& s) {
  const auto& node = s.seen.postgres;
  auto lacking = unfinished_slots(s);
  if (is_standby(s)) lacking.insert(node.slots_to_copy.begin(), node.slots_to_copy.end());
  model::MemberNotes notes{
      .disk_trouble = fitness_of(node.troubles) != model::Fitness::kFit,
      .matriarch_version = std::string(model::kVersion),
      .knows_fence = s.seen.dynamic().takeover && (node.server_version == 0 || node.server_version >= 130000),
      .streams_as_member = s.seen.dynamic().protect_commits && !node.may_stream_as_stranger,
      .access_stamp = node.access_stamp,
      .copies_slots = awaits_or_copies_slots(s),
      .completes_archive = node.is_primary && node.archive.has_the_rest,
      .own_wal = is_standby(s) && node.may_have_own_wal && sync_requested(s),
      .lacks_slots = fmt::format("{}", fmt::join(lacking, ", ")),
      .unit = s.seen.settings->unit,
      .fitness = fitness_of(node.troubles),
      .wal_disk = node.wal_disk,
      .replay_seconds = published_replay_seconds(s),
      .working_set = node.is_primary ? node.working_set_stamp : ""};
  for (const model::Trouble& one : node.troubles) {
    if (fitness_of(one.kind) == model::Fitness::kUnfit) notes.unfit_by.push_back(one.kind);
  }
  // Also while it stops or is down: a standby would take silence to mean that there are none, and miss their loss.
  if (node.is_primary || node.role == model::PostgresRole::kPrimary) note_slots_of_primary(s, notes);
  return notes;
}

}  // namespace

// In the order of the file. A tag that is off is left out, but where a priority of its own says otherwise.
boost::json::object published_tags(const Situation& s) {
  const model::Tags& tags = my_tags(s);
  const std::array<std::pair<std::string_view, bool>, 5> switches{{{"clonefrom", tags.clonefrom()},
                                                                   {"nofailover", tags.nofailover()},
                                                                   {"noloadbalance", tags.noloadbalance()},
                                                                   {"nosync", tags.nosync()},
                                                                   {"nostream", tags.nostream()}}};
  const auto is_said = [&](std::string_view name, bool is_on) {
    return is_on || (name == "nofailover" && tags.custom.contains("failover_priority")) || (name == "nosync" && tags.custom.contains("sync_priority"));
  };
  boost::json::object published;
  for (const auto& [name, value] : tags.custom) {
    const auto* found = std::find_if(switches.begin(), switches.end(), [&](const auto& one) { return one.first == std::string_view(name); });
    if (found == switches.end()) published[name] = value;
    else if (is_said(found->first, found->second)) published[name] = found->second;
  }
  for (const auto& [name, is_on] : switches) {
    if (is_said(name, is_on)) published.emplace(name, is_on);
  }
  if (s.memory.standby.leaving_sync_since) {
    published["nosync"] = true;
    published["sync_priority"] = 0;
  }
  return published;
}

boost::json::object member_document(const Situation& s, boost::json::storage_ptr storage) {
  const auto& postgresql = s.seen.settings->postgresql;
  const auto& node = s.seen.postgres;
  boost::json::object document(16, std::move(storage));
  document["conn_url"] = url_of(postgresql.connect_address, postgresql.database);
  document["api_url"] = s.seen.settings->restapi.api_url();
  const bool is_unready = node.state == model::PostgresState::kRunning && new_copy_lacks_slots(s);
  document["state"] = model::to_text(is_unready ? model::PostgresState::kCreatingReplica : node.state);
  // With its new timeline, which a standby compares with its own: not after the task that promoted it.
  document["role"] = model::to_text(node.is_running && node.is_primary ? model::PostgresRole::kPrimary : node.role);
  document["version"] = model::kPatroniVersion;
  if (!s.seen.settings->site.empty()) document["site"] = s.seen.settings->site;
  if (postgresql.proxy_address) document["proxy_url"] = url_of(*postgresql.proxy_address, postgresql.database);
  if (s.seen.is_leader() && s.memory.comparison.state != RewindState::kCheckpointDone) document["checkpoint_after_promote"] = false;
  if (auto tags = published_tags(s); !tags.empty()) document["tags"] = std::move(tags);
  add_pending_restart(s, document);
  if (positions_are_published(s)) add_positions(s, document);
  if (is_unready || succession::has_diverged(s.memory.comparison, node, cluster(s)))
    document.erase("replication_state");  // readers take "streaming" for a member that serves
  if (s.memory.scheduled_restart) document["scheduled_restart"] = model::to_json(*s.memory.scheduled_restart);
  if (paused(s) || leads_on_from_pause(s)) document["pause"] = true;
  model::codec::write_members(own_notes(s), document);
  return document;
}

bool same_apart_from_positions(const boost::json::object& a, const boost::json::object& b) {
  const auto is_position = [](std::string_view key) {
    return key == "xlog_location" || key == "replay_lsn" || key == "receive_lsn";
  };
  // In any order: the store has Patroni's fields first.
  const auto says_nothing_beyond = [&](const boost::json::object& one, const boost::json::object& other) {
    return std::ranges::all_of(one, [&](const auto& field) {
      const auto* same = other.find(field.key());
      return is_position(field.key()) || (same != other.end() && same->value() == field.value());
    });
  };
  return says_nothing_beyond(a, b) && says_nothing_beyond(b, a);
}

}  // namespace matriarch::rules
