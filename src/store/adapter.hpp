// What the adapters of all kinds of store have in common: the names in their signatures, and the errors whose meaning
// must not depend on the kind of store.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "ports/store.hpp"

namespace matriarch::store {

using model::MemberName;
using model::Milliseconds;
using model::Revision;
using model::SessionToken;
using ports::SessionGrant;
using ports::StoreError;
using ports::StoreFailure;
using ports::StoreResult;

using Clock = std::chrono::steady_clock;
using Deadline = Clock::time_point;
using ClusterPtr = std::shared_ptr<const model::Cluster>;
template <typename T>
using AsyncResult = boost::asio::awaitable<StoreResult<T>>;
// Writes a line into the operator's log.
using Report = std::function<void(std::string)>;

// Zero once the deadline has passed.
Milliseconds time_left(Deadline deadline);

std::unexpected<StoreError> failed(StoreFailure failure, std::string what);
// kUnknown instead of the error's own kind if an earlier attempt, whose answer was lost, may have made the write.
StoreError unknown_if(bool may_be_done, StoreError error);

// ---- the lease: ports::LeaseStore says what each kind of failure means ---------------------------------------------

StoreError session_has_ended();
// kConflict: the leader key cannot be acquired. `holder` is the name in the key; empty where there is none.
StoreError held_by(const std::string& holder);
// A renewal did not find our name in the leader key: kLost for another name, kConflict for none.
StoreError lost_to(const std::string& holder);
// Anything but a definite kLost becomes kUnreachable, which leaves the lease as it is. A revoked token or permission
// says nothing about which member is the leader.
StoreError while_renewing(StoreError error);
// A renewal found our name under an earlier session, and could not bind the key to the present one. A conflict means
// that somebody else has written the key, so the lease is lost. Otherwise as while_renewing().
StoreError while_rebinding(StoreError error);

}  // namespace matriarch::store
