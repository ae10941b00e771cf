// The document of GET /patroni, which is also the body of every health check asked with GET. Peers, metrics and scripts read
// it: names, types and order of its keys are a contract (docs/reference/rest.md).
#pragma once

#include <boost/json.hpp>

#include "rest/node_status.hpp"

namespace matriarch::rest {

boost::json::object node_document(const Reading& reading, const NodeStatus& status);

}  // namespace matriarch::rest
