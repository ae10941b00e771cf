// matriarch.warm_cache: a primary lists its working set, and each standby that may be promoted loads those blocks into
// the kernel's page cache. No rule depends on the warming, and only a switchover that asks to waits for it.
#pragma once

#include <memory>
#include <string>

#include "model/cache_warmth.hpp"
#include "postgres/cache/fetch.hpp"
#include "postgres/instance.hpp"

namespace matriarch::postgres {

// Runs on the executor of the instance, and is destroyed before the instance.
class CacheKeeper {
 public:
  CacheKeeper(const Instance& instance, FetchWorkingSet fetch);
  ~CacheKeeper();
  CacheKeeper(const CacheKeeper&) = delete;
  CacheKeeper& operator=(const CacheKeeper&) = delete;

  // To be called after each snapshot.
  void follow_board();
  // A primary's working set, in the form of formats/working_set.hpp. Empty: it has none to offer.
  std::string working_set() const;

  struct Progress {
    bool is_done = true;
    model::CacheWarmth warmth;
  };
  // Before a switchover: a primary renews its list, and a standby loads as fast as it can for a few seconds.
  Progress hurry();

 private:
  class Work;
  std::shared_ptr<Work> work_;
};

}  // namespace matriarch::postgres
