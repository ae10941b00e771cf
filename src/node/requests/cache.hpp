// A node's side of matriarch.warm_cache. REQUIRES: the agent's thread, and that access was granted.
#pragma once

#include "postgres/cache/cache_keeper.hpp"
#include "rest/answer.hpp"

namespace matriarch::node {

// POST /matriarch/cache/working-set.
boost::asio::awaitable<rest::Answer> show_working_set(const postgres::CacheKeeper& keeper);
// POST /matriarch/cache/warm.
boost::asio::awaitable<rest::Answer> warm_cache(postgres::CacheKeeper& keeper);

}  // namespace matriarch::node
