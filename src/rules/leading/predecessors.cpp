#include "rules/leading/predecessors.hpp"

#include <algorithm>

#include "model/fitness.hpp"
#include "model/timestamp.hpp"
#include "rules/engine/facts.hpp"
#include "succession/writer.hpp"

namespace matriarch::rules {
namespace {

using model::Memory;
using model::Milliseconds;
using model::TroubleKind;

constexpr Milliseconds kFollowsWithin{60'000}, kBetweenNotes{10'000};

const model::Member* other_leader(const Situation& s) {
  return has_lock(s) ? nullptr : cluster(s).leader_member();
}

bool writer_is_new(const Situation& s) {
  const model::Member* leader = other_leader(s);
  return leader != nullptr && succession::is_new_writer(*leader, s.memory.predecessors);
}
Plan note_writer(const Situation& s) {
  return {.memory =
              remembering(s, [&](Memory& memory) { succession::note_writer(*other_leader(s), memory.predecessors); })};
}

bool was_seen_lately(const Situation& s, TroubleKind kind) {
  const auto& seen_at = s.memory.predecessors.troubles_seen_at;
  return seen_at.contains(kind) && s.seen.now < seen_at.at(kind) + kFollowsWithin;
}

// True if the last two changes of the primary came in quick succession.
bool came_in_a_row(const Situation& s) {
  const auto& history = cluster(s).history;
  if (!history || history->lines.size() < 2) return false;
  const model::HistoryLine &last = history->lines.back(), &before = *(history->lines.end() - 2);
  const auto at = model::parse_timestamp(last.timestamp), before_at = model::parse_timestamp(before.timestamp);
  return at && before_at && *at < *before_at + kFollowsWithin + kBetweenNotes;
}

// The faults of another leader, and this node's own faults that followed the leader role here, for as long as they
// last.
std::vector<TroubleKind> troubles_to_note(const Situation& s) {
  std::vector<TroubleKind> kinds;
  if (const model::Member* leader = other_leader(s)) kinds = leader->notes.unfit_by;
  for (const model::Trouble& own : s.seen.postgres.troubles) {
    if (has_lock(s) && follows_the_lead(s, own.kind)) kinds.push_back(own.kind);
  }
  const auto& seen_at = s.memory.predecessors.troubles_seen_at;
  std::erase_if(
      kinds, [&](TroubleKind kind) { return seen_at.contains(kind) && s.seen.now < seen_at.at(kind) + kBetweenNotes; });
  return kinds;
}
bool leader_has_troubles(const Situation& s) {
  return !troubles_to_note(s).empty();
}
Plan note_troubles(const Situation& s) {
  return {.memory = remembering(s, [&](Memory& memory) {
            for (const TroubleKind kind : troubles_to_note(s)) memory.predecessors.troubles_seen_at[kind] = s.seen.now;
          })};
}

}  // namespace

// That a standby's disks are healthy is good evidence that they will stay so. For a disk fault, one more member is
// therefore tried.
bool follows_the_lead(const Situation& s, TroubleKind kind) {
  return was_seen_lately(s, kind) && (topic_of(kind) != model::Topic::kDisks || came_in_a_row(s));
}

std::vector<Rule> predecessor_duties() {
  return {
      {"writer-new", writer_is_new, note_writer, "Another member is the primary of a new timeline: remember its name."},
      {"leader-unfit", leader_has_troubles, note_troubles,
       "The leader has a fault: remember it, because a fault that moves along with the primary role is no reason to "
       "change the primary again."},
  };
}

}  // namespace matriarch::rules
