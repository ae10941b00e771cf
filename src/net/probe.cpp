#include "net/probe.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <deque>

#include "net/connect.hpp"

namespace matriarch::net {
namespace {

namespace asio = boost::asio;

// A connection, and an attempt to make one, are abandoned after this many unanswered probes.
constexpr int kMostUnanswered = 10;
// A host that is unreachable for more probes than this gets one connection attempt at a time.
constexpr int kMostKnocks = 600;
// A dying process may close its listener last: the first new connection is still accepted, and the second is refused.
constexpr int kRetriesAtOnce = 2;

class Prober : public std::enable_shared_from_this<Prober> {
 public:
  Prober(const asio::any_io_executor& executor, TcpEndpoint endpoint, std::chrono::milliseconds interval,
         std::function<void(ProbeOutcome)> tell)
      : endpoint_(std::move(endpoint)),
        interval_(interval),
        tell_(std::move(tell)),
        book_(std::make_shared<AddressBook>(executor, endpoint_.host, endpoint_.port)),
        timer_(executor) {}
  ~Prober() { hang_up(); }
  Prober(const Prober&) = delete;
  Prober& operator=(const Prober&) = delete;

  // The interval is counted from this probe, so that a delay of this process is not mistaken for an unreachable host.
  void send() {
    if (stream_ && ::send(stream_->socket().native_handle(), &kProbeByte, 1, MSG_DONTWAIT | MSG_NOSIGNAL) == 1)
      ++unacknowledged_;
    if (!stream_ && !connector_) connect();
    if (silent_for_ > 0 && silent_for_ <= kMostKnocks) knock();
    timer_.expires_after(interval_);
    timer_.async_wait([weak = weak_from_this()](boost::system::error_code cancelled) {
      const auto self = weak.lock();
      if (!self || cancelled || self->timer_.expiry() > std::chrono::steady_clock::now()) return;
      self->judge();
      self->send();
    });
  }

 private:
  void judge() {
    if (!stream_ && !connector_) return;  // the connection attempt has reported its outcome
    const int before = unacknowledged_;
    const bool was_acknowledged = stream_ &&
                                  ::ioctl(stream_->socket().native_handle(), SIOCOUTQ, &unacknowledged_) == 0 &&
                                  unacknowledged_ < before;
    unanswered_ = was_acknowledged ? 0 : unanswered_ + 1;
    if (was_acknowledged) {
      retries_at_once_ = kRetriesAtOnce;
      end_silence();
    } else if (silent_for_ <= kMostKnocks) {
      ++silent_for_;
    }
    if (unanswered_ >= kMostUnanswered) hang_up();
    tell_(was_acknowledged ? ProbeOutcome::kAcknowledged : ProbeOutcome::kUnanswered);
  }

  // TCP retransmits less and less often, which would make an outage seem longer. A new connection sends a packet now.
  void knock() {
    if (!address_) return;
    if (std::ssize(knocks_) >= kMostUnanswered) knocks_.pop_front();
    const auto socket = knocks_.emplace_back(std::make_shared<Stream::Socket>(timer_.get_executor()));
    socket->async_connect(*address_, [weak = weak_from_this(), knock = std::weak_ptr(socket)](auto error) {
      const auto self = weak.lock();
      const auto answered = knock.lock();
      if (!self || !answered || (error && error != asio::error::connection_refused)) return;
      self->hang_up();
      if (error) return self->refused();
      self->connected(std::make_unique<Stream>(std::move(*answered)));
    });
  }

  void end_silence() {
    silent_for_ = 0;
    knocks_.clear();
  }

  void refused() {
    end_silence();
    tell_(ProbeOutcome::kRefused);
  }

  void connect() {
    connector_ = std::make_shared<Connector>(timer_.get_executor(), ClientLimits(), book_);
    asio::co_spawn(timer_.get_executor(),
                   connector_->connect(endpoint_, std::chrono::steady_clock::now() + kMostUnanswered * interval_),
                   [weak = weak_from_this(), attempt = connector_](const std::exception_ptr& thrown,
                                                                   NetResult<std::unique_ptr<Stream>> stream) {
                     if (thrown) std::rethrow_exception(thrown);
                     if (const auto self = weak.lock(); self && self->connector_ == attempt)
                       self->connected(std::move(stream));
                   });
  }

  void connected(NetResult<std::unique_ptr<Stream>> stream) {
    connector_.reset();
    if (!stream) return stream.error().failure == NetFailure::kRefused ? refused() : tell_(ProbeOutcome::kUnanswered);
    stream_ = std::move(*stream);
    end_silence();
    boost::system::error_code unsettled;  // then the connection is already closed, which is noticed below
    stream_->socket().set_option(asio::ip::tcp::no_delay(true), unsettled);
    if (const auto address = stream_->socket().remote_endpoint(unsettled); !unsettled) address_ = address;
    // The other side never writes: this is the end of the connection.
    stream_->socket().async_wait(Stream::Socket::wait_read, [weak = weak_from_this()](boost::system::error_code error) {
      const auto self = weak.lock();
      if (!self || error == asio::error::operation_aborted) return;
      self->hang_up();
      if (self->retries_at_once_ == 0) return;  // a port that drops every connection waits for the next probe
      --self->retries_at_once_;
      self->send();
    });
    send();
    tell_(ProbeOutcome::kAcknowledged);
  }

  void hang_up() {
    if (const auto attempt = std::exchange(connector_, nullptr)) attempt->abort();
    stream_.reset();
    unacknowledged_ = unanswered_ = 0;
  }

  TcpEndpoint endpoint_;
  std::chrono::milliseconds interval_;
  std::function<void(ProbeOutcome)> tell_;
  std::shared_ptr<AddressBook> book_;
  asio::steady_timer timer_;
  std::shared_ptr<Connector> connector_;  // while it connects
  std::unique_ptr<Stream> stream_;
  int unacknowledged_ = 0;  // bytes
  int unanswered_ = 0;      // probes in a row
  int retries_at_once_ = 0;
  std::optional<Stream::Socket::endpoint_type> address_;  // the address that answered last
  std::deque<std::shared_ptr<Stream::Socket>> knocks_;    // the oldest first
  int silent_for_ = 0;                                    // probes in a row, over all connections
};

}  // namespace

std::shared_ptr<void> start_probing(const asio::any_io_executor& executor, TcpEndpoint endpoint,
                                    std::chrono::milliseconds interval, std::function<void(ProbeOutcome)> tell) {
  auto prober = std::make_shared<Prober>(executor, std::move(endpoint), interval, std::move(tell));
  prober->send();
  return prober;
}

std::vector<bool> take_connections(const std::vector<TcpEndpoint>& endpoints, std::chrono::milliseconds time) {
  std::vector<bool> taken(endpoints.size());
  std::size_t pending = endpoints.size();
  asio::io_context loop;
  const auto deadline = std::chrono::steady_clock::now() + time;
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    auto book = std::make_shared<AddressBook>(loop.get_executor(), endpoints[i].host, endpoints[i].port);
    const auto connector = std::make_shared<Connector>(loop.get_executor(), ClientLimits(), std::move(book));
    asio::co_spawn(loop, connector->connect(endpoints[i], deadline),
                   [&, i, connector](const std::exception_ptr& thrown, NetResult<std::unique_ptr<Stream>> stream) {
                     taken[i] = !thrown && stream.has_value();
                     --pending;
                   });
  }
  while (pending > 0 && std::chrono::steady_clock::now() < deadline) loop.run_one_until(deadline);
  return taken;
}

}  // namespace matriarch::net
