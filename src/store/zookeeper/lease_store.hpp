// ports::LeaseStore over ZooKeeper's sessions: the lease is the leader key, which vanishes with our session.
//
// A session lasts the ttl, and its holder counts on half of that (session.cpp says why).
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <optional>
#include <string>

#include "store/adapter.hpp"
#include "store/zookeeper/sessions.hpp"

namespace matriarch::store::zookeeper {

class LeaseStore final : public ports::LeaseStore {
 public:
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix,
             std::shared_ptr<Sessions> sessions, Report report = nullptr);
  ~LeaseStore() override;
  LeaseStore(const LeaseStore&) = delete;
  LeaseStore& operator=(const LeaseStore&) = delete;

  AsyncResult<SessionGrant> open_session(Milliseconds ttl, Milliseconds timeout) override;
  AsyncResult<SessionGrant> renew(SessionToken session, MemberName me, bool holding, Milliseconds timeout) override;
  AsyncResult<Revision> acquire(SessionToken session, MemberName me, model::AcquireLease guards,
                                Milliseconds timeout) override;
  AsyncResult<void> release(MemberName me, Milliseconds timeout) override;
  AsyncResult<void> close_session(SessionToken session, Milliseconds timeout) override;

 private:
  std::shared_ptr<Session> start(Ticket ticket);
  std::shared_ptr<Session> session_of(SessionToken token);
  std::shared_ptr<Session> any_session();
  void forget(SessionToken token);
  AsyncResult<std::optional<Node>> read_node(std::shared_ptr<Session> session, std::string path, Deadline deadline);
  AsyncResult<void> add_guard(std::shared_ptr<Session> session, Multi& operations, std::string name,
                              std::optional<Revision> wanted, Deadline deadline);
  // Removes the leader key if `may_go` says so. With `by_ours`, recreates it with our name under that session. `sync`
  // is the version that /sync must have. Returns the new revision; nothing if there is no key, or it may not be
  // removed.
  using MayGo = std::function<bool(const Node& leader, const MemberName& me)>;
  AsyncResult<std::optional<Revision>> replace(std::shared_ptr<Session> session, MemberName me, MayGo may_go,
                                               bool by_ours, Deadline deadline,
                                               std::optional<Revision> sync = std::nullopt);
  AsyncResult<Revision> take_from_fenced(std::shared_ptr<Session> session, MemberName me, model::AcquireLease guards,
                                         Deadline deadline);
  AsyncResult<Revision> bind_own(std::shared_ptr<Session> session, MemberName me, Deadline deadline);

  std::string prefix_, leader_;
  boost::asio::any_io_executor executor_;
  ClientSettings settings_;
  std::shared_ptr<Sessions> sessions_;
  Report report_;
  std::map<SessionToken, std::shared_ptr<Session>> open_;  // the part of `sessions_` that we opened
  std::shared_ptr<Session> spare_;                         // for release(), when no other is connected
};

}  // namespace matriarch::store::zookeeper
