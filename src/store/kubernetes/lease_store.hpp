// ports::LeaseStore over the lock that Patroni keeps on the leader's object.
//
// Kubernetes expires nothing automatically. Other nodes take the lock when they have seen it unchanged for its ttl, and
// they write only if the object is still the one that they have watched. So the holder may count on the lock for a ttl
// from the moment at which it sent the last renewal that was answered. A renewal that arrives after another node has
// taken the lock changes nothing.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <string>

#include "store/kubernetes/client.hpp"
#include "store/kubernetes/node.hpp"
#include "store/kubernetes/place.hpp"

namespace matriarch::store::kubernetes {

class LeaseStore final : public ports::LeaseStore {
 public:
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, Place place, std::shared_ptr<Node> node,
             Report report = nullptr);
  ~LeaseStore() override { client_->close(); }
  LeaseStore(const LeaseStore&) = delete;
  LeaseStore& operator=(const LeaseStore&) = delete;

  AsyncResult<SessionGrant> open_session(Milliseconds ttl, Milliseconds timeout) override;
  AsyncResult<SessionGrant> renew(SessionToken session, MemberName me, bool holding, Milliseconds timeout) override;
  AsyncResult<Revision> acquire(SessionToken session, MemberName me, model::AcquireLease guards,
                                Milliseconds timeout) override;
  AsyncResult<void> release(MemberName me, Milliseconds timeout) override;
  AsyncResult<void> close_session(SessionToken session, Milliseconds timeout) override;

 private:
  AsyncResult<std::optional<Object>> read(Kind kind, std::string name, Deadline deadline);
  AsyncResult<std::optional<Object>> read_leader(Deadline deadline) {
    return read(Kind::kObjects, names_.leader, deadline);
  }
  AsyncResult<std::optional<Lock>> prolong(SessionToken session, MemberName me, Deadline deadline);
  AsyncResult<SessionGrant> renew_lock(SessionToken session, MemberName me, Deadline deadline);
  AsyncResult<Revision> take(SessionToken session, MemberName me, std::optional<Object> seen, Deadline deadline,
                             bool holder_may_live = false);
  AsyncResult<void> check_guards(model::AcquireLease guards, Deadline deadline);
  AsyncResult<void> give_back(MemberName me, std::optional<SessionToken> session, Deadline deadline);
  AsyncResult<void> leave_pod(SessionToken session, Deadline deadline);
  boost::asio::awaitable<boost::json::value> address(MemberName me, Deadline deadline);
  std::string path() const { return place_.path(Kind::kObjects, names_.leader); }
  std::string now();

  Place place_;
  Names names_;
  std::shared_ptr<Node> node_;
  std::shared_ptr<Client> client_;
  boost::json::value subsets_ = nullptr;  // of Endpoints, once this node's Pod was read
  model::WallTime last_{};                // the last time written: each renewal must differ
};

}  // namespace matriarch::store::kubernetes
