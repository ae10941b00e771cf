// Replication.
#include <algorithm>

#include "model/steps.hpp"

namespace takeover_model {
namespace {

void stream(Steps& steps, NodeId id, NodeId primary) {
  const Node& upstream = steps.now.nodes[primary];
  const Count received = steps.now.nodes[id].wal.length();
  const Count confirmed = upstream.role.confirmed[id];
  for (Count position = received; position - received <= 1 && position <= upstream.wal.length(); ++position) {
    if (position == received && position <= confirmed) continue;
    State& next = steps.add({id, "streams from $ and confirms commit #", position, NodeSet().with(primary)});
    next.nodes[id].wal = upstream.wal.first(position);
    next.nodes[primary].role.confirmed[id] = std::max(position, confirmed);
  }
}

void follow_primary(Steps& steps, NodeId id, NodeId primary) {
  const Node& node = steps.now.nodes[id];
  const Node& upstream = steps.now.nodes[primary];
  if (upstream.wal.contains(node.wal)) {
    stream(steps, id, primary);
  } else if (upstream.role.timeline > node.wal.timeline()) {
    Wal& wal = steps.add({id, "is rewound to #", primary}).nodes[id].wal;
    while (!upstream.wal.contains(wal)) wal = wal.without_last();
  }
  if (node.is_incomplete && node.wal == upstream.wal && steps.now.sync.leader == primary) {
    steps.add({id, "has caught up with #", primary}).nodes[id].is_incomplete = false;
  }
}

void follow_standby(Steps& steps, NodeId id, NodeId standby) {
  const Wal own = steps.now.nodes[id].wal;
  const Wal offered = steps.now.nodes[standby].wal;
  if (offered == own || !offered.contains(own)) return;
  steps.add({id, "receives a commit from standby #", standby}).nodes[id].wal = offered.first(own.length() + 1);
}

}  // namespace

void standby_steps(Steps& steps, NodeId id) {
  const State& now = steps.now;
  const NodeSet cut_from = now.nodes[id].cut_from;
  for (const NodeId upstream : steps.ids()) {
    if (cut_from.contains(upstream)) continue;
    if (now.nodes[upstream].is_primary()) {
      follow_primary(steps, id, upstream);
    } else if ((steps.options.cascade || (steps.options.yield && now.key == upstream)) &&
               !now.sync.fenced.contains(upstream)) {
      follow_standby(steps, id, upstream);
    }
  }
  if (steps.has(Bug::kReloadReconnects))
    steps.add({id, "reloads and follows the leader key"}).nodes[id].cut_from = cut_from.without(now.key);
}

}  // namespace takeover_model
