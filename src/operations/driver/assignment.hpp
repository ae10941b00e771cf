// One order to one member, from the request to its outcome.
#pragma once

#include <functional>

#include "operations/driver/services.hpp"

namespace matriarch::operations {

// An agent's reply to a step from a coordinator that the record does not name. Other releases compare this text.
inline constexpr const char* kNotTheDriver = "another command has taken this operation over";

// In place of a step's id: whichever step of an operation the member is running.
inline constexpr const char* kStepUnderWay = "under-way";

// Shared by the Driver and the coroutine that carries out the order.
struct Assignment {
  std::string api_url, runner;  // kept current by the Driver
  Report report = {};
  std::optional<model::Instant> unheard_since = {};  // only for a step
  bool is_refused = false;                           // because of the caller's credentials or address
  std::function<void()> on_end = {};
  bool is_dropped = false;  // the outcome is no longer awaited; the member continues

  void end(Report::Outcome outcome, std::string text);
  void fail(std::string why) { end(Report::Outcome::kFailed, std::move(why)); }
};

// Starts the step on the member and polls its progress until it ends, however long the member is unreachable. A second
// request with the same `id` does not start the step again, so a new coordinator finds the one that is running.
boost::asio::awaitable<void> ask_for_step(std::shared_ptr<DriverServices> services,
                                          std::shared_ptr<Assignment> assignment, RunStep step, std::string id);
boost::asio::awaitable<void> make_call(std::shared_ptr<DriverServices> services, std::shared_ptr<Assignment> assignment,
                                       Call call);

}  // namespace matriarch::operations
