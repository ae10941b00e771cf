#include "rules/following/slots.hpp"

#include <fmt/format.h>
#include <algorithm>

#include "rules/engine/facts.hpp"
#include "rules/sync/leave_sync.hpp"

namespace matriarch::rules {

using model::Instant;
using model::Member;
using model::Memory;
using model::Milliseconds;
using model::TaskKind;

namespace {

// A copy that has failed, as when the primary refuses the login, rarely succeeds a moment later.
constexpr Milliseconds kAfterFailure{60'000};
// Within this time every standby has seen which others are waiting for a turn.
constexpr Milliseconds kOthersKnowWithin{500};
// A new standby that has not got its slots by then serves without them, and gets them later.
constexpr Milliseconds kNewCopyWaits{15'000};

bool slot_copy_failed_lately(const Situation& s) {
  return s.seen.now < s.memory.standby.slot_copy_failed_at + kAfterFailure;
}

// Behind a "nostream" member, or in a replication cycle, this standby's feedback does not reach the primary, so the
// standby keeps no logical slot.
bool feedback_reaches_primary(const Situation& s) {
  auto from = my_tags(s).replicatefrom();
  for (std::size_t hop = 0; hop <= cluster(s).members.size(); ++hop) {
    const Member* upstream = from ? cluster(s).find(*from) : nullptr;
    if (upstream == nullptr) return true;
    if (upstream->tags.nostream()) return false;
    from = upstream->tags.replicatefrom();
  }
  return false;
}

bool has_announced_it(const Situation& s) {
  const Member* published = cluster(s).find(me(s));
  return published && published->notes.copies_slots && s.memory.standby.copies_slots_since &&
         s.seen.now >= s.memory.standby.copies_slots_since + kOthersKnowWithin;
}
bool goes_before_me(const Situation& s, const Member& other) {
  if (other.name == me(s) || cluster(s).is_led_by(other.name) || !other.notes.copies_slots) return false;
  if (other.state == model::to_text(model::PostgresState::kCreatingReplica)) return false;
  return other.name < me(s) || !other.is_running();
}
bool must_await_turn(const Situation& s) {
  if (!must_copy_slots(s) || new_copy_lacks_slots(s)) return false;
  const auto& members = cluster(s).members;
  return !has_announced_it(s) ||
         std::ranges::any_of(members, [&](const auto& member) { return goes_before_me(s, member.second); });
}
Plan await_turn(const Situation& s) {
  const Instant since = s.memory.standby.copies_slots_since.value_or(s.seen.now);
  return {.wake_at = std::max(since, s.seen.now) + kOthersKnowWithin,
          .memory = remembering(s, [&](Memory& memory) { memory.standby.copies_slots_since = since; })};
}

bool commits_wait_for_me(const Situation& s) {
  return must_copy_slots(s) && must_leave_sync_first(s);
}

Plan copy_slots(const Situation& s) {
  return {.actions = {model::StartTask{
              {.kind = TaskKind::kCopySlots, .name = "copy_logical_slots", .source = cluster(s).leader->name}}},
          .says = fmt::format("Copying logical slots [{}] from the primary",
                              fmt::join(s.seen.postgres.slots_to_copy, ", ")),
          .memory = remembering(s, [](Memory& memory) { memory.starts.recovering = true; })};
}

bool copy_failed(const Situation& s) {
  const auto& finished = s.seen.finished;
  return finished && finished->request.kind == TaskKind::kCopySlots &&
         finished->result != model::TaskResult::kSucceeded;
}
Plan note_failed_copy(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) { memory.standby.slot_copy_failed_at = s.seen.now; }),
          .notes = {"could not copy logical slots: " + s.seen.finished->error}};
}

bool turn_is_over(const Situation& s) {
  return s.memory.standby.copies_slots_since && !must_copy_slots(s) && !runs_task(s, TaskKind::kCopySlots);
}
Plan let_others_go(const Situation& s) {
  return {.memory = remembering(s, [](Memory& memory) { memory.standby.copies_slots_since.reset(); })};
}

}  // namespace

bool new_copy_lacks_slots(const Situation& s) {
  const bool is_being_made = runs_task(s, TaskKind::kClone) || runs_task(s, TaskKind::kReinitialize);
  const bool is_new = is_being_made || (s.seen.now < s.memory.standby.copied_at + kNewCopyWaits);
  if (!is_new || paused(s) || unlocked(s) || slot_copy_failed_lately(s) || my_tags(s).nofailover() ||
      !feedback_reaches_primary(s))
    return false;
  const auto missing = missing_slots(s);
  return std::ranges::any_of(missing, [&](const std::string& name) {
    const auto of_primary = cluster(s).status.slots.find(name);
    return of_primary != cluster(s).status.slots.end() && of_primary->second.known();
  });
}

bool must_copy_slots(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool leads_by_consent = s.seen.failsafe && s.seen.failsafe->active(s.seen.now, ttl(s));
  const Member* leader = cluster(s).leader_member();
  const bool primary_can_tell = another_holds_the_lock(s) && leader && leader->role == "primary" &&
                                !in_standby_cluster(s) && !store_is_unreachable(s) && !leads_by_consent &&
                                node.replication_state == model::ReplicationState::kStreaming;
  return !node.slots_to_copy.empty() && is_standby(s) && !paused(s) && primary_can_tell && !slot_copy_failed_lately(s);
}

bool awaits_or_copies_slots(const Situation& s) {
  return runs_task(s, TaskKind::kCopySlots) || (s.memory.standby.copies_slots_since && must_copy_slots(s));
}

std::vector<Rule> slot_copying_duties() {
  return {
      {"slot-copy-failed", copy_failed, note_failed_copy,
       "Permanent logical slots could not be copied from the primary: wait a minute, so that other standbys get their "
       "turn."},
      {"slots-turn-over", turn_is_over, let_others_go,
       "This standby now has all permanent logical slots: the next standby may be restarted."},
  };
}

std::vector<Rule> slot_copying_rows() {
  return {
      {"slots-await-turn", must_await_turn, await_turn,
       "This standby lacks permanent logical slots of the primary. Copying them needs a restart: wait, so that only "
       "one standby restarts at a time."},
      {"leave-sync-before-slots", commits_wait_for_me, leave_sync,
       "Commits wait for this standby: before the restart, ask the primary to remove it from the synchronous set."},
      {"copy-slots", must_copy_slots, copy_slots,
       "Copy the missing permanent logical slots from the primary, so that their consumers miss nothing if this "
       "standby is promoted."},
  };
}

}  // namespace matriarch::rules
