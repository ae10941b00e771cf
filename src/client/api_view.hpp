// The cluster as any member's REST API shows it to everybody: for users who may read neither a node's configuration nor
// its store.
#pragma once

#include <boost/json.hpp>

#include "store/layout/records.hpp"

namespace matriarch::client {

struct ApiDocuments {
  boost::json::object patroni, cluster, config;  // GET /patroni, /cluster, /config
  boost::json::array history;                    // GET /history
};

// What the store holds, as far as it can be known from these.
store::layout::Records records_of(const ApiDocuments& documents);

}  // namespace matriarch::client
