// The cluster as the public endpoints of a member's REST API show it. This serves users who can read neither a node's
// configuration nor its store.
#pragma once

#include <boost/json.hpp>

#include "store/layout/records.hpp"

namespace matriarch::client {

struct ApiDocuments {
  boost::json::object patroni, cluster, config;  // GET /patroni, /cluster, /config
  boost::json::array history;                    // GET /history
};

// Reconstructs the store's records from these documents, as far as possible.
store::layout::Records records_of(const ApiDocuments& documents);

}  // namespace matriarch::client
