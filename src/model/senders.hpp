// Which WAL sender is a member's. PostgreSQL goes by the name alone, and any server can give itself any name.
#pragma once

#include <vector>

#include "model/postgres.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

struct SendersByName {
  const WalSender* own = nullptr;           // null: the member does not stream from here
  std::vector<const WalSender*> strangers;  // they only bear its name
};

// A member streams through its slot. Where it has none, the last sender is taken for its own: an earlier one may be
// what is left of a broken connection.
SendersByName senders_named(const MemberName& name, const PostgresNode& node, const Cluster& cluster,
                            const DynamicSettings& dynamic);

}  // namespace matriarch::model
