#include "node/requests/activity.hpp"

namespace matriarch::node {

boost::asio::awaitable<rest::Answer> show_activity(postgres::ActivityDesk& desk, bool is_for_admin) {
  const auto activity = co_await desk.look();
  if (!activity) co_return rest::text(503, activity.error());
  rest::Answer answer = rest::document(200, model::encode(is_for_admin ? *activity : model::public_part_of(*activity)));
  answer.headers.push_back({"Cache-Control", "no-store"});
  co_return answer;
}

boost::asio::awaitable<rest::Answer> end_session(postgres::ActivityDesk& desk, std::string id) {
  using enum postgres::ActivityDesk::NotEnded::Why;
  const auto ended = co_await desk.end(std::move(id));
  if (ended) co_return rest::text(200, "ended " + *ended);
  const auto& [why, says] = ended.error();
  const unsigned of_refusal = why == kIsOver ? 404 : 409;
  co_return rest::text(why == kHasFailed ? 503 : of_refusal, says);
}

}  // namespace matriarch::node
