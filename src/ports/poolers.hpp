// The connection poolers between the clients and the primary.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>

namespace matriarch::ports {

class Poolers {
 public:
  virtual ~Poolers() = default;
  // Before the primary is handed over or restarted. Returns when their clients' transactions have ended, or the time
  // for that is over. New ones wait until a primary serves again, whichever it is: the caller has nothing to undo.
  virtual boost::asio::awaitable<void> hold_clients(std::function<bool()> another_serves) = 0;
  // Before the agent ends: until they go on.
  virtual boost::asio::awaitable<void> await_release() = 0;
};

}  // namespace matriarch::ports
