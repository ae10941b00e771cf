// A request that is retried until its deadline: how long each attempt may take, the pauses between them, and what the
// caller is told when none succeeds.
#pragma once

#include <algorithm>
#include <chrono>

#include "model/backoff.hpp"
#include "store/adapter.hpp"

namespace matriarch::store {

// Half of the time that is left, so that one lost answer does not cost all of it.
inline Milliseconds time_for_attempt(Milliseconds left) {
  constexpr Milliseconds kShortest{200};  // with less, a healthy server cannot be told from a slow one
  return std::min(left, std::max(left / 2, kShortest));
}

class FailedAttempts {
 public:
  // Returns how long the attempt that begins now may take.
  Milliseconds begin(Milliseconds left) {
    ends_at_ = std::chrono::steady_clock::now() + time_for_attempt(left);
    return time_for_attempt(left);
  }
  // Returns the pause before the next attempt.
  Milliseconds add(StoreError error) {
    may_be_done_ = may_be_done_ || error.failure == StoreFailure::kUnknown;
    // The last attempts are short. A timeout of one of them must not hide a more informative earlier error.
    if (std::chrono::steady_clock::now() >= ends_at_ && !last_.what.empty()) error.what = last_.what;
    last_ = std::move(error);
    return backoff_.after_failure();
  }
  // The answer to one of them was lost, so the store may have carried the request out.
  bool may_be_done() const { return may_be_done_; }
  StoreError error() const { return unknown_if(may_be_done_, last_); }

 private:
  model::Backoff backoff_{Milliseconds(10), Milliseconds(500)};
  std::chrono::steady_clock::time_point ends_at_ = std::chrono::steady_clock::time_point::max();
  StoreError last_;
  bool may_be_done_ = false;
};

}  // namespace matriarch::store
