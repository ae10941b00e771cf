// Whether the local data went another way than the leader's: the comparison of `matriarch rules`, "divergence".
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "model/postgres.hpp"

namespace matriarch::postgres {

// Timeline and position are of one source and one moment: a position beside the timeline of another moment looks diverged.
struct LocalPosition {
  bool in_recovery = false;
  bool died = false;                              // a primary that did not stop: its WAL goes on behind `lsn`, nothing tells how far
  model::Timeline timeline;
  model::Lsn lsn;                                 // replayed; stopped: end of recovery, or the last checkpoint
  std::optional<model::Lsn> end_of_checkpoint;    // these two are looked up only when the decision hangs on them
  std::optional<bool> goes_beyond_switch;
  bool operator==(const LocalPosition&) const = default;
};
// Of a server that does not answer queries, by its control data. A primary whose data say that it runs has died, if it does not run.
LocalPosition position_from(const model::ControlData& control);

enum class Divergence {
  kNone,
  kDiverged,
  kNeedsHistory,        // of the leader's timeline
  kNeedsEndOfRecord,    // of the shutdown checkpoint
  kNeedsRecordAtSwitch, // whether there is one, or a later one, where the leader left this timeline
};
// `history` is of the leader's timeline, in file order; null when it was not fetched.
// Where the leader's history left `timeline`; nothing: it never was on it, or still is.
std::optional<model::Lsn> switch_point(const std::vector<model::HistoryLine>& history, model::Timeline timeline);
// The last timeline that two histories share, and where the first of them left it; nothing: neither has.
std::optional<model::HistoryLine> fork_of(model::Timeline own, std::vector<model::HistoryLine> own_history, model::Timeline other,
                                          std::vector<model::HistoryLine> other_history);
Divergence compare_with_leader(const LocalPosition& local, model::Timeline leader_timeline, const std::vector<model::HistoryLine>* history);

}  // namespace matriarch::postgres
