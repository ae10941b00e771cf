// This host's node leaves its cluster. PostgreSQL's data stay. Everything throws Failure.
#pragma once

#include <memory>
#include <string>

#include "setup/vocabulary.hpp"

namespace matriarch::setup {

struct Departure {
  std::shared_ptr<const model::Cluster> cluster;  // null: it cannot be asked
  bool is_forced = false;
  bool is_last = false;      // the cluster ends with it
  bool may_go_back = false;  // to whoever ran its server before `create --from`
  std::string question;      // for the operator
};

// Loads the node's configuration, and changes nothing. With `force`, the cluster need not answer.
Departure plan_departure(Client& client, bool force);
// Returns the document for --json.
boost::json::object leave(Client& client, const Departure& departure);

}  // namespace matriarch::setup
