// Who has more WAL. The order is partial: Patroni and a promotion by hand begin timelines that nobody has claimed.
#pragma once

#include "model/peer.hpp"
#include "model/postgres.hpp"

namespace matriarch::succession {

// A timeline that is not known counts as that of the other side.
struct Position {
  model::Timeline timeline;
  model::Lsn lsn;
};
Position position_of(const model::PeerStatus& answer);
Position position_of(const model::PostgresNode& server);

// kForked: the one on the earlier timeline has more bytes, so each has WAL that the other lacks.
enum class Order { kBehind, kEqual, kAhead, kForked, kUnknown };

// How `one` stands to `other`. WAL on a timeline that `history` has left counts only up to where it was left.
Order compare(Position one, Position other, const std::optional<model::HistoryKey>& history);

inline bool is_beyond(Position at, model::Timeline timeline) {
  return at.timeline > timeline;
}
bool is_on_later_timeline(Position one, Position other);
bool has_all(Position holder, Position wanted);

}  // namespace matriarch::succession
