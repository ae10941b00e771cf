// The connection poolers between the clients and the primary.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>

namespace matriarch::ports {

class Poolers {
 public:
  virtual ~Poolers() = default;
  // Called before a switchover or a restart of the primary. Returns when the clients' transactions have ended, or the
  // time allowed for that is over. New transactions wait until any primary serves again, so the caller has nothing to
  // undo.
  virtual boost::asio::awaitable<void> hold_clients(std::function<bool()> another_serves) = 0;
  // Called before the agent exits. Waits until the poolers have resumed.
  virtual boost::asio::awaitable<void> await_release() = 0;
};

}  // namespace matriarch::ports
