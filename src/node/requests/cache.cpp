#include "node/requests/cache.hpp"

namespace matriarch::node {

boost::asio::awaitable<rest::Answer> show_working_set(const postgres::CacheKeeper& keeper) {
  rest::Answer answer{.content_type = "text/plain", .body = keeper.working_set()};
  if (answer.body.empty()) co_return rest::text(503, "this member has no working set to offer");
  co_return answer;
}

boost::asio::awaitable<rest::Answer> warm_cache(postgres::CacheKeeper& keeper) {
  const auto progress = keeper.hurry();
  boost::json::object told = model::encode(progress.warmth);
  told["done"] = progress.is_done;
  co_return rest::document(200, told);
}

}  // namespace matriarch::node
