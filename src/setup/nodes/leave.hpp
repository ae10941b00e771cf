// Removes this host's node from its cluster. PostgreSQL's data is kept. Every function may throw Failure.
#pragma once

#include <memory>
#include <string>

#include "setup/vocabulary.hpp"

namespace matriarch::setup {

struct Departure {
  std::shared_ptr<const model::Cluster> cluster;  // null if the cluster is unreachable
  bool skips_checks = false;
  bool is_last = false;      // the cluster ends with this node
  bool may_go_back = false;  // the server returns to whatever ran it before `create --from`
  std::string question;      // the confirmation prompt
};

// Loads the node's configuration, and changes nothing. With `skips_checks`, the node may leave although the cluster is
// unreachable, its vote cannot be removed, or it has the store's only vote.
Departure plan_departure(Client& client, bool skips_checks);
// Returns the document for --json.
boost::json::object leave(Client& client, const Departure& departure);

}  // namespace matriarch::setup
