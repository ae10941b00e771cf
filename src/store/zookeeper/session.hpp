// A session outlives its connections, and moves to another server when a connection is lost.
//
// There are two kinds. The session of the records keeps itself alive, and is replaced when it has ended, because only
// watches depend on it. The session of a lease lives only for as long as somebody renews it, because the leader key
// lives with it.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "net/address_book.hpp"
#include "store/adapter.hpp"
#include "store/zookeeper/connection.hpp"
#include "store/zookeeper/servers.hpp"

namespace matriarch::store::zookeeper {

// What is needed to resume a session, also in another process.
struct Ticket {
  std::int64_t session = 0;
  std::string password = {};
  Milliseconds timeout{0};  // asked for, then granted
};

class Session : public std::enable_shared_from_this<Session> {
 public:
  enum class Kind { kRecords, kLease };
  struct Listener {
    std::function<void()> on_connected;
    std::function<void(const std::string& path)> on_event;
    std::function<void()> on_disconnected;
  };

  Session(boost::asio::any_io_executor executor, ClientSettings settings, Kind kind, Ticket ticket, Report report);
  void start(Listener listener = {});
  void stop();

  // Repeats the request until the deadline while it gets no answer. kUnknown: the servers may have carried it out.
  AsyncResult<Answer> call(Request request, Deadline deadline);
  struct Committed {
    Outcome outcome;
    std::int64_t zxid = 0;
    bool was_repeated = false;  // an earlier answer was lost: it may have been done then, and that may be why it failed
    std::optional<Node> seen = {};
  };
  // `then_read` is the path of a node to read right after the transaction. It is returned as `seen`.
  AsyncResult<Committed> commit(Multi operations, Deadline deadline, std::string then_read = {});
  // A write that changes nothing. Success proves that it passed through ZooKeeper's leader.
  AsyncResult<Committed> reach_leader(std::string path, Deadline deadline, std::string then_read = {});
  // Sends once, on the present connection, in order with earlier requests. Without a connection it does nothing.
  void send(const Request& request, Connection::OnAnswer on_answer);

  // Success means that the session lasts for at least half of its timeout from this call on (session.cpp says why).
  // Returns the node at `path`, if there is one.
  AsyncResult<std::optional<Node>> renew(std::string path, Deadline deadline);
  // Waits until a server has accepted the session. An error if none does by the deadline.
  AsyncResult<Ticket> opened(Deadline deadline);

  boost::asio::any_io_executor executor() const { return executor_; }
  const AccessRules& access() const { return settings_.access; }
  bool is_connected() const { return connection_ != nullptr; }
  std::int64_t id() const { return ticket_.session; }
  void set_silence_bound(Milliseconds bound) { silence_bound_ = bound; }
  // Returns at the next wake() or at `until`. The caller checks its condition again in a loop.
  boost::asio::awaitable<void> wait_for_change(Deadline until);
  void wake();
  // Logs a failure that only the operator can fix, and closes the connection. The next connection tries again.
  void refuse(std::string why);

 private:
  struct Server {
    net::TcpEndpoint endpoint;
    std::shared_ptr<net::AddressBook> addresses;
  };
  struct Attempt;
  class NeedsConnection;
  using SinceBoot = std::chrono::nanoseconds;  // a machine that slept must not take old answers for new ones
  struct Heard {
    SinceBoot asked, answered;
  };

  boost::asio::awaitable<void> run();
  boost::asio::awaitable<void> find_servers();
  void use(const std::vector<net::TcpEndpoint>& endpoints);
  boost::asio::awaitable<void> attach(const Server& server);
  boost::asio::awaitable<void> greet(std::shared_ptr<Attempt> attempt, Server server, Deadline deadline);
  boost::asio::awaitable<void> stay_in_touch(std::shared_ptr<Connection> connection);
  boost::asio::awaitable<std::optional<Answer>> ask(const Request& request, Deadline until);
  void attached(std::shared_ptr<Connection> connection, const Greeting& theirs, SinceBoot asked);
  void log_in_again();
  void ended();
  void refused(std::string what);
  StoreError unreachable(bool may_be_done) const;
  bool is_known_to_the_leader(SinceBoot now) const;
  void note(SinceBoot asked);
  void echo();

  boost::asio::any_io_executor executor_;
  ClientSettings settings_;
  Kind kind_;
  Ticket ticket_;
  Report report_;
  Exhibitor exhibitor_;
  std::vector<Server> servers_;
  Listener listener_;
  Milliseconds silence_bound_;
  bool is_stopped_ = false, has_ended_ = false;
  std::shared_ptr<Connection> connection_;
  int callers_ = 0;  // how many need a connection now
  std::shared_ptr<Attempt> attempt_;
  std::string trouble_;         // of the last connection
  std::set<std::string> told_;  // refusals logged since the last good connection
  std::set<boost::asio::steady_timer*> waiting_;
  boost::asio::steady_timer echo_;
  SinceBoot greeted_at_{};
  std::deque<Heard> heard_;
};

}  // namespace matriarch::store::zookeeper
