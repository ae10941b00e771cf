#include "store/zookeeper/connection.hpp"

#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <limits>
#include <utility>

#include "net/failure.hpp"

namespace matriarch::store::zookeeper {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using net::NetError;
using net::NetFailure;

// Far more than this program sends at a time. They keep a server that reads nothing from filling our memory.
constexpr std::size_t kMostUnanswered = 20'000, kMostOutgoing = 32u << 20;

void append_number(std::string& bytes, std::int32_t value) {
  for (int shift = 24; shift >= 0; shift -= 8)
    bytes += static_cast<char>((static_cast<std::uint32_t>(value) >> shift) & 0xff);
}

std::size_t number_in(const std::array<unsigned char, 4>& bytes) {
  std::size_t value = 0;
  for (const unsigned char byte : bytes) value = value << 8 | byte;
  return value;
}

std::int32_t fixed_number_of(const Request& request) {
  if (request.operation == ping().operation) return kPing;
  return request.operation == log_in("", "").operation ? kAuth : 0;
}

}  // namespace

Connection::Connection(std::unique_ptr<net::Stream> stream, std::string server)
    : stream_(std::move(stream)), server_(std::move(server)) {}

asio::awaitable<net::NetResult<Greeting>> Connection::greet(Greeting mine) {
  const auto self = shared_from_this();
  std::string frame;
  const std::string words = greeting(mine);
  append_number(frame, static_cast<std::int32_t>(words.size()));
  frame += words;
  error_code code;
  co_await asio::async_write(*stream_, asio::buffer(frame), asio::redirect_error(asio::use_awaitable, code));
  code = co_await read_frame(frame);  // even if the write failed: a server that refuses us has said why
  if (code) co_return std::unexpected(net::net_error("handshake with ZooKeeper at " + server_, code));
  auto theirs = greeting_in(frame);
  if (theirs) co_return std::move(*theirs);
  co_return std::unexpected(
      NetError{.failure = NetFailure::kProtocol, .what = server_ + " does not speak the ZooKeeper protocol"});
}

asio::awaitable<std::optional<Answer>> Connection::exchange(Request request) {
  const auto self = shared_from_this();
  const auto answered = std::make_shared<std::optional<Answer>>();
  send(request, [answered](const Answer* answer) {
    if (answer != nullptr) *answered = *answer;
  });
  std::string frame;
  const error_code code = co_await read_frame(frame);
  if (!code) take(frame);
  co_return *answered;
}

void Connection::listen(Listener listener) {
  listener_ = std::move(listener);
  asio::co_spawn(stream_->get_executor(), read_frames(), asio::detached);
}

// ---- out -----------------------------------------------------------------------------------------------------------

void Connection::send(const Request& request, OnAnswer on_answer) {
  const std::int32_t fixed = fixed_number_of(request);
  last_number_ = last_number_ == std::numeric_limits<std::int32_t>::max() ? 1 : last_number_ + 1;
  const std::int32_t number = fixed != 0 ? fixed : last_number_;
  unanswered_.emplace(number, std::move(on_answer));
  if (!is_open_) return asio::post(stream_->get_executor(), [self = shared_from_this()] { self->finish(); });
  append_number(outgoing_, static_cast<std::int32_t>(request.record.size() + 8));
  append_number(outgoing_, number);
  append_number(outgoing_, request.operation);
  outgoing_ += request.record;
  if (unanswered_.size() > kMostUnanswered || outgoing_.size() > kMostOutgoing)
    return close(server_ + " is not accepting requests");
  if (!std::exchange(is_writing_, true)) asio::co_spawn(stream_->get_executor(), write_frames(), asio::detached);
}

asio::awaitable<void> Connection::write_frames() {
  const auto self = shared_from_this();
  while (is_open_ && !outgoing_.empty()) {
    const std::string frames = std::exchange(outgoing_, {});
    error_code code;
    co_await asio::async_write(*stream_, asio::buffer(frames), asio::redirect_error(asio::use_awaitable, code));
    if (code) fail("writing to", code);
  }
  is_writing_ = false;
  if (is_leaving_) close("closed");
}

void Connection::say_goodbye() {
  if (!is_open_) return;
  listener_ = {};
  is_leaving_ = true;
  send(close_session(), [](const Answer*) {});
}

// ---- in ------------------------------------------------------------------------------------------------------------

asio::awaitable<error_code> Connection::read_frame(std::string& frame) {
  std::array<unsigned char, 4> head{};
  error_code code;
  co_await asio::async_read(*stream_, asio::buffer(head), asio::redirect_error(asio::use_awaitable, code));
  if (code) co_return code;
  const std::size_t size = number_in(head);
  if (size > kLargestFrame) co_return boost::system::errc::make_error_code(boost::system::errc::message_size);
  frame.resize(size);
  co_await asio::async_read(*stream_, asio::buffer(frame), asio::redirect_error(asio::use_awaitable, code));
  co_return code;
}

asio::awaitable<void> Connection::read_frames() {
  const auto self = shared_from_this();
  std::string frame;
  while (is_open_) {
    const error_code code = co_await read_frame(frame);
    if (code) {
      fail("reading from", code);
      break;
    }
    last_heard_ = Clock::now();
    take(frame);
  }
}

void Connection::take(std::string_view bytes) {
  const auto frame = frame_in(bytes);
  if (!frame) return close(server_ + " does not speak the ZooKeeper protocol");
  if (frame->number == kEvent) {
    const std::string path = event_in(frame->answer.record);
    if (!path.empty() && listener_.on_event) listener_.on_event(path);
    return;
  }
  const auto asked = unanswered_.find(frame->number);
  if (asked == unanswered_.end()) return close(server_ + " sent a response that matches no request");
  const auto on_answer = std::move(asked->second);
  unanswered_.erase(asked);
  on_answer(&frame->answer);
}

// ---- the end -------------------------------------------------------------------------------------------------------

void Connection::fail(const std::string& doing, const error_code& code) {
  close(net::net_error(doing + " ZooKeeper at " + server_, code).what);
}

void Connection::close(std::string why) {
  if (!std::exchange(is_open_, false)) return;
  why_ = std::move(why);
  stream_->close();
  asio::post(stream_->get_executor(), [self = shared_from_this()] { self->finish(); });
}

void Connection::finish() {
  for (const auto& [number, on_answer] : std::exchange(unanswered_, {})) on_answer(nullptr);
  const Listener listener = std::exchange(listener_, {});
  if (listener.on_end) listener.on_end(why_);
}

}  // namespace matriarch::store::zookeeper
