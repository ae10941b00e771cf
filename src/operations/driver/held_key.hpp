// Publishes a held member's key, so that the member is not considered lost and the coordinator knows its address.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>

#include "model/settings.hpp"
#include "ports/clock.hpp"
#include "ports/store.hpp"

namespace matriarch::operations {

struct HeldMember {
  ports::Store& records;
  ports::LeaseStore& leases;
  boost::asio::any_io_executor of_leases;
  ports::Clock& clock;
  std::shared_ptr<const model::Settings> settings;
  std::function<boost::asio::awaitable<bool>()> runs_as_primary = {};  // true if it was promoted manually
};

// Runs for the lifetime of the agent.
boost::asio::awaitable<void> keep_held_key(HeldMember member);

}  // namespace matriarch::operations
