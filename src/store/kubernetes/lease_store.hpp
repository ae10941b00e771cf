// ports::LeaseStore over the lock that Patroni keeps on the leader's object.
//
// Kubernetes ends nothing by itself. Others take the lock when they have seen it stand still for its ttl; they then
// write only if the object is the one that they have watched. So whoever holds it may count on it for a ttl from the
// moment at which it sent the last renewal that was answered, and a renewal that arrives after another took over
// changes nothing.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <string>

#include "store/kubernetes/client.hpp"
#include "store/kubernetes/place.hpp"
#include "store/kubernetes/requests.hpp"

namespace matriarch::store::kubernetes {

class LeaseStore final : public ports::LeaseStore {
 public:
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, Place place, std::shared_ptr<Node> node,
             Client::Report report = nullptr);
  ~LeaseStore() override;
  LeaseStore(const LeaseStore&) = delete;
  LeaseStore& operator=(const LeaseStore&) = delete;

  boost::asio::awaitable<ports::StoreResult<ports::SessionGrant>> open_session(model::Milliseconds ttl,
                                                                               model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<ports::SessionGrant>> renew(model::SessionToken session,
                                                                        model::MemberName me, bool holding,
                                                                        model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<model::Revision>> acquire(model::SessionToken session, model::MemberName me,
                                                                      model::AcquireLease guards,
                                                                      model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<void>> release(model::MemberName me, model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<void>> close_session(model::SessionToken session,
                                                                 model::Milliseconds timeout) override;

 private:
  template <typename T>
  using Result = boost::asio::awaitable<ports::StoreResult<T>>;

  Result<std::optional<Object>> read(Kind kind, std::string name, Deadline deadline);
  Result<std::optional<Object>> read_leader(Deadline deadline) { return read(Kind::kObjects, names_.leader, deadline); }
  Result<std::optional<Lock>> prolong(model::SessionToken session, model::MemberName me, Deadline deadline);
  Result<ports::SessionGrant> renew_lock(model::SessionToken session, model::MemberName me, Deadline deadline);
  Result<model::Revision> take(model::SessionToken session, model::MemberName me, std::optional<Object> seen,
                               Deadline deadline, bool holder_may_live = false);
  Result<void> check_guards(model::AcquireLease guards, Deadline deadline);
  Result<void> give_back(model::MemberName me, std::optional<model::SessionToken> session, Deadline deadline);
  Result<void> leave_pod(model::SessionToken session, Deadline deadline);
  boost::asio::awaitable<boost::json::value> address(model::MemberName me, Deadline deadline);
  std::string path() const { return place_.objects() + "/" + names_.leader; }
  std::string now();

  Place place_;
  Names names_;
  std::shared_ptr<Node> node_;
  std::shared_ptr<Client> client_;
  boost::json::value subsets_ = nullptr;  // of Endpoints, once this node's Pod was read
  model::WallTime last_{};                // that was written: each renewal has a time of its own
};

}  // namespace matriarch::store::kubernetes
