// ports::LeaseStore over etcd v3's HTTP/JSON API, with connections of its own.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "ports/store.hpp"
#include "store/etcd/client.hpp"
#include "store/etcd/progress.hpp"

namespace matriarch::store::etcd {

class LeaseStore final : public ports::LeaseStore {
 public:
  // With the progress of this node's watch, a renewal seldom has to ask whose the leader key is.
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix, Client::Report report = nullptr,
             std::shared_ptr<Progress> progress = std::make_shared<Progress>());
  ~LeaseStore() override;
  LeaseStore(const LeaseStore&) = delete;
  LeaseStore& operator=(const LeaseStore&) = delete;

  // Requests sent so far, for metrics. Any thread.
  std::uint64_t requests() const { return client_->requests(); }
  void leave_silent_server() { client_->leave_silent_server(); }
  void set_credentials(const std::string& username, const std::string& password) { client_->set_credentials(username, password); }

  boost::asio::awaitable<ports::StoreResult<ports::SessionGrant>> open_session(model::Milliseconds ttl, model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<ports::SessionGrant>> renew(model::SessionToken session, model::MemberName me, bool holding, model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<model::Revision>> acquire(model::SessionToken session, model::MemberName me, model::AcquireLease guards, model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<void>> release(model::MemberName me, model::Milliseconds timeout) override;
  boost::asio::awaitable<ports::StoreResult<void>> close_session(model::SessionToken session, model::Milliseconds timeout) override;

 private:
  struct Kept {
    ports::SessionGrant grant;
    bool has_leader;  // the leader key is known to be bound to the session; else the store must be asked
  };
  boost::asio::awaitable<ports::StoreResult<Kept>> keep_alive(model::SessionToken session, const model::MemberName& me, Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<void>> confirm_leader(model::SessionToken session, model::MemberName me, Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<std::optional<KeyValue>>> read_leader(Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<model::Revision>> acquire_free(model::SessionToken session, model::MemberName me, model::AcquireLease guards,
                                                                           std::int64_t emptied, Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<model::Revision>> take_over_own(model::SessionToken session, model::MemberName me, Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<model::Revision>> bind_own(model::SessionToken session, model::MemberName me, std::int64_t seen, Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<void>> rebind(model::SessionToken session, model::MemberName me, std::int64_t seen, Deadline deadline);

  std::string leader_, sync_, failover_;  // keys
  // The last keep-alive told whose the leader key is, by the keys that our own store names or by the progress of the watch. Else
  // the next one has the question beside it.
  bool leader_was_told_ = false;
  std::shared_ptr<Progress> progress_;
  std::shared_ptr<Client> client_;
};

}  // namespace matriarch::store::etcd
