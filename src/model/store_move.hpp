// What agents and commands both read of a move between stores.
#pragma once

#include "model/cluster.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::model {

inline constexpr const char* kStoreMove = "store move";  // the operation's kind

// Whether the cluster has arrived in the next store. Keys that it left there long ago have its identifier too. So
// unless the former store is known to be closed, the next store must have a leader, or the record of the move.
inline bool has_arrived(const Cluster& next, bool former_is_closed) {
  return next.system_id() && !next.is_closed() &&
         (former_is_closed || next.leader || text_at(next.operation.document, "kind") == kStoreMove);
}

}  // namespace matriarch::model
