// ports::LeaseStore over ZooKeeper's sessions: the lease is the leader key that vanishes with ours.
//
// A session lasts the ttl, and its holder counts on half of it (session.cpp says why).
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <optional>
#include <string>

#include "ports/store.hpp"
#include "store/zookeeper/sessions.hpp"

namespace matriarch::store::zookeeper {

class LeaseStore final : public ports::LeaseStore {
 public:
  LeaseStore(boost::asio::any_io_executor executor, ClientSettings settings, std::string prefix,
             std::shared_ptr<Sessions> sessions, Session::Report report = nullptr);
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
  using Taken = boost::asio::awaitable<ports::StoreResult<model::Revision>>;
  using MaybeNode = std::optional<Node>;

  std::shared_ptr<Session> start(Ticket ticket);
  std::shared_ptr<Session> session_of(model::SessionToken token);
  std::shared_ptr<Session> any_session();
  void forget(model::SessionToken token);
  boost::asio::awaitable<ports::StoreResult<MaybeNode>> read_node(std::shared_ptr<Session> session, std::string path,
                                                                  Deadline deadline);
  boost::asio::awaitable<ports::StoreResult<void>> add_guard(std::shared_ptr<Session> session, Multi& operations,
                                                             std::string name, std::optional<model::Revision> wanted,
                                                             Deadline deadline);
  // Of a leader key that `may_go`: in its place comes our own under that session, or nothing. Null: it must not go.
  using MayGo = std::function<bool(const Node& leader, const model::MemberName& me)>;
  boost::asio::awaitable<ports::StoreResult<std::optional<model::Revision>>> replace(
      std::shared_ptr<Session> session, model::MemberName me, MayGo may_go, bool by_ours, Deadline deadline,
      std::optional<model::Revision> sync = std::nullopt);
  Taken take_from_fenced(std::shared_ptr<Session> session, model::MemberName me, model::AcquireLease guards,
                         Deadline deadline);
  Taken bind_own(std::shared_ptr<Session> session, model::MemberName me, Deadline deadline);

  std::string prefix_, leader_;
  boost::asio::any_io_executor executor_;
  ClientSettings settings_;
  std::shared_ptr<Sessions> sessions_;
  Session::Report report_;
  std::map<model::SessionToken, std::shared_ptr<Session>> open_;  // ours of `sessions_`
  std::shared_ptr<Session> spare_;                                // to release a key with, where there is no other
};

}  // namespace matriarch::store::zookeeper
