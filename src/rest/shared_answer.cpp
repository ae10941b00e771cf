#include "rest/shared_answer.hpp"

#include <boost/asio/co_spawn.hpp>

namespace matriarch::rest {

void SharedAnswer::begin() {
  is_being_made_ = true;
  boost::asio::co_spawn(executor_, make_(), [this](const std::exception_ptr& thrown, Answer answer) {
    try {
      if (thrown) std::rethrow_exception(thrown);
      last_ = std::move(answer);
    } catch (const std::exception& error) {
      last_ = text(500, error.what());
    }
    is_being_made_ = false;
    good_until_ = std::chrono::steady_clock::now() + keeps_;
    made_.ring();
  });
}

boost::asio::awaitable<Answer> SharedAnswer::get(model::Milliseconds patience, const char* if_late) {
  if (!is_being_made_ && std::chrono::steady_clock::now() >= good_until_) begin();
  if (is_being_made_) co_await made_.wait(patience);
  if (is_being_made_) co_return text(503, if_late);
  co_return last_;
}

}  // namespace matriarch::rest
