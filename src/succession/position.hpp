// Which member has more WAL. The order is partial: Patroni and a manual promotion start timelines that nobody has
// claimed.
#pragma once

#include "model/peer.hpp"
#include "model/postgres.hpp"

namespace matriarch::succession {

// An unknown timeline counts as equal to the one that it is compared with.
struct Position {
  model::Timeline timeline;
  model::Lsn lsn;
};
Position position_of(const model::PeerStatus& answer);
Position position_of(const model::PostgresNode& server);

// kForked: the one on the earlier timeline has more bytes, so each has WAL that the other lacks.
enum class Order { kBehind, kEqual, kAhead, kForked, kUnknown };

// How `one` compares with `other`. WAL on a timeline that has ended in `history` counts only up to that end.
Order compare(Position one, Position other, const std::optional<model::HistoryKey>& history);

inline bool is_beyond(Position at, model::Timeline timeline) {
  return at.timeline > timeline;
}
bool is_on_later_timeline(Position one, Position other);
bool has_all(Position holder, Position wanted);

}  // namespace matriarch::succession
