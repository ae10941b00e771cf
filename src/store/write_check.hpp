// Whether the store would accept this node's writes. A store that is out of space, or has revoked a permission, keeps
// renewing leases, and an idle cluster writes nothing. Without this check the refusal would first show in a failover.
// The check costs nothing while nobody asks.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include "store/record_store.hpp"

namespace matriarch::store {

// Runs on the store's executor, which must have stopped when this object is destroyed.
class WriteCheck {
 public:
  WriteCheck(const boost::asio::any_io_executor& executor, RecordStore& store) : store_(store), answered_(executor) {}

  // The store's reason for refusing; empty if no refusal is known. However many ask, the store is asked at most once a
  // second. If it is slow, the result of the previous check is returned.
  boost::asio::awaitable<std::string> refusal();

 private:
  boost::asio::awaitable<void> rehearse();

  RecordStore& store_;
  boost::asio::steady_timer answered_;  // expires when the answer is there, or is too late
  Clock::time_point again_at_{};
  std::string refusal_;
};

}  // namespace matriarch::store
