#include "checks/promises/promises.hpp"

namespace matriarch::checks {

const std::vector<Promise>& all_promises() {
  static const std::vector<Promise> table{writes_promise(),    commits_promise(),       failover_promise(),
                                          consumers_promise(), subscriptions_promise(), ways_in_promise(),
                                          restore_promise()};
  return table;
}

}  // namespace matriarch::checks
