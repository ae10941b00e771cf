// Another node holds the leader lock: this one follows.
#include <fmt/format.h>

#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/engine/tables.hpp"
#include "rules/following/rewind.hpp"
#include "rules/following/slots.hpp"
#include "rules/following/upstream.hpp"
#include "rules/modes/maintenance.hpp"
#include "succession/divergence.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::PostgresRole;
using model::RewindState;
using model::TaskKind;

constexpr model::Milliseconds kReloadTakes{1'000};

// ---- follower ------------------------------------------------------------------------------------------------------

// Somebody wrote it by hand: whoever leads has a session. A primary that leads by consent, without store, has no key at all.
bool leads_for_ever(const Situation& s) {
  const auto& leader = cluster(s).leader;
  return leader && leader->session == 0 && !leader->revision.absent();
}
Plan warn_of_eternal_leader(const Situation& s) {
  return {.notes = {fmt::format("the leader key names {} but has no lease, so it never expires: delete the key unless that node is the leader", leader_name(s))}};
}

bool view_is_older_than_my_lease(const Situation& s) { return view_predates_lease(s); }
Plan read_again(const Situation&) {
  return {.says = "acquired the leader lock; reading the store again", .keep_lease = true, .needs = {.linearizable_view = true}};
}

bool stray_primary_of_standby_cluster(const Situation& s) { return !paused(s) && in_standby_cluster(s) && may_write(s); }
Plan demote_stray(const Situation&) {
  return {.actions = {model::FencePostgres{"this node runs as a primary in a standby cluster, without the lock"}}, .says = "cannot be a real primary in a standby cluster"};
}

bool primary_without_lock(const Situation& s) { return !paused(s) && may_write(s); }
Plan demote_at_once(const Situation& s) {
  return {.actions = {model::FencePostgres{fmt::format("{} holds the leader lock", leader_name(s))}},
          .says = "demoting self because I do not have the lock and I was a leader"};
}

bool wishes_wait(const Situation& s) { return wish_needs_the_server(s); }

Plan follow(const Situation& s) {
  if (const auto& suspicion = s.memory.suspicion; suspicion.since && suspicion.command_run_at >= suspicion.since) {
    return {.says = fmt::format("{} is unreachable: waiting for fence_command to succeed (`events` shows failures), or for the lease to expire", leader_name(s))};
  }
  const char* whom = in_standby_cluster(s) ? "a standby leader" : "a leader";
  return {.says = fmt::format("no action. I am ({}), a secondary, and following {} ({})", me(s), whom, leader_name(s)), .is_calm = true};
}

// ---- following -----------------------------------------------------------------------------------------------------

// Only an operator makes a second primary, and what it has written since is nowhere else.
bool stays_as_it_is_in_pause(const Situation& s) { return paused(s) && (may_write(s) || !upstream_for(s)); }
Plan change_nothing(const Situation& s) {
  if (!may_write(s)) return {.says = fmt::format("no action. I am ({})", me(s)), .is_calm = true, .keep_lease = holds_lease(s)};
  Plan plan{.says = "continue to run as primary without lock"};
  if (s.seen.postgres.role != PostgresRole::kPrimary) plan.actions.emplace_back(model::SetRole{PostgresRole::kPrimary});
  return plan;
}

bool repair(const Situation& s) { return repair_is_due(s); }

// Only at the beat of loop_wait: an administrator's pause stays, and the end of each look calls for the next decision.
bool replay_was_paused(const Situation& s) {
  const bool is_beat = s.memory.rhythm.position_noted_at == s.seen.now;
  return is_beat && !paused(s) && s.seen.postgres.replay_paused && s.seen.postgres.server_version >= 140000;
}
Plan resume_replay(const Situation&) { return {.actions = {model::ResumeReplay{}}}; }

PostgresRole role_here(const Situation& s) {
  return in_standby_cluster(s) && has_lock(s) ? PostgresRole::kStandbyLeader : PostgresRole::kReplica;
}
// In pause a standby leader keeps its role until somebody else leads.
bool role_changed(const Situation& s) {
  const auto role = s.seen.postgres.role;
  if (paused(s) && unlocked(s)) return false;
  return is_standby(s) && role != role_here(s) && role != PostgresRole::kUninitialized && !s.seen.postgres.is_starting();
}
Plan set_role(const Situation& s) {
  Plan plan{.actions = {model::SetRole{role_here(s)}}};
  if (role_here(s) == PostgresRole::kStandbyLeader) plan.actions.emplace_back(model::RunCallback{"on_role_change"});
  return plan;
}

bool restarts_lately_failed(const Situation& s) { return s.seen.now < s.memory.starts.retry_at; }

// An upstream without a host: the tag "nostream" leaves a standby with the archive alone.
std::optional<model::Upstream> wanted_upstream(const Situation& s) { return streams_from_nobody(s) ? model::Upstream{} : upstream_for(s); }

bool upstream_changed(const Situation& s) {
  if (!is_standby(s)) return false;
  const auto& now = s.seen.postgres.upstream;
  if (streams_from_nobody(s)) return now && !now->host.empty();
  const auto wanted = wanted_upstream(s);
  return wanted && (!now || !same_connection(*wanted, *now));
}
// primary_conninfo and the slot's name are read again on a reload from PostgreSQL 13 on, the commands from 14 on.
bool needs_restart(const Situation& s) {
  const int version = s.seen.postgres.server_version;
  if (version == 0 || version >= 140000) return false;
  const auto wanted = wanted_upstream(s);
  if (!wanted) return false;
  const auto& now = s.seen.postgres.upstream;
  const bool commands_differ = now && (wanted->restore_command != now->restore_command || wanted->archive_cleanup_command != now->archive_cleanup_command);
  return version < 130000 || commands_differ;
}
Memory with_comparison_wanted(const Situation& s) {
  return remembering(s, [&](Memory& memory) {
    if (!unlocked(s)) want_comparison(s, memory);
  });
}

bool must_compare_first(const Situation& s) { return upstream_changed(s) && !streams_from_nobody(s) && must_compare_before_following(s); }
Plan await_comparison(const Situation& s) {
  Plan plan{.says = fmt::format("comparing timelines with {} before following", reference(s)->name()), .keep_lease = holds_lease(s), .wake_at = s.seen.now + loop_wait(s)};
  if (s.memory.comparison.state == model::RewindState::kCheck) return plan;
  plan.memory = remembering(s, [&](Memory& memory) {
    memory.comparison.state = model::RewindState::kCheck;
    memory.comparison.wanted_at = s.seen.now;
  });
  return plan;
}

bool upstream_changed_needs_restart(const Situation& s) { return upstream_changed(s) && needs_restart(s) && !s.seen.postgres.is_starting() && !restarts_lately_failed(s); }
Plan restart_to_follow(const Situation& s) {
  return {.actions = {model::StartTask{{.kind = TaskKind::kFollow, .name = "changing primary_conninfo and restarting", .upstream = wanted_upstream(s), .role = role_here(s)}}},
          .keep_lease = holds_lease(s),
          .memory = with_comparison_wanted(s)};
}
// A reload shows in the next status query; the same one is not asked for again before.
std::string text_of(const model::Upstream& upstream) { return fmt::format("{}:{}/{}", upstream.host, upstream.port, upstream.slot); }
bool asked_for_it_lately(const Situation& s) {
  return s.memory.standby.follow_asked == text_of(*wanted_upstream(s)) && s.seen.now < s.memory.standby.follow_asked_at + kReloadTakes;
}
// After a rewind the start itself needs WAL of the leader. A server that starts cannot be asked whom it follows: it is told once a minute.
bool may_be_told(const Situation& s) {
  const auto& node = s.seen.postgres;
  if (!node.is_starting()) return true;
  const bool was_told = s.memory.standby.follow_asked == text_of(*wanted_upstream(s)) && s.memory.standby.follow_asked_at >= std::max(node.state_since, s.seen.now - std::chrono::minutes(1));
  return node.role == PostgresRole::kReplica && s.seen.now >= node.state_since + kStandbyStartsWithin && !was_told;
}
bool upstream_changed_needs_reload(const Situation& s) {
  return upstream_changed(s) && !needs_restart(s) && may_be_told(s) && !asked_for_it_lately(s);
}
Plan reload_to_follow(const Situation& s) {
  Memory memory = with_comparison_wanted(s);
  memory.standby.follow_asked = text_of(*wanted_upstream(s));
  memory.standby.follow_asked_at = s.seen.now;
  return {.actions = {model::FollowByReload{*wanted_upstream(s)}}, .keep_lease = holds_lease(s), .needs = {.fresh_positions = true}, .memory = std::move(memory)};
}

// A copy may have to take the place of the old data before it is complete, so it needs the site's consent; and one member after the other,
// so that not all old copies are gone at once. Turns go round by the clock: a member that is stopped, or may not be copied, holds nobody up. The
// second half of a turn is for the others to hear of a copy.
bool is_my_turn_to_be_copied(const Situation& s) {
  std::int64_t before_me = 0, waiting = 1;
  for (const auto& [name, member] : cluster(s).members) {
    const bool streams = member.replication_state == "streaming";
    if (name == me(s) || cluster(s).is_led_by(name) || streams || member.tags.nostream()) continue;
    if (member.state == "creating replica") return false;
    ++waiting;
    if (name < me(s)) ++before_me;
  }
  const auto half_a_turn = std::max(2 * loop_wait(s), model::Milliseconds(10'000));
  return waiting == 1 || s.seen.wall_now.time_since_epoch() / half_a_turn % (2 * waiting) == 2 * before_me;
}
bool is_kept_in_the_past(const Situation& s) {
  const auto& settings = s.seen.settings->postgresql;
  return settings.recovery_conf.contains("recovery_min_apply_delay") || settings.parameters.contains("recovery_min_apply_delay");
}

// A replay that is behind, by a delay, a pause or a long query, asks for no WAL: that it receives none is no trouble.
bool has_waited_for_wal(const Situation& s, model::Milliseconds patience) {
  const auto& node = s.seen.postgres;
  return !node.replay_paused && node.observed_at >= std::max(node.wal_came_at, node.replay_busy_at) + patience;
}

// It was compared with this leader, which has all that it has. A copy that cannot keep up is not made again and again.
bool cannot_go_on(const Situation& s) {
  constexpr model::Milliseconds kPatience{10'000}, kKeepsUp{20'000}, kBetweenCopies{60'000}, kBetweenVainCopies{1'800'000};
  const auto& node = s.seen.postgres;
  const bool may_be_copied = s.seen.settings->postgresql.remove_data_directory_on_diverged_timelines && !is_kept_in_the_past(s) && !is_in_maintenance(s) && !keeps_own_commits(s);
  const bool follows_leader = node.upstream && (cluster(s).is_led_by(node.upstream->name) || copies_remote(s));
  const bool lacks_wal = node.upstream_lacks_wal && follows_leader && has_waited_for_wal(s, kPatience);
  const bool kept_up = node.wal_came_at >= s.memory.standby.copied_at + kKeepsUp;
  const auto next_copy = s.memory.standby.copied_at + (kept_up ? kBetweenCopies : kBetweenVainCopies);
  const bool is_time = s.seen.now >= s.memory.starts.retry_at && s.seen.now >= next_copy;
  return lacks_wal && may_be_copied && is_time && !paused(s) && is_standby(s) && !unlocked(s) &&
         node.replication_state != model::ReplicationState::kStreaming && is_same_as_leader(s) && is_my_turn_to_be_copied(s);
}
Plan copy_anew(const Situation& s) {
  if (copies_remote(s)) return copy_of_remote(s, "reinitializing because the other site lacks the WAL that this node needs next");
  const std::string name = fmt::format("reinitializing because {} lacks the WAL that this node needs next", leader_name(s));
  return {.actions = {model::StartTask{{.kind = TaskKind::kReinitialize, .name = name, .source = clone_source(s)->name, .role = PostgresRole::kReplica}}}, .says = name};
}

// PostgreSQL follows a timeline as soon as it hears of it, and no process of it ever leaves one that was abandoned (rescanLatestTimeLine). What it
// replayed is of the timeline before, so only a new process can choose again.
bool clings_to_an_abandoned_timeline(const Situation& s) {
  constexpr model::Milliseconds kPatience{3'000};
  const auto& node = s.seen.postgres;
  const bool is_to_stream = is_standby(s) && !node.is_starting() && node.upstream && !node.upstream->host.empty();
  const auto mine = standby_timeline(s);
  const bool has_another_trouble = !troubles_of(node.troubles, model::Topic::kServer).empty() && !node.awaits_other_timeline;
  // A receiver tells of the timeline that it asks for, not of the one that is replayed.
  const bool leader_refuses = node.awaits_other_timeline && node.upstream && cluster(s).is_led_by(node.upstream->name);
  const bool is_behind = mine.known() && reference(s) && (mine < reference(s)->timeline || leader_refuses);
  const bool had_time = has_waited_for_wal(s, kPatience) && s.seen.now >= s.memory.standby.follow_asked_at + kPatience;
  return is_to_stream && !has_another_trouble && !paused(s) && !is_in_maintenance(s) && !unlocked(s) && node.replication_state != model::ReplicationState::kStreaming &&
         is_same_as_leader(s) && is_behind && had_time &&
         s.memory.standby.restarted_to_stream_from != s.memory.comparison.with && !restarts_lately_failed(s);
}
Plan restart_to_stream(const Situation& s) {
  Memory memory = with_comparison_wanted(s);
  memory.standby.restarted_to_stream_from = s.memory.comparison.with;
  const std::string name = fmt::format("restarting because the server does not switch to timeline {}", reference(s)->timeline);
  return {.actions = {model::StartTask{{.kind = TaskKind::kFollow, .name = name, .upstream = wanted_upstream(s), .role = role_here(s)}}},
          .keep_lease = holds_lease(s),
          .memory = std::move(memory)};
}

bool standby_leader_has_no_address(const Situation& s) { return in_standby_cluster(s) && !has_lock(s) && !unlocked(s) && !upstream_for(s) && !streams_from_nobody(s); }
Plan keep_old_upstream(const Situation&) { return {.says = "continue following the old known standby leader"}; }

bool cannot_follow(const Situation& s) {
  return reference(s) && succession::has_diverged(s.memory.comparison, s.seen.postgres, cluster(s));
}
Plan name_the_way_out(const Situation& s) {
  return {
      .says = fmt::format("this node has diverged from {} and cannot follow it: reinitialize it with `matriarch reinit`{}",
                          reference(s)->name(),
                          s.seen.settings->postgresql.use_pg_rewind || s.memory.comparison.only_a_copy_helps
                              ? ""
                              : ", or turn on postgresql.use_pg_rewind"),
      .keep_lease = holds_lease(s)};
}

Plan keep_following(const Situation& s) {
  return {.keep_lease = holds_lease(s)};
}

}  // namespace

Table follower_table() {
  return {
      .name = "follower",
      .about = "Another node holds the leader lock.",
      .duties = {{"leader-without-lease", leads_for_ever, warn_of_eternal_leader, "The leader key has no lease, and would never expire: report that."}},
      .verdicts =
          {
              {"view-older-than-lease", view_is_older_than_my_lease, read_again, "This node acquired the lock after this view was read: read the store again."},
              {"stray-primary-in-standby-cluster", stray_primary_of_standby_cluster, demote_stray, "This node runs as a primary in a standby cluster, without the lock: kill it (S15)."},
              {"primary-without-lock", primary_without_lock, demote_at_once, "Another node is the leader: kill this primary at once (S15)."},
              {"follower-wishes", wishes_wait, hand_over, "An operator requested an action on this server.", "wishes"},
              {"follow", always, follow, "Follow the leader.", "following"},
          },
  };
}

Table following_table() {
  std::vector<Rule> duties = comparison_duties_when_running();
  duties.push_back({"resume-replay", replay_was_paused, resume_replay, "The server paused replay because a parameter is too low: resume replay. The server shuts down if it cannot continue."});
  duties.push_back({"standby-role", role_changed, set_role, "This standby's role does not match its place in the cluster: correct the role."});
  Table table{
      .name = "following",
      .about = "These rules keep a standby connected to the right upstream server.",
      .duties = std::move(duties),
      .verdicts =
          {
              {"as-it-is-in-pause", stays_as_it_is_in_pause, change_nothing, "The cluster is paused: leave a primary as it is, and also a standby that has no server to follow."},
              {"repair-first", repair, hand_over, "This standby has diverged from the leader: repair it.", "repair"},
              {"standby-leader-without-address", standby_leader_has_no_address, keep_old_upstream, "The standby leader's address is unknown: keep the old upstream server."},
              {"compare-before-following", must_compare_first, await_comparison,
               "This node may have WAL that the leader lacks: compare timelines first, because received WAL would overwrite the difference (S18)."},
              {"change-upstream-by-restart", upstream_changed_needs_restart, restart_to_follow, "The upstream server has changed, and this PostgreSQL version needs a restart for that: restart."},
              {"change-upstream", upstream_changed_needs_reload, reload_to_follow, "The upstream server has changed: reload the configuration."},
              {"abandoned-timeline", clings_to_an_abandoned_timeline, restart_to_stream,
               "This standby has not diverged, but its server waits for an abandoned timeline: restart it, once per leader."},
              {"upstream-lacks-wal", cannot_go_on, copy_anew,
               "The leader lacks the WAL that this standby needs next, and remove_data_directory_on_diverged_timelines is on: reinitialize the standby, one member at a time."},
              {"diverged-for-good", cannot_follow, name_the_way_out,
               "This standby has diverged, and may be neither rewound nor reinitialized automatically: tell the operator."},
              {"keep-following", always, keep_following, "This standby follows the right upstream server."},
          },
  };
  const auto copying = slot_copying_rows();
  table.verdicts.insert(table.verdicts.end() - 1, copying.begin(), copying.end());
  return table;
}

}  // namespace matriarch::rules
