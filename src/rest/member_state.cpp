#include "rest/member_state.hpp"

#include <algorithm>

#include "rest/tags.hpp"
#include "succession/candidate.hpp"
#include "succession/divergence.hpp"
#include "succession/fence.hpp"
#include "succession/patience.hpp"

namespace matriarch::rest {
namespace {

using model::MemberState;

double seconds_between(model::Instant from, model::Instant to) {
  return std::chrono::duration<double>(to - from).count();
}

// The configured tags, plus those that a node adds while it withdraws as a synchronous standby.
model::Tags published_tags(const Reading& reading) {
  model::Tags tags{effective_tags(reading.settings->tags)};
  if (reading.snapshot && reading.snapshot->decision.memory.standby.leaving_sync_since) {
    tags.custom["nosync"] = true;
    tags.custom["sync_priority"] = 0;
  }
  return tags;
}

// A WAL receiver that the primary rejects shows as streaming for a moment at every attempt. No WAL arrives then.
bool only_tries_to_stream(const model::PostgresNode& node) {
  return node.replication_state == model::ReplicationState::kStreaming && node.wal_came_at != model::Instant{} &&
         node.observed_at > node.wal_came_at + model::Milliseconds(3'000);
}

// In quorum mode, one stalled standby does not block commits.
bool commits_wait(const model::PostgresNode& node) {
  const auto confirms = [&](const model::WalSender& sender) {
    return sender.sync_state == model::SyncState::kQuorum && sender.flush >= node.lsn;
  };
  return node.is_primary && node.commits_hang_since != model::Instant{} &&
         std::ranges::count_if(node.wal_senders, confirms) < node.sync_names.num;
}

void describe_positions(const model::PostgresNode& node, const NodeStatus& status, MemberState& state) {
  state.has_positions = true;
  state.in_recovery = !status.is_primary;
  state.server_version = node.server_version;
  if (status.timeline.known()) state.timeline = status.timeline.value;
  state.location = status.location;
  if (status.is_primary) return;
  state.received = status.received;
  state.replayed = status.replayed;
  state.replay_paused = node.replay_paused;
  if (node.replay_takes.count() > 0) state.replay_takes_ms = node.replay_takes.count();
  state.warmth = node.warmth;
  state.replication_state = status.replication_state;
}

void describe_server(const Reading& reading, MemberState& state) {
  const model::PostgresNode& node = *reading.postgres;
  if (node.system_id) state.system_id = node.system_id->text;
  state.pending_restart = !node.pending_restart.empty();
  state.troubles = node.troubles;
  state.disk_used = node.disk_used;
  if (!node.replay_blockers.empty())
    state.replay_blockers =
        reading.is_for_admin ? model::to_text(node.replay_blockers) : model::pids_text(node.replay_blockers);
  state.replay_delayed = node.replay_hold == model::ReplayHold::kDelay;
  state.may_have_unread_wal = node.may_have_unread_wal;
  state.is_connecting = only_tries_to_stream(node);
  state.may_have_own_wal = node.may_have_own_wal;
  state.lacks_wal = node.upstream_lacks_wal;
  state.archive_trouble = node.archive.trouble;
  state.synchronous_commit = node.synchronous_commit;
  state.sync_names_overridden = node.sync_names_overridden;
  auto& slots = state.logical_slots.emplace();
  for (const auto& slot : node.slots) {
    if (!slot.logical) continue;
    slots.push_back({.name = slot.name,
                     .logical = true,
                     .database = slot.database,
                     .plugin = slot.plugin,
                     .confirmed_flush_lsn = slot.confirmed_flush_lsn,
                     .active = slot.active,
                     .failover = slot.failover,
                     .is_lasting = slot.is_lasting,
                     .resumed_from = slot.resumed_from});
  }
  state.protects_commits = node.protects_commits;
  state.library_trouble = node.library_trouble;
  if (node.unanswered > 0) state.takes_no_connections_for = seconds_between(node.unanswered_since, reading.now);
  if (commits_wait(node)) state.commits_wait_for = seconds_between(node.commits_hang_since, reading.now);
}

void describe_decision(const Reading& reading, const NodeStatus& status, MemberState& state) {
  const model::Observation& seen = reading.snapshot->seen;
  const model::Memory& memory = reading.snapshot->decision.memory;
  state.watchdog_failed = reading.settings->watchdog.mode == model::WatchdogMode::kRequired && !seen.watchdog_healthy;
  if (state.is_complete) state.is_complete = succession::is_complete(*reading.postgres, memory.evidence);
  if (seen.cut_for) state.cut_for = seen.cut_for->value;
  state.offers_takeover = reading.cluster() != nullptr && seen.has_lock() && succession::is_offered(*reading.cluster());
  if (!seen.hosts.empty()) {
    state.probes_arrive = std::ranges::none_of(
        seen.hosts, [](const auto& host) { return !host.second.was_reached && host.second.missed > 0; });
  }
  for (const auto& [name, probe] : seen.full_size_probes) {
    if (probe.lost >= probe.kLossesThatCount && reading.now < probe.sent_at + std::chrono::seconds(10))
      state.large_packets_miss += (state.large_packets_miss.empty() ? "" : ", ") + name.text;
  }
  state.false_alarms = succession::false_alarms(memory.suspicion, reading.dynamic(), reading.now);
  // The cause, such as a wrong password, often explains why a standby is not streaming.
  if (memory.comparison.state == model::RewindState::kCheck && seen.divergence &&
      seen.divergence->verdict == model::DivergenceReport::Verdict::kUnknown)
    state.cannot_compare = seen.divergence->says;
  state.has_diverged = status.has_diverged;
  state.has_strayed =
      reading.cluster() != nullptr && succession::has_strayed(memory.comparison, *reading.postgres, *reading.cluster());
  state.needs_copy = status.has_diverged && memory.comparison.only_a_copy_helps;
  const model::PostgresSettings& settings = reading.settings->postgresql;
  if (status.has_diverged && !succession::can_be_rewound(settings, *reading.postgres))
    state.needs_copy = state.needs_copy || !settings.remove_data_directory_on_diverged_timelines;
}

}  // namespace

MemberState state_of_member(const Reading& reading, const NodeStatus& status) {
  MemberState state{.state = std::string(status.gets_nothing ? "not streaming" : status.state),
                    .role = std::string(status.role),
                    .failsafe = status.failsafe_active,
                    .tags = published_tags(reading),
                    .reaches_store = status.store_available,
                    .write_refusal = reading.write_refusal,
                    .store_ended = reading.store_ended,
                    .holds_lease = status.holds_lease};
  if (status.holds_lease) state.lease_margin = seconds_between(reading.now, reading.lease.valid_until);
  if (const auto* cluster = reading.last_known_cluster(); cluster != nullptr && cluster->leader)
    state.leader = cluster->leader->name.text;
  if (reading.dynamic().synchronous()) state.is_complete = false;
  if (status.has_positions) describe_positions(*reading.postgres, status, state);
  describe_server(reading, state);
  if (reading.snapshot) describe_decision(reading, status, state);
  return state;
}

}  // namespace matriarch::rest
