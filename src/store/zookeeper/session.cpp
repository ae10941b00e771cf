#include "store/zookeeper/session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <random>

#include "model/backoff.hpp"
#include "net/boot_clock.hpp"
#include "net/connect.hpp"
#include "net/renewed_tls.hpp"
#include "store/attempts.hpp"

namespace matriarch::store::zookeeper {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr Milliseconds kFirstRest = 20ms, kLongestRest = 1'000ms;
// A connection that lasted this long was healthy.
constexpr Milliseconds kGoodWhile = 1'000ms;
constexpr Milliseconds kRestWhenThrottled = 100ms;

}  // namespace

// One server that is being tried, in a coroutine of its own: a name service that does not answer cannot be interrupted.
struct Session::Attempt {
  net::Connector connector;
  std::shared_ptr<Connection> connection = {};
  bool is_over = false;

  void give_up() {
    is_over = true;
    connector.abort();
    if (connection) connection->close("the connection attempt was abandoned");
  }
};

// Counts a caller for as long as it waits. The session of a lease reconnects only while there is one, because
// connecting alone would prolong the session without anybody renewing it.
class Session::NeedsConnection {
 public:
  explicit NeedsConnection(Session& session) : session_(session) {
    if (session_.callers_++ == 0) session_.wake();
  }
  ~NeedsConnection() { --session_.callers_; }
  NeedsConnection(const NeedsConnection&) = delete;
  NeedsConnection& operator=(const NeedsConnection&) = delete;

 private:
  Session& session_;
};

Session::Session(asio::any_io_executor executor, ClientSettings settings, Kind kind, Ticket ticket, Report report)
    : executor_(executor),
      settings_(std::move(settings)),
      kind_(kind),
      ticket_(std::move(ticket)),
      report_(std::move(report)),
      exhibitor_(executor, settings_.exhibitor),
      silence_bound_(ticket_.timeout),
      echo_(executor) {
  use(settings_.servers);
}

// The order differs on each node, so that the servers share the work.
void Session::use(const std::vector<net::TcpEndpoint>& endpoints) {
  servers_.clear();
  for (const auto& endpoint : endpoints) {
    servers_.push_back({endpoint, std::make_shared<net::AddressBook>(executor_, endpoint.host, endpoint.port)});
  }
  std::shuffle(servers_.begin(), servers_.end(), std::minstd_rand(std::random_device{}()));
}

void Session::start(Listener listener) {
  listener_ = std::move(listener);
  asio::co_spawn(executor_, run(), asio::detached);
}

void Session::stop() {
  is_stopped_ = true;
  listener_ = {};
  echo_.cancel();
  exhibitor_.close();
  if (attempt_) attempt_->give_up();
  // The session of a lease is closed by its holder, or expires.
  if (connection_) kind_ == Kind::kRecords ? connection_->say_goodbye() : connection_->close("closed");
  connection_.reset();
  wake();
}

// ---- waiting -------------------------------------------------------------------------------------------------------

asio::awaitable<void> Session::wait_for_change(Deadline until) {
  asio::steady_timer timer(executor_, until);
  waiting_.insert(&timer);
  co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
  waiting_.erase(&timer);
}

void Session::wake() {
  for (auto* timer : waiting_) timer->cancel();
}

// Logs a refusal, such as that of a certificate or a password. Each text is logged once until a connection has been
// good again.
void Session::refused(std::string what) {
  trouble_ = std::move(what);
  if (!is_stopped_ && told_.insert(trouble_).second && report_) report_(trouble_);
}

void Session::refuse(std::string why) {
  refused(why);
  if (connection_) connection_->close(std::move(why));
}

StoreError Session::unreachable(bool may_be_done) const {
  return {may_be_done ? StoreFailure::kUnknown : StoreFailure::kUnreachable,
          trouble_.empty() ? "no ZooKeeper server has responded" : trouble_};
}

// ---- connections ---------------------------------------------------------------------------------------------------

asio::awaitable<void> Session::find_servers() {
  const auto found = co_await exhibitor_.ask();
  if (found) use(*found);
  if (!found && servers_.empty()) trouble_ = "no Exhibitor host has responded";
}

asio::awaitable<void> Session::run() {
  const auto self = shared_from_this();
  model::Backoff backoff(kFirstRest, kLongestRest);
  for (std::size_t turn = 0; !is_stopped_ && !has_ended_; ++turn) {
    while (kind_ == Kind::kLease && callers_ == 0 && !is_stopped_) co_await wait_for_change(Deadline::max());
    if (is_stopped_) break;
    const Deadline began = Clock::now();
    // Exhibitor is asked only after a failure, or if no server is known: waiting for one that does not answer must not
    // cost the session.
    const bool is_lost = backoff.is_failing() || servers_.empty();
    if (is_lost && exhibitor_.is_used()) co_await find_servers();
    if (is_stopped_) break;
    const Server server = servers_.empty() ? Server() : servers_[turn % servers_.size()];
    if (!servers_.empty()) co_await attach(server);
    const bool was_attached = connection_ != nullptr;
    while (connection_) co_await wait_for_change(Deadline::max());
    const bool was_good = was_attached && Clock::now() - began > kGoodWhile;
    if (was_good) told_.clear();
    const auto rest = backoff.after(was_good);
    const Deadline again = Clock::now() + rest / std::max(static_cast<int>(servers_.size()), 1);
    while (!is_stopped_ && !has_ended_ && Clock::now() < again) co_await wait_for_change(again);
  }
}

asio::awaitable<void> Session::attach(const Server& server) {
  const auto patience = std::clamp(ticket_.timeout / 6, 500ms, 5'000ms);
  const Deadline deadline = Clock::now() + patience;
  attempt_ = std::make_shared<Attempt>(Attempt{.connector = net::Connector(executor_, {}, server.addresses)});
  const auto attempt = attempt_;
  asio::co_spawn(executor_, greet(attempt, server, deadline), asio::detached);
  while (!attempt->is_over && Clock::now() < deadline) co_await wait_for_change(deadline);
  if (attempt->is_over) co_return;
  attempt->give_up();
  trouble_ = fmt::format("ZooKeeper at {} is unreachable", net::to_string(server.endpoint));
}

asio::awaitable<void> Session::greet(std::shared_ptr<Attempt> attempt, Server server, Deadline deadline) {
  const auto self = shared_from_this();
  const std::string name = net::to_string(server.endpoint);
  const auto fail = [&](net::NetError error) {
    if (std::exchange(attempt->is_over, true)) return;
    trouble_ = std::move(error.what);
    if (error.failure == net::NetFailure::kTls) refused(trouble_);
    wake();
  };
  auto stream = co_await attempt->connector.connect(server.endpoint, deadline);
  if (!stream) co_return fail(stream.error());
  if (attempt->is_over) co_return;
  attempt->connection = std::make_shared<Connection>(std::move(*stream), name);
  const SinceBoot asked = net::boot_time();
  const Greeting mine{.timeout_ms = static_cast<std::int32_t>(ticket_.timeout.count()),
                      .session = ticket_.session,
                      .password = ticket_.password};
  const auto theirs = co_await attempt->connection->greet(mine);
  if (!theirs) co_return fail(net::explained(theirs.error(), server.endpoint.tls));
  StoreResult<void> logged_in;
  if (settings_.sasl && theirs->timeout_ms > 0) logged_in = co_await settings_.sasl->log_in(attempt->connection);
  if (std::exchange(attempt->is_over, true)) co_return;
  if (!logged_in) {
    attempt->give_up();
    trouble_ = logged_in.error().what;
    if (logged_in.error().failure == StoreFailure::kRejected) refused(trouble_);
    co_return wake();
  }
  attached(attempt->connection, *theirs, asked);
}

void Session::attached(std::shared_ptr<Connection> connection, const Greeting& theirs, SinceBoot asked) {
  trouble_.clear();
  if (theirs.timeout_ms <= 0) {
    connection->close("the session has ended");
    return ended();
  }
  ticket_ = {.session = theirs.session, .password = theirs.password, .timeout = Milliseconds(theirs.timeout_ms)};
  greeted_at_ = asked;
  heard_.clear();
  connection_ = std::move(connection);
  const auto on_event = [weak = weak_from_this()](const std::string& path) {
    const auto self = weak.lock();
    if (self && self->listener_.on_event) self->listener_.on_event(path);
  };
  const auto on_end = [weak = weak_from_this()](const std::string& why) {
    const auto self = weak.lock();
    if (!self) return;
    self->connection_.reset();
    if (self->trouble_.empty()) self->trouble_ = why;
    if (self->listener_.on_disconnected) self->listener_.on_disconnected();
    self->wake();
  };
  connection_->listen({.on_event = on_event, .on_end = on_end});
  log_in_again();
  if (kind_ == Kind::kRecords) asio::co_spawn(executor_, stay_in_touch(connection_), asio::detached);
  if (listener_.on_connected) listener_.on_connected();
  wake();
}

void Session::log_in_again() {
  for (const auto& login : settings_.logins) {
    connection_->send(log_in(login.scheme, login.credential), [weak = weak_from_this()](const Answer* answer) {
      const auto self = weak.lock();
      if (!self) return;
      if (answer != nullptr && answer->code != Code::kDone)
        self->refused(error_of(Code::kAuthFailed, "logging in").what);
    });
  }
}

// A session of the records is replaced by a new one at the next connection.
void Session::ended() {
  if (kind_ == Kind::kRecords) {
    ticket_ = {.timeout = ticket_.timeout};
  } else {
    has_ended_ = true;
  }
  wake();
}

asio::awaitable<void> Session::stay_in_touch(std::shared_ptr<Connection> connection) {
  const auto self = shared_from_this();
  while (connection->is_open()) {
    const auto bound = std::min(silence_bound_, ticket_.timeout);
    const Deadline next = Clock::now() + bound / 8;
    while (connection->is_open() && !is_stopped_ && Clock::now() < next) co_await wait_for_change(next);
    if (is_stopped_) co_return;
    if (exhibitor_.is_due()) co_await find_servers();
    if (Clock::now() - connection->last_heard() > bound / 2) {
      connection->close("the connection to ZooKeeper timed out");
    } else {
      connection->send(ping(), [](const Answer*) {});
    }
  }
}

// ---- requests ------------------------------------------------------------------------------------------------------

void Session::send(const Request& request, Connection::OnAnswer on_answer) {
  if (connection_) connection_->send(request, std::move(on_answer));
}

// A request that is not answered in time closes the connection. So it cannot take effect after a request on the next
// one: the servers accept a session's requests from its newest connection only.
asio::awaitable<std::optional<Answer>> Session::ask(const Request& request, Deadline until) {
  struct Waiting {
    asio::steady_timer timer;
    bool is_over = false;
    std::optional<Answer> answer = {};

    void finish() {
      is_over = true;
      timer.cancel();
    }
  };
  const auto waiting = std::make_shared<Waiting>(Waiting{.timer = asio::steady_timer(executor_, until)});
  const auto connection = connection_;
  const SinceBoot asked = net::boot_time();
  const bool is_alone = request.then_read.empty();
  connection->send(request, [waiting, is_alone](const Answer* answer) {
    if (answer != nullptr) waiting->answer = *answer;
    if (is_alone) waiting->finish();
  });
  if (!is_alone) {
    connection->send(get_data(request.then_read), [waiting](const Answer* answer) {
      if (answer == nullptr) waiting->answer.reset();
      if (waiting->answer) {
        waiting->answer->read_code = answer->code;
        waiting->answer->read_record = answer->record;
      }
      waiting->finish();
    });
  }
  co_await waiting->timer.async_wait(asio::as_tuple(asio::use_awaitable));
  if (!waiting->is_over) {
    connection->close("ZooKeeper did not respond in time");
    waiting->answer.reset();
  }
  if (waiting->answer && waiting->answer->code != Code::kThrottled) note(asked);
  co_return std::move(waiting->answer);
}

AsyncResult<Answer> Session::call(Request request, Deadline deadline) {
  const auto self = shared_from_this();
  const NeedsConnection need(*this);
  bool may_be_done = false;
  while (true) {
    while (!connection_ && !is_stopped_ && !has_ended_ && Clock::now() < deadline) co_await wait_for_change(deadline);
    if (has_ended_) co_return std::unexpected(session_has_ended());
    const auto left = time_left(deadline);
    if (!connection_ || !connection_->is_open() || left <= 0ms) {
      if (left <= 0ms || is_stopped_) co_return std::unexpected(unreachable(may_be_done));
      co_await wait_for_change(deadline);  // until the closed connection has been dropped
      continue;
    }
    auto answer = co_await ask(request, Clock::now() + time_for_attempt(left));
    if (answer && answer->code == Code::kSessionExpired) {
      if (connection_) connection_->close("the session has ended");
      ended();
    } else if (answer && answer->code == Code::kThrottled) {
      StoreError error = unknown_if(may_be_done, error_of(answer->code, "giving up"));
      if (Clock::now() + kRestWhenThrottled >= deadline) co_return std::unexpected(std::move(error));
      co_await wait_for_change(Clock::now() + kRestWhenThrottled);
    } else if (answer) {
      answer->was_repeated = may_be_done;
      co_return std::move(*answer);
    } else {
      may_be_done = may_be_done || request.changes_something;
    }
  }
}

AsyncResult<Session::Committed> Session::commit(Multi operations, Deadline deadline, std::string then_read) {
  const auto self = shared_from_this();
  auto request = operations.request();
  request.then_read = then_read;
  Committed committed;
  while (true) {
    auto answer = co_await call(request, deadline);
    if (!answer) co_return std::unexpected(answer.error());
    committed.was_repeated = committed.was_repeated || answer->was_repeated;
    committed.zxid = answer->zxid;
    auto outcome = answer->code == Code::kDone ? outcome_in(answer->record) : Outcome{.code = answer->code};
    if (!outcome) co_return failed(StoreFailure::kUnknown, "could not parse ZooKeeper's response");
    committed.outcome = std::move(*outcome);
    if (committed.outcome.code == Code::kSessionExpired) {
      if (connection_) connection_->close("the session has ended");
      ended();
      continue;
    }
    if (then_read.empty() || answer->read_code == Code::kNoNode) co_return committed;
    committed.seen = node_in(answer->read_record);
    if (answer->read_code == Code::kDone && committed.seen) co_return committed;
    co_return std::unexpected(error_of(answer->read_code, "reading " + then_read));
  }
}

AsyncResult<Session::Committed> Session::reach_leader(std::string path, Deadline deadline, std::string then_read) {
  auto committed = co_await commit(Multi().check(path), deadline, std::move(then_read));
  if (!committed) co_return committed;
  // Whether the node exists does not matter, because the servers agree on that too. Any other code may come from a
  // single server.
  const Code code = committed->outcome.code;
  if (code == Code::kDone || code == Code::kNoNode) co_return committed;
  co_return std::unexpected(error_of(code, "reading " + path));
}

// ---- how long a session lasts --------------------------------------------------------------------------------------
//
// ZooKeeper's leader ends a session when it has not heard of the session for its timeout. It hears of it from the
// server that we talk to, which reports every half tick which sessions were active. So an answer proves little: that
// server may be cut off right afterwards, and what it had not reported by then is never reported. But an answered write
// proves that the server and the leader were connected when the write passed. Then the leader knows of everything that
// the server had heard half a tick earlier, which is at most a quarter of a session, as one lasts two ticks at least.
//
// So a renewal is a write, and a request that was answered between a half and a quarter of a session before the renewal
// makes the holder safe for half a session. An echo after each renewal provides such a request. If there is none all
// the same, the session moves to a new connection, for which the leader itself is asked.
bool Session::is_known_to_the_leader(SinceBoot now) const {
  const auto lasts = ticket_.timeout;
  if (greeted_at_ >= now - lasts / 2) return true;
  return std::ranges::any_of(
      heard_, [&](const Heard& one) { return one.asked >= now - lasts / 2 && one.answered <= now - lasts / 4; });
}

void Session::note(SinceBoot asked) {
  const auto lasts = ticket_.timeout;
  const SinceBoot now = net::boot_time();
  while (!heard_.empty() && heard_.front().asked < now - lasts / 2) heard_.pop_front();
  if (heard_.empty() || heard_.back().asked < now - lasts / 32) heard_.push_back({.asked = asked, .answered = now});
}

void Session::echo() {
  echo_.expires_after(ticket_.timeout / 8);
  echo_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
    if (cancelled || !self->connection_) return;
    const SinceBoot asked = net::boot_time();
    self->connection_->send(ping(), [self, asked](const Answer* answer) {
      if (answer != nullptr && answer->code == Code::kDone) self->note(asked);
    });
  });
}

AsyncResult<std::optional<Node>> Session::renew(std::string path, Deadline deadline) {
  const auto self = shared_from_this();
  if (connection_ && !is_known_to_the_leader(net::boot_time()))
    connection_->close("the session is moving to a new connection");
  auto committed = co_await reach_leader(path, deadline, path);
  if (!committed) co_return std::unexpected(while_renewing(committed.error()));
  echo();
  co_return std::move(committed->seen);
}

AsyncResult<Ticket> Session::opened(Deadline deadline) {
  const auto self = shared_from_this();
  const NeedsConnection need(*this);
  while (!connection_ && !is_stopped_ && !has_ended_ && Clock::now() < deadline) co_await wait_for_change(deadline);
  if (has_ended_) co_return std::unexpected(session_has_ended());
  if (!connection_) co_return std::unexpected(unreachable(false));
  co_return ticket_;
}

}  // namespace matriarch::store::zookeeper
