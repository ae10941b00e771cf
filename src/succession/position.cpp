#include "succession/position.hpp"

#include <algorithm>

namespace matriarch::succession {

Position position_of(const model::PeerStatus& answer) {
  return {answer.timeline, answer.lsn};
}

Position position_of(const model::PostgresNode& server) {
  if (server.is_primary) return {server.timeline, server.lsn};
  return {server.received_timeline.known() ? server.received_timeline : server.replica_timeline, server.lsn};
}

bool is_on_later_timeline(Position one, Position other) {
  return other.timeline.known() && one.timeline > other.timeline;
}

Order compare(Position one, Position other, const std::optional<model::HistoryKey>& history) {
  if (!one.lsn.known() || !other.lsn.known()) return Order::kUnknown;
  const auto counted = [&](Position at) {
    if (!history || !at.timeline.known()) return at.lsn;
    const auto left = std::ranges::find(history->lines, at.timeline, &model::HistoryLine::timeline);
    return left == history->lines.end() ? at.lsn : std::min(at.lsn, left->lsn);
  };
  const bool has_more = counted(one) > counted(other), has_less = counted(one) < counted(other);
  if (is_on_later_timeline(one, other)) return has_less ? Order::kForked : Order::kAhead;
  if (is_on_later_timeline(other, one)) return has_more ? Order::kForked : Order::kBehind;
  return has_more ? Order::kAhead : has_less ? Order::kBehind : Order::kEqual;
}

// A later timeline may have branched off anywhere.
bool has_all(Position holder, Position wanted) {
  const Order order = compare(holder, wanted, std::nullopt);
  return !wanted.lsn.known() || order == Order::kEqual ||
         (order == Order::kAhead && !is_on_later_timeline(holder, wanted));
}

}  // namespace matriarch::succession
