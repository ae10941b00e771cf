// The results of `matriarch status`, kept for /metrics.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "rest/looks.hpp"
#include "rest/metrics.hpp"

namespace matriarch::rest {

// Nothing runs while nobody scrapes, and a scrape does not wait for a cluster in trouble. On one executor.
class CheckResults : public std::enable_shared_from_this<CheckResults> {
 public:
  CheckResults(const boost::asio::any_io_executor& executor, RunCommand run_command, Clocks clocks)
      : executor_(executor), run_command_(std::move(run_command)), clocks_(std::move(clocks)), renewed_(executor) {}

  // Results of over 10 s ago are renewed, which is awaited for half a second. After a run that failed, all are unknown.
  boost::asio::awaitable<StatusResults> latest();

 private:
  static boost::asio::awaitable<void> renew(std::shared_ptr<CheckResults> self);

  boost::asio::any_io_executor executor_;
  RunCommand run_command_;
  Clocks clocks_;
  CrossThreadBell renewed_;
  StatusResults results_;
  std::optional<model::Instant> asked_at_;
};

}  // namespace matriarch::rest
