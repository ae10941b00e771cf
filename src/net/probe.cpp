#include "net/probe.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <boost/asio/co_spawn.hpp>

#include "net/connect.hpp"

namespace matriarch::net {
namespace {

namespace asio = boost::asio;

// TCP retransmits ever more rarely: after so many probes a new connection finds a host sooner that is back.
constexpr int kMostUnanswered = 10;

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

  // The interval begins with the probe, however late this process was.
  void send() {
    if (stream_ && ::send(stream_->socket().native_handle(), &kProbeByte, 1, MSG_DONTWAIT | MSG_NOSIGNAL) == 1)
      ++unacknowledged_;
    if (!stream_ && !connector_) connect();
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
    if (!stream_ && !connector_) return;  // the attempt has told its outcome
    const int before = unacknowledged_;
    const bool was_acknowledged = stream_ &&
                                  ::ioctl(stream_->socket().native_handle(), SIOCOUTQ, &unacknowledged_) == 0 &&
                                  unacknowledged_ < before;
    unanswered_ = was_acknowledged ? 0 : unanswered_ + 1;
    has_lasted_ = has_lasted_ || was_acknowledged;
    if (unanswered_ >= kMostUnanswered) hang_up();
    tell_(was_acknowledged ? ProbeOutcome::kAcknowledged : ProbeOutcome::kUnanswered);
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
    if (!stream)
      return tell_(stream.error().failure == NetFailure::kRefused ? ProbeOutcome::kRefused : ProbeOutcome::kUnanswered);
    stream_ = std::move(*stream);
    // The other side never writes: this is the end of the connection. One that ends at once waits for the next probe.
    stream_->socket().async_wait(Stream::Socket::wait_read, [weak = weak_from_this()](boost::system::error_code error) {
      const auto self = weak.lock();
      if (!self || error == asio::error::operation_aborted) return;
      const bool had_lasted = self->has_lasted_;
      self->hang_up();
      if (had_lasted) self->send();
    });
    send();
    tell_(ProbeOutcome::kAcknowledged);
  }

  void hang_up() {
    if (const auto attempt = std::exchange(connector_, nullptr)) attempt->abort();
    stream_.reset();
    unacknowledged_ = unanswered_ = 0;
    has_lasted_ = false;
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
  bool has_lasted_ = false;
};

}  // namespace

std::shared_ptr<void> start_probing(const asio::any_io_executor& executor, TcpEndpoint endpoint,
                                    std::chrono::milliseconds interval, std::function<void(ProbeOutcome)> tell) {
  auto prober = std::make_shared<Prober>(executor, std::move(endpoint), interval, std::move(tell));
  prober->send();
  return prober;
}

}  // namespace matriarch::net
