#include "postgres/formats/divergence.hpp"

#include <algorithm>

namespace matriarch::postgres {

LocalPosition position_from(const model::ControlData& control) {
  const std::string& state = control.cluster_state;
  const bool was_standby = state == "shut down in recovery" || state == "in archive recovery";
  // A primary that died, and once more in its recovery as a standby, shows "in archive recovery" without an end of
  // recovery.
  const bool knows_recovery_end = control.min_recovery_lsn.known() && control.min_recovery_timeline.known();
  if (was_standby && knows_recovery_end)
    return {.in_recovery = true, .timeline = control.min_recovery_timeline, .lsn = control.min_recovery_lsn};
  if (state == "shut down") return {.timeline = control.checkpoint_timeline, .lsn = control.checkpoint_lsn};
  // After a promotion the first checkpoint is still of the timeline before.
  return {.died = true,
          .timeline = std::max(control.checkpoint_timeline, control.min_recovery_timeline),
          .lsn = control.checkpoint_lsn};
}

std::optional<model::Lsn> switch_point(const std::vector<model::HistoryLine>& history, model::Timeline timeline) {
  const auto line = std::find_if(history.begin(), history.end(),
                                 [&](const model::HistoryLine& each) { return each.timeline >= timeline; });
  if (line == history.end() || line->timeline != timeline) return std::nullopt;
  return line->lsn;
}

std::optional<model::HistoryLine> fork_of(model::Timeline own, std::vector<model::HistoryLine> own_history, model::Timeline other,
                                          std::vector<model::HistoryLine> other_history) {
  constexpr model::Lsn kNoEnd{UINT64_MAX};
  own_history.push_back({.timeline = own, .lsn = kNoEnd});
  other_history.push_back({.timeline = other, .lsn = kNoEnd});
  std::optional<model::HistoryLine> fork;
  for (std::size_t at = 0; at < std::min(own_history.size(), other_history.size()); ++at) {
    const model::HistoryLine &ours = own_history[at], &theirs = other_history[at];
    if (ours.timeline != theirs.timeline) break;
    if (std::min(ours.lsn, theirs.lsn) != kNoEnd) fork = ours.lsn < theirs.lsn ? ours : theirs;
    if (ours.lsn != theirs.lsn) break;
  }
  return fork;
}

Divergence compare_with_leader(const LocalPosition& local, model::Timeline leader_timeline,
                               const std::vector<model::HistoryLine>* history) {
  if (local.timeline > leader_timeline) return Divergence::kDiverged;
  if (local.timeline == leader_timeline) return Divergence::kNone;
  if (leader_timeline.value < 2) return Divergence::kNone;
  if (history == nullptr) return Divergence::kNeedsHistory;

  const auto left_at = switch_point(*history, local.timeline);
  if (!left_at) return Divergence::kDiverged;
  if (local.in_recovery) return local.lsn > *left_at ? Divergence::kDiverged : Divergence::kNone;
  if (local.lsn >= *left_at) return Divergence::kDiverged;
  if (local.died) {
    // All that it wrote before that point the leader has; what follows would be its own.
    if (!local.goes_beyond_switch) return Divergence::kNeedsRecordAtSwitch;
    return *local.goes_beyond_switch ? Divergence::kDiverged : Divergence::kNone;
  }
  // The shutdown checkpoint is the last record: the leader must have branched off exactly behind it.
  if (!local.end_of_checkpoint) return Divergence::kNeedsEndOfRecord;
  return *local.end_of_checkpoint == *left_at ? Divergence::kNone : Divergence::kDiverged;
}

}  // namespace matriarch::postgres
