// ports::LeaseStore over Consul's sessions.
//
// A session ends between once and twice its ttl after the last renewal, and lives ten seconds at least. So it gets half
// of the ttl, as Patroni's does: the leader key is gone after a ttl, and its holder counts on half of it.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ports/store.hpp"
#include "store/consul/client.hpp"
#include "store/consul/sessions.hpp"
#include "store/key_value.hpp"

namespace matriarch::store::consul {

struct SessionSettings {
  std::string name;                            // "demo-pg1", for people who look at Consul
  std::vector<std::string> checks = {};        // Consul's health checks that end it
  std::chrono::milliseconds shortest{10'000};  // that Consul allows; it says so when it is more
};

class LeaseStore final : public ports::LeaseStore {
 public:
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix,
             SessionSettings session, std::shared_ptr<Sessions> sessions, Client::Report report = nullptr);
  ~LeaseStore() override;
  LeaseStore(const LeaseStore&) = delete;
  LeaseStore& operator=(const LeaseStore&) = delete;

  void set_token(const std::string& token) { client_->set_token(token); }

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
  using Taken = boost::asio::awaitable<ports::StoreResult<model::Revision>>;
  boost::asio::awaitable<ports::StoreResult<std::optional<KeyValue>>> read_leader(Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<ports::SessionGrant>> keep_alive(model::SessionToken session,
                                                                             Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<void>> confirm_leader(model::SessionToken session, model::MemberName me,
                                                                  Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<void>> recall(model::SessionToken session, Deadline deadline);
  Taken acquire_free(model::SessionToken session, model::MemberName me, model::AcquireLease guards,
                     std::int64_t emptied, Deadline deadline);
  Taken bind_own(model::SessionToken session, model::MemberName me, std::int64_t seen, Deadline deadline);

  std::string leader_, sync_, failover_;  // keys
  SessionSettings session_;
  std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<Client> client_;
};

}  // namespace matriarch::store::consul
