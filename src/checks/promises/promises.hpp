// The rows of the table of promises.
#pragma once

#include "checks/promise.hpp"

namespace matriarch::checks {

// service.cpp
Promise writes_promise();
Promise failover_promise();
Promise ways_in_promise();
// data.cpp
Promise commits_promise();
Promise consumers_promise();
Promise subscriptions_promise();
Promise restore_promise();

}  // namespace matriarch::checks
