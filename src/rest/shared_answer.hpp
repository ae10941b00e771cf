// An answer that is costly to compute. It is computed once for all clients that ask meanwhile, and the computation
// continues if they hang up.
#pragma once

#include <functional>

#include "rest/answer.hpp"
#include "rest/cross_thread_bell.hpp"

namespace matriarch::rest {

// On one executor, which must have stopped when this object is destroyed.
class SharedAnswer {
 public:
  using Make = std::function<boost::asio::awaitable<Answer>()>;
  // An answer is reused for the time `keeps`.
  SharedAnswer(const boost::asio::any_io_executor& executor, Make make, model::Milliseconds keeps)
      : executor_(executor), make_(std::move(make)), keeps_(keeps), made_(executor) {}

  // Returns 503 with `if_late` if the answer is not ready within `patience`.
  boost::asio::awaitable<Answer> get(model::Milliseconds patience, const char* if_late);

 private:
  void begin();

  boost::asio::any_io_executor executor_;
  Make make_;
  model::Milliseconds keeps_;
  CrossThreadBell made_;
  bool is_being_made_ = false;
  Answer last_;
  std::chrono::steady_clock::time_point good_until_{};
};

}  // namespace matriarch::rest
