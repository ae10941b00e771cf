// Synchronous replication on a serving primary: /sync in the store and synchronous_standby_names in the server.
//
// Order is everything. A name is recorded as promotable only after commits wait for it and it has caught up; it is taken
// off the record before commits stop waiting for it (docs/reference/invariants.md S5, S6, S9). One step a decision, each on what is
// seen then; nothing waits inside a rule.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/sync/quorum_planner.hpp"
#include "rules/sync/record.hpp"
#include "rules/sync/standbys.hpp"
#include "rules/sync/sync_names.hpp"

namespace matriarch::rules {
namespace {

using model::Instant;
using model::MemberName;
using model::Memory;
using model::Milliseconds;
using model::WriteKind;

constexpr Milliseconds kReloadTakes{1'000};    // then the names are asked for again
constexpr Milliseconds kLookAgainAfter{50};

Names intersection(const Names& a, const Names& b) {
  Names both;
  std::set_intersection(a.begin(), a.end(), b.begin(), b.end(), std::inserter(both, both.end()));
  return both;
}
bool contains_all(const Names& all, const Names& some) { return std::includes(all.begin(), all.end(), some.begin(), some.end()); }
Names united(Names a, const Names& b) {
  a.insert(b.begin(), b.end());
  return a;
}

// ---- steps ---------------------------------------------------------------------------------------------------------

std::string listed(const Names& names) {
  std::vector<std::string> texts;
  for (const MemberName& name : names) texts.push_back(name.text);
  return fmt::format("{}", fmt::join(texts, ","));
}

Plan record(const Situation& s, const Names& voters, int quorum, std::string note) {
  Plan plan{.actions = {own_record(s, voters, quorum)}};
  if (!note.empty()) plan.notes.push_back(std::move(note));
  return plan;
}

Plan set_names(const Situation& s, const std::string& text) {
  return {.actions = {model::SetSyncNames{text}},
          .needs = {.fresh_positions = true},
          .wake_at = s.seen.now + kLookAgainAfter,
          .memory = remembering(s,
                                [&](Memory& memory) {
                                  memory.sync.asked = text;
                                  memory.sync.asked_at = s.seen.now;
                                }),
          .notes = {fmt::format("Assigning synchronous_standby_names to {}", text)}};
}

// At once at first, then ever more rarely: a standby may need minutes to catch up.
Plan look_again(const Situation& s) {
  constexpr Milliseconds kLongest{1'000};
  const auto& changed_at = s.memory.sync.changed_at;
  const auto pause = changed_at ? std::chrono::duration_cast<Milliseconds>(s.seen.now - *changed_at) / 4 : kLongest;
  const Instant next = s.seen.postgres.observed_at + std::clamp(pause, kLookAgainAfter, kLongest);
  if (s.seen.now >= next) return {.needs = {.fresh_positions = true}, .wake_at = s.seen.now + kLookAgainAfter};
  return {.wake_at = next};
}
Plan nothing(const Situation&) { return {}; }

const std::string& names_in_effect(const Situation& s) { return s.seen.postgres.sync_names.text; }
// Then no commit is confirmed, and any record stays as good as it is.
bool commits_are_blocked(const Situation& s) { return names_in_effect(s) == kNobody; }
bool names_are_settled(const Situation& s) { return !s.memory.sync.asked_at || s.memory.sync.asked == names_in_effect(s); }

// ---- ALTER SYSTEM --------------------------------------------------------------------------------------------------

// Whether an override was ever in force cannot be known: it may have come and gone between two looks.
bool names_are_overridden(const Situation& s) { return s.seen.postgres.sync_names_overridden; }
bool override_has_ended(const Situation& s) { return s.seen.postgres.sync_overrides_ended != s.memory.evidence.sync_overrides_answered; }

bool override_voids_record(const Situation& s) {
  return (names_are_overridden(s) || override_has_ended(s)) && (!cluster(s).sync.voters.empty() || s.seen.store.sync_is_in_doubt);
}
Plan void_record(const Situation& s) {
  return record(s, {}, 0, "ALTER SYSTEM has set synchronous_standby_names: no standby counts as synchronous until it has caught up again");
}
Plan prove_anew(const Situation& s) {
  return {.wake_at = s.seen.now + kLookAgainAfter, .memory = remembering(s, [&](Memory& memory) {
            memory.evidence.sync_overrides_answered = s.seen.postgres.sync_overrides_ended;
            memory.sync.changed_at = s.seen.now;
            memory.sync.flush_at_change = {};
            memory.sync.ready.clear();
          })};
}

// ---- common --------------------------------------------------------------------------------------------------------

bool standbys_are_unknown(const Situation& s) { return s.seen.postgres.query_failed; }

bool write_is_under_way(const Situation& s) { return under_way(s, WriteKind::kSync); }

bool fence_must_stay(const Situation& s) { return !own_record(s, {}, 0).fenced.empty(); }
bool record_is_left_over(const Situation& s) {
  const auto& sync = cluster(s).sync;
  return !sync_requested(s) && sync.active() && (!fence_must_stay(s) || !sync.voters.empty() || sync.leader != me(s) || s.seen.store.sync_is_in_doubt);
}
Plan delete_record(const Situation& s) {
  if (fence_must_stay(s)) return record(s, {}, 0, "Disabled synchronous replication; /sync is kept because it records a fenced member");
  return {.actions = {model::DeleteSync{cluster(s).sync.revision}}, .notes = {"Disabled synchronous replication"}};
}
bool names_are_left_over(const Situation& s) {
  const bool has_asked = s.memory.sync.asked == own_sync_names(s) && s.memory.sync.asked_at;
  const bool is_in_vain = has_asked && (s.seen.now < s.memory.sync.asked_at + kReloadTakes || names_are_overridden(s));
  return !sync_requested(s) && names_in_effect(s) != own_sync_names(s) && !is_in_vain;
}
Plan set_own_names(const Situation& s) { return set_names(s, own_sync_names(s)); }
bool is_off(const Situation& s) { return !sync_requested(s); }

bool record_is_missing(const Situation& s) { return !cluster(s).sync.active(); }
Plan enable(const Situation& s) { return record(s, {}, 0, "Enabled synchronous replication"); }

// Only the leader may then be promoted, which is always safe.
bool record_names_another(const Situation& s) { return cluster(s).sync.leader != me(s); }
Plan claim_record(const Situation& s) {
  return record(s, {}, 0, fmt::format("Inconsistent state of /sync key detected, leader = {} doesn't match {}, updating synchronous replication key",
                                      cluster(s).sync.leader, me(s)));
}

// A write that arrives late was good under the names of its time only. Where commits wait for nobody no change weakens them, and strict
// mode must not need the store to make them wait.
bool late_write_may_land(const Situation& s) { return s.seen.store.sync_is_in_doubt && !names_in_effect(s).empty(); }
Plan write_record_again(const Situation& s) { return record(s, cluster(s).sync.voters, cluster(s).sync.quorum, ""); }

bool offer_or_fence_is_outdated(const Situation& s) {
  const auto& sync = cluster(s).sync;
  const model::WriteSync wanted = own_record(s, sync.voters, sync.quorum);
  return wanted.offer != sync.offer || wanted.fenced != sync.fenced;
}

bool names_are_awaited(const Situation& s) { return !names_are_settled(s) && s.seen.now < s.memory.sync.asked_at + kReloadTakes; }

// They may have been written all the same, and no standby is recorded while they could still come into effect.
Plan take_request_back(const Situation& s) { return set_names(s, names_in_effect(s)); }
bool names_were_asked_in_vain(const Situation& s) { return !names_are_settled(s); }

model::Moment end_of_patience(const Situation& s) { return s.memory.primary.promoted_at + loop_wait(s); }
// A standby connects only when it has replayed all that it has.
bool only_slow_standbys_are_left(const Situation& s) {
  bool one_is_slow = false;
  for (const auto& [name, member] : cluster(s).members) {
    if (name == me(s) || cluster(s).sync.fenced.contains(name)) continue;
    if (member.notes.replay_seconds == 0) return false;
    one_is_slow = true;
  }
  return one_is_slow;
}
bool standbys_may_still_come(const Situation& s) {
  return commits_are_blocked(s) && picked_standbys(s).empty() && s.seen.now < end_of_patience(s) && !only_slow_standbys_are_left(s);
}
Plan await_standbys(const Situation& s) {
  Plan plan = look_again(s);
  plan.wake_at = std::min(plan.wake_at, end_of_patience(s));
  return plan;
}

// ---- strict mode without a standby ---------------------------------------------------------------------------------

bool nobody_can_confirm(const Situation& s) { return min_sync(s) > 0 && picked_standbys(s).empty(); }
// A name is kept, so that its standby confirms as soon as it is back. None is added: it may be ahead on an old timeline.
std::string strict_names(const Situation& s) {
  const Names voters = voters_now(s);
  if (!contains_all(waited_for_now(s), voters)) return kNobody;
  const int quorum = votes_are_counted(s) ? cluster(s).sync.quorum : 0;
  return sync_names_text(voters, std::max(min_sync(s), static_cast<int>(voters.size()) - quorum), votes_are_counted(s));
}
// Commits wait for those on record, and this one would confirm them.
bool barred_site_is_on_record(const Situation& s) {
  return nobody_can_confirm(s) && std::ranges::any_of(voters_now(s), [&](const MemberName& name) {
    return site_fit_of(s, name) == succession::SiteFit::kBarred && streams_from_here(s, name);
  });
}
Plan drop_barred_site(const Situation& s) { return record(s, {}, 0, "no standby streams from a site that synchronous_cross_site allows"); }
bool must_block_commits(const Situation& s) { return nobody_can_confirm(s) && names_in_effect(s) != strict_names(s); }
Plan block_commits(const Situation& s) { return set_names(s, strict_names(s)); }

// ---- the two modes -------------------------------------------------------------------------------------------------

bool counts_votes(const Situation& s) { return votes_are_counted(s); }

// ---- priority mode: every commit waits for every voter -------------------------------------------------------------

// Voters that stream, and without which no commit is confirmed.
Names sound_voters(const Situation& s) {
  const Names live = intersection(voters_now(s), live_standbys(s));
  return commits_are_blocked(s) ? live : intersection(live, waited_for_now(s));
}

bool has_unsound_voters(const Situation& s) { return sound_voters(s) != voters_now(s); }
Plan drop_unsound_voters(const Situation& s) {
  return record(s, sound_voters(s), 0, fmt::format("Updating /sync key temporarily from {} to {}", listed(voters_now(s)), listed(sound_voters(s))));
}

bool every_pick_votes(const Situation& s) { return contains_all(voters_now(s), picked_standbys(s)); }

// The chosen ones have caught up: whoever was kept until then may go.
bool has_replaced_voters(const Situation& s) { return every_pick_votes(s) && voters_now(s) != picked_standbys(s); }
Plan drop_replaced_voters(const Situation& s) {
  return record(s, picked_standbys(s), 0, fmt::format("Synchronous standby status assigned to {}", listed(picked_standbys(s))));
}

// Until the chosen ones have caught up, a voter that still streams is waited for too.
Names names_wanted(const Situation& s) { return every_pick_votes(s) ? picked_standbys(s) : united(picked_standbys(s), sound_voters(s)); }
std::string text_wanted(const Situation& s) {
  const Names names = names_wanted(s);
  return sync_names_text(names, static_cast<int>(names.size()), false);
}
bool names_must_change(const Situation& s) { return names_in_effect(s) != text_wanted(s); }
Plan assign_names(const Situation& s) { return set_names(s, text_wanted(s)); }

Names new_voters(const Situation& s) { return united(voters_now(s), intersection(picked_standbys(s), caught_up_standbys(s))); }
bool somebody_caught_up(const Situation& s) { return new_voters(s) != voters_now(s); }
Plan add_voters(const Situation& s) {
  return record(s, new_voters(s), 0, fmt::format("Synchronous standby status assigned to {}", listed(new_voters(s))));
}

bool somebody_must_catch_up(const Situation& s) { return !every_pick_votes(s); }

// ---- quorum mode ---------------------------------------------------------------------------------------------------

// With votes on record but the mode turned to a plain list, all of the chosen ones are waited for; then no vote is needed.
int confirmations_wanted(const Situation& s) {
  return quorum_requested(s) ? std::max(sync_wanted(s), 1) : static_cast<int>(picked_standbys(s).size());
}
QuorumState quorum_state(const Situation& s) {
  const Names waited_for = waited_for_now(s);
  const int confirmations = commits_are_blocked(s) ? QuorumState::kNeverEnough : std::min(s.seen.postgres.sync_names.num, static_cast<int>(waited_for.size()));
  return {.voters = voters_now(s), .quorum = cluster(s).sync.quorum, .names = waited_for, .confirmations = confirmations, .caught_up = caught_up_standbys(s)};
}
QuorumStep quorum_step(const Situation& s) { return next_quorum_step(quorum_state(s), picked_standbys(s), confirmations_wanted(s)); }

bool quorum_names_must_change(const Situation& s) { return std::holds_alternative<SetNames>(quorum_step(s)); }
Plan assign_quorum_names(const Situation& s) {
  const auto step = std::get<SetNames>(quorum_step(s));
  return set_names(s, sync_names_text(step.names, step.confirmations, true));
}
bool quorum_record_must_change(const Situation& s) { return std::holds_alternative<RecordVoters>(quorum_step(s)); }
Plan record_quorum(const Situation& s) {
  const auto step = std::get<RecordVoters>(quorum_step(s));
  return record(s, step.voters, step.quorum, fmt::format("Setting leader to {}, quorum to {} of ({})", me(s), step.quorum, listed(step.voters)));
}
// "2 (a,b)" and "ANY 2 (a,b)" mean the same; in quorum mode only the second shows a standby as "quorum".
bool names_are_a_list(const Situation& s) {
  return quorum_requested(s) && s.seen.postgres.sync_names.kind == model::SyncNames::Kind::kPriority && !waited_for_now(s).empty();
}
Plan turn_into_quorum(const Situation& s) {
  const auto now = quorum_state(s);
  return set_names(s, sync_names_text(now.names, now.confirmations, true));
}
bool votes_must_catch_up(const Situation& s) {
  const Names picked = picked_standbys(s);
  return voters_now(s) != picked || !contains_all(caught_up_standbys(s), picked);
}

}  // namespace

Table synchronous_table() {
  return {
      .name = "synchronous",
      .about = "A serving primary keeps /sync consistent with synchronous_standby_names.",
      .verdicts =
          {
              {"standbys-unknown", standbys_are_unknown, nothing, "The server does not respond, so the state of its standbys is unknown: change nothing."},
              {"sync-write-under-way", write_is_under_way, nothing, "A write to /sync is in progress: wait for it."},
              {"sync-record-left-over", record_is_left_over, delete_record, "Synchronous mode is off: delete /sync first."},
              {"sync-names-left-over", names_are_left_over, set_own_names, "Synchronous mode is off: restore the configured synchronous_standby_names."},
              {"sync-off", is_off, nothing, "Synchronous mode is off."},
              {"sync-record-missing", record_is_missing, enable, "There is no /sync: create it with only this leader, the only member that is sure to have every commit."},
              {"sync-record-of-another", record_names_another, claim_record, "/sync names another leader: rewrite it, so that only this leader may be promoted."},
              {"sync-record-overridden", override_voids_record, void_record,
               "ALTER SYSTEM has set synchronous_standby_names, so commits may have waited for no standby: remove all standbys from /sync (S5)."},
              {"sync-names-overridden", names_are_overridden, nothing, "The ALTER SYSTEM override is still in place, as during a pause: changing synchronous_standby_names would have no effect."},
              {"sync-override-ended", override_has_ended, prove_anew, "The ALTER SYSTEM override is gone: each standby must prove again that it has all acknowledged commits (S6)."},
              {"sync-record-in-doubt", late_write_may_land, write_record_again,
               "An earlier write to /sync may still arrive: give /sync a new version before synchronous_standby_names changes (S9)."},
              {"sync-names-awaited", names_are_awaited, look_again, "A new synchronous_standby_names was written, but is not in effect yet: check again."},
              {"strict-barred-site", barred_site_is_on_record, drop_barred_site,
               "Strict mode is on, and the only standbys left are in a site that synchronous_cross_site excludes: remove them from /sync first (S9)."},
              {"strict-block", must_block_commits, block_commits, "Strict mode is on, and no standby can acknowledge commits: make commits wait, and leave /sync as it is."},
              {"offer-or-fence-outdated", offer_or_fence_is_outdated, write_record_again,
               "Update /sync: offer a fast failover while its conditions are met, and lift the fence of a member that has become a standby (S32)."},
              {"await-standbys-of-new-primary", standbys_may_still_come, await_standbys,
               "This node was just promoted, and commits wait until a standby streams from it: check frequently, for one loop_wait."},
              {"strict-wait", nobody_can_confirm, nothing, "Strict mode is on, and no standby can acknowledge commits: commits wait until a standby connects."},
              {"sync-by-votes", counts_votes, hand_over, "Commits are acknowledged by a quorum, or /sync still records one.", "quorum"},
              {"sync-by-list", always, hand_over, "Every listed standby acknowledges every commit.", "priority"},
          },
  };
}

Table priority_table() {
  return {
      .name = "priority",
      .about = "Every commit waits for every synchronous standby, so each has all acknowledged commits.",
      .verdicts =
          {
              {"drop-unsound-voters", has_unsound_voters, drop_unsound_voters,
               "A synchronous standby no longer streams, or commits do not wait for it: remove it from /sync first (S9)."},
              {"drop-replaced-voters", has_replaced_voters, drop_replaced_voters, "The chosen standbys have caught up: remove the standbys that they replace from /sync (S9)."},
              {"assign-sync-names", names_must_change, assign_names, "Make commits wait for the chosen standbys, and for those that they will replace."},
              {"sync-names-taken-back", names_were_asked_in_vain, take_request_back,
               "A requested change of synchronous_standby_names is no longer wanted: write the current value again."},
              {"add-voters", somebody_caught_up, add_voters, "Commits wait for a chosen standby, and it has caught up: add it to /sync, so that it may be promoted (S5)."},
              {"await-catch-up", somebody_must_catch_up, look_again, "A chosen standby has not caught up yet: check again soon."},
              {"sync-settled", always, nothing, "The chosen standbys acknowledge every commit: nothing to do."},
          },
  };
}

Table quorum_table() {
  return {
      .name = "quorum",
      .about = "Any n of the listed standbys acknowledge a commit, so a promotion needs votes (S6).",
      .verdicts =
          {
              {"assign-quorum-names", quorum_names_must_change, assign_quorum_names, "/sync is also valid for the new synchronous_standby_names: apply that value."},
              {"quorum-names-taken-back", names_were_asked_in_vain, take_request_back,
               "A requested change of synchronous_standby_names is no longer wanted: write the current value again."},
              {"record-quorum", quorum_record_must_change, record_quorum, "Write standbys and a quorum to /sync that are valid for both the current and the next synchronous_standby_names."},
              {"list-to-quorum", names_are_a_list, turn_into_quorum, "synchronous_standby_names is a priority list: rewrite it as a quorum (ANY)."},
              {"await-votes", votes_must_catch_up, look_again, "A standby has not caught up yet: check again soon."},
              {"quorum-settled", always, nothing, "/sync and synchronous_standby_names are as configured: nothing to do."},
          },
  };
}

}  // namespace matriarch::rules
