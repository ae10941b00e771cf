// matriarch.warm_cache: a primary lists its working set, and each standby that may be promoted loads that into the
// kernel's page cache. No rule depends on it, and nothing waits for it but a switchover that asks to.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "model/cache_warmth.hpp"
#include "model/names.hpp"
#include "postgres/instance.hpp"

namespace matriarch::postgres {

// On the executor of the instance, and destroyed before that.
class CacheKeeper {
 public:
  // Gets working_set() from the primary with this API, as a text of at most so many bytes.
  using Fetch = std::function<boost::asio::awaitable<model::Result<std::string>>(std::string api_url, std::size_t)>;

  CacheKeeper(const Instance& instance, Fetch fetch);
  ~CacheKeeper();
  CacheKeeper(const CacheKeeper&) = delete;
  CacheKeeper& operator=(const CacheKeeper&) = delete;

  // To be called after each snapshot.
  void follow_board();
  // Of a primary, in the form of formats/working_set.hpp. Empty: it has none to offer.
  std::string working_set() const;

  struct Progress {
    bool is_done = true;
    model::CacheWarmth warmth;
  };
  // Of a standby that is about to be promoted: for a few seconds, it loads as fast as it can.
  Progress hurry();

 private:
  class Work;
  std::shared_ptr<Work> work_;
};

}  // namespace matriarch::postgres
