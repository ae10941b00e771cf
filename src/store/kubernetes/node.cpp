#include "store/kubernetes/node.hpp"

#include <random>

namespace matriarch::store::kubernetes {

SessionToken Sessions::open(Milliseconds ttl) {
  std::random_device random;
  const std::uint64_t bits = (std::uint64_t{random()} << 32 | random()) >> 1;
  const SessionToken session{static_cast<std::int64_t>(bits | 2)};  // 1 stands for a holder without a session
  set(session, {.ttl = ttl});
  return session;
}

void Sessions::set_term(SessionToken session, std::int64_t term) {
  if (const auto known = find(session)) set(session, {.ttl = known->ttl, .term = term});
}

void LockWatch::set_ttl(Milliseconds ttl) {
  const std::lock_guard guard(mutex_);
  ttl_ = ttl;
}

void LockWatch::saw(const Lock& lock) {
  const std::lock_guard guard(mutex_);
  if (seen_ && seen_->stands_as(lock)) return;
  seen_ = lock;
  since_ = Clock::now();
}

std::optional<Clock::time_point> LockWatch::end_of(const Lock& lock) const {
  const std::lock_guard guard(mutex_);
  if (!seen_ || !seen_->stands_as(lock)) return std::nullopt;
  return since_ + lock.ttl().value_or(ttl_);
}

bool LockWatch::has_run_out(const Lock& lock) const {
  const auto end = end_of(lock);
  return end && Clock::now() >= *end;
}

}  // namespace matriarch::store::kubernetes
