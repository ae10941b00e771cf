#include "store/adapter.hpp"

#include <algorithm>

namespace matriarch::store {

Milliseconds time_left(Deadline deadline) {
  return std::max(std::chrono::duration_cast<Milliseconds>(deadline - Clock::now()), Milliseconds(0));
}

std::unexpected<StoreError> failed(StoreFailure failure, std::string what) {
  return std::unexpected(StoreError{failure, std::move(what)});
}

StoreError unknown_if(bool may_be_done, StoreError error) {
  if (may_be_done) error.failure = StoreFailure::kUnknown;
  return error;
}

StoreError session_has_ended() {
  return {StoreFailure::kLost, "the session has expired or was closed"};
}

StoreError held_by(const std::string& holder) {
  return {StoreFailure::kConflict, holder.empty() ? "the leader key is gone" : "the leader key belongs to " + holder};
}

StoreError lost_to(const std::string& holder) {
  return {holder.empty() ? StoreFailure::kConflict : StoreFailure::kLost, held_by(holder).what};
}

StoreError while_renewing(StoreError error) {
  if (error.failure != StoreFailure::kLost) error.failure = StoreFailure::kUnreachable;
  return error;
}

StoreError while_rebinding(StoreError error) {
  if (error.failure == StoreFailure::kConflict) error.failure = StoreFailure::kLost;
  return while_renewing(std::move(error));
}

}  // namespace matriarch::store
