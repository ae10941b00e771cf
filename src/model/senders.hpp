// Which WAL sender is a member's. PostgreSQL identifies a standby only by its name, and any server can give itself any
// name.
#pragma once

#include <vector>

#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

struct SendersByName {
  const WalSender* own = nullptr;           // null: the member does not stream from here
  std::vector<const WalSender*> strangers;  // unmanaged WAL receivers with the member's name
};

// A member streams through its slot. If it has no slot, the last sender is taken to be its own, because an earlier one
// may be left over from a broken connection.
SendersByName senders_named(const MemberName& name, const PostgresNode& node, const Cluster& cluster,
                            const DynamicSettings& dynamic);

}  // namespace matriarch::model
