// ports::LeaseStore over Consul's sessions.
//
// Consul ends a session between one and two of its ttls after the last renewal, and allows no ttl below ten seconds. So
// the session gets half of the cluster's ttl, as Patroni's does: the leader key is gone after the cluster's ttl at the
// latest, and its holder counts on half of that.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/adapter.hpp"
#include "store/consul/client.hpp"
#include "store/consul/sessions.hpp"
#include "store/key_value.hpp"

namespace matriarch::store::consul {

struct SessionSettings {
  std::string name;                      // "demo-pg1", for people who look at Consul
  std::vector<std::string> checks = {};  // Consul's health checks that end it
  Milliseconds shortest{10'000};         // the shortest ttl that Consul allows; raised if it demands more
};

class LeaseStore final : public ports::LeaseStore {
 public:
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix,
             SessionSettings session, std::shared_ptr<Sessions> sessions, Report report = nullptr);
  ~LeaseStore() override { client_->close(); }
  LeaseStore(const LeaseStore&) = delete;
  LeaseStore& operator=(const LeaseStore&) = delete;

  void set_token(const std::string& token) { client_->set_token(token); }

  AsyncResult<SessionGrant> open_session(Milliseconds ttl, Milliseconds timeout) override;
  AsyncResult<SessionGrant> renew(SessionToken session, MemberName me, bool holding, Milliseconds timeout) override;
  AsyncResult<Revision> acquire(SessionToken session, MemberName me, model::AcquireLease guards,
                                Milliseconds timeout) override;
  AsyncResult<void> release(MemberName me, Milliseconds timeout) override;
  AsyncResult<void> close_session(SessionToken session, Milliseconds timeout) override;

 private:
  AsyncResult<std::optional<KeyValue>> read_leader(Deadline deadline);
  AsyncResult<SessionGrant> keep_alive(SessionToken session, Deadline deadline);
  AsyncResult<void> confirm_leader(SessionToken session, MemberName me, Deadline deadline);
  AsyncResult<void> recall(SessionToken session, Deadline deadline);
  AsyncResult<Revision> acquire_free(SessionToken session, MemberName me, model::AcquireLease guards,
                                     std::int64_t emptied, Deadline deadline);
  AsyncResult<Revision> bind_own(SessionToken session, MemberName me, std::int64_t seen, Deadline deadline);

  std::string leader_, sync_, failover_;  // keys
  SessionSettings session_;
  std::shared_ptr<Sessions> sessions_;
  std::shared_ptr<Client> client_;
};

}  // namespace matriarch::store::consul
