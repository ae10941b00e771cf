#include "net/http_session.hpp"

#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http.hpp>

#include "net/probe.hpp"

namespace matriarch::net {
namespace asio = boost::asio;
namespace http = boost::beast::http;
namespace ssl = boost::asio::ssl;
using boost::system::error_code;
using std::chrono::steady_clock;

struct Session::Framing {
  unsigned version = 11;
  bool keep_alive = true;
  bool is_head = false;
};

struct Session::Parsed {
  HttpRequest request;
  Framing framing;
};

namespace {

// What a client may send ahead while a handler works; more stays in its own kernel.
constexpr std::size_t kMaxReadAhead = 16u << 10;
// A body that an operator's command sends, however many others send at the same time.
constexpr std::size_t kSmallBody = 16u << 10;
// A client that was refused gets this long to take the answer: a close over unread bytes would destroy it.
constexpr std::chrono::seconds kLinger{1};
constexpr int kMaxLingerReads = 256;

constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

// People who type a request end its lines with line feeds alone. Mends a head that is complete; `seen`: what was looked at before.
void mend_line_ends(std::string& received, std::size_t& seen) {
  for (std::size_t at = received.find('\n', seen); at != std::string::npos; at = received.find('\n', at + 1)) {
    const std::string_view next = std::string_view(received).substr(at + 1, 2);
    if (!next.starts_with('\n') && next != "\r\n") continue;
    const std::size_t end = at + 1 + (next.starts_with('\n') ? 1 : 2);
    std::string head;
    for (std::size_t i = 0; i < end; ++i) {
      if (received[i] == '\n' && (i == 0 || received[i - 1] != '\r')) head += '\r';
      head += received[i];
    }
    received.replace(0, end, head);
    return;
  }
  seen = received.size() < 2 ? 0 : received.size() - 2;
}

using RequestParser = http::request_parser<http::string_body>;

HttpRequest head_of(const http::request<http::string_body>& message) {
  HttpRequest request{.method = std::string(message.method_string()), .target = std::string(message.target())};
  for (const auto& field : message) {
    request.headers.push_back(Header{.name = std::string(field.name_string()), .value = std::string(field.value())});
  }
  return request;
}

HttpRequest to_request(http::request<http::string_body>&& message) {
  HttpRequest request = head_of(message);
  request.body = std::move(message.body());
  return request;
}

unsigned status_for(const error_code& code) {
  if (code == http::error::body_limit) return 413;
  if (code == http::error::header_limit) return 431;
  if (code == http::error::bad_version) return 505;
  return 400;
}

// Carriage returns and line feeds in what a handler made of a client's input must not start a new header.
std::string one_line(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c == '\r' || c == '\n' || c == '\0'; }, ' ');
  return text;
}

bool frames_the_body(http::field field) {
  return field == http::field::content_length || field == http::field::transfer_encoding ||
         field == http::field::connection || field == http::field::keep_alive;
}

// The head as on the wire. Length and connection handling are ours, whatever the handler wrote there.
std::string serialize_head(const HttpResponse& response, unsigned version, bool keep_alive,
                           std::optional<std::size_t> length, bool chunked) {
  http::response<http::empty_body> head;
  head.version(version);
  head.result(response.status);
  for (const Header& header : response.headers) {
    if (!frames_the_body(http::string_to_field(header.name)))
      head.insert(one_line(header.name), one_line(header.value));
  }
  if (length) head.content_length(*length);
  if (chunked) head.chunked(true);
  head.keep_alive(keep_alive);
  http::response_serializer<http::empty_body> serializer(head);
  std::string bytes;
  error_code code;
  while (!serializer.is_header_done() && !code) {
    serializer.next(code, [&](error_code&, const auto& buffers) {
      for (const asio::const_buffer part : boost::beast::buffers_range_ref(buffers)) {
        bytes.append(static_cast<const char*>(part.data()), part.size());
      }
      serializer.consume(boost::beast::buffer_bytes(buffers));
    });
  }
  return bytes;
}

HttpResponse plain(unsigned status, const std::string& why) {
  return {.status = status, .headers = {{"Content-Type", "text/plain"}}, .body = why + "\n"};
}

bool wants_close(const HttpResponse& response) {
  const auto connection = find_header(response.headers, "Connection");
  return connection && http::token_list(*connection).exists("close");
}

bool has_no_body(unsigned status) {
  return status == 204 || status == 304 || status < 200;
}

void read_certificate(SSL* tls, PeerInfo& peer) {
  X509* const certificate = ::SSL_get1_peer_certificate(tls);
  if (certificate == nullptr) return;
  peer.has_client_certificate = ::SSL_get_verify_result(tls) == X509_V_OK;
  std::array<char, 256> name{};
  const int length =
      ::X509_NAME_get_text_by_NID(::X509_get_subject_name(certificate), NID_commonName, name.data(), int{name.size()});
  if (length > 0) peer.certificate_subject.assign(name.data(), static_cast<std::size_t>(length));
  ::X509_free(certificate);
}

}  // namespace

class Session::Writer final : public ChunkWriter {
 public:
  Writer(Session& session, Framing framing) : session_(session), framing_(framing) {}

  asio::awaitable<bool> start(HttpResponse head) override {
    if (started_ || session_.gone_ || session_.ended_) co_return false;
    started_ = session_.streaming_ = true;
    // HTTP/1.0 has no chunks: there the end of the connection ends the stream.
    keep_alive_ = framing_.keep_alive && framing_.version == 11 && !wants_close(head);
    bodiless_ = framing_.is_head || has_no_body(head.status);
    const bool chunked = framing_.version == 11 && !has_no_body(head.status);
    co_return co_await session_.send(serialize_head(head, framing_.version, keep_alive_, std::nullopt, chunked));
  }

  asio::awaitable<bool> write(std::string chunk) override {
    if (!started_ || bodiless_ || session_.gone_) co_return false;
    if (chunk.empty()) co_return true;  // an empty chunk would end the stream
    if (framing_.version == 11) chunk = fmt::format("{:x}\r\n{}\r\n", chunk.size(), chunk);
    co_return co_await session_.send(std::move(chunk));
  }

  asio::awaitable<bool> finish() {
    if (session_.gone_) co_return false;
    if (framing_.version == 11 && !bodiless_) {
      const bool sent = co_await session_.send("0\r\n\r\n");
      if (!sent) co_return false;
    }
    co_return keep_alive_;
  }

  bool started() const { return started_; }

 private:
  Session& session_;
  Framing framing_;
  bool started_ = false;
  bool bodiless_ = false;
  bool keep_alive_ = false;
};

Session::Session(Stream::Socket socket, PeerInfo peer, TlsContext tls, std::shared_ptr<const Shared> shared)
    : stream_(std::move(socket)),
      peer_(std::move(peer)),
      tls_(std::move(tls)),
      shared_(std::move(shared)),
      bell_(stream_.get_executor()),
      write_deadline_(stream_.get_executor()),
      farewell_(stream_.get_executor()) {}

void Session::start() {
  waits_since_ = steady_clock::now();
  asio::co_spawn(
      stream_.get_executor(), [self = shared_from_this()] { return self->run(); },
      [self = shared_from_this()](const std::exception_ptr&) {
        self->close();
        self->shared_->ended(self.get());
      });
}

void Session::close() {
  stream_.close();
  lose_client();
}

// `nc -N` and its like close their side after the request and wait for the answer; who closed both looks the same. So an answer is
// still given, if it comes soon; nobody waits for a stream.
void Session::await_last_answer() {
  if (streaming_) return lose_client();
  farewell_.expires_after(shared_->limits.farewell);
  farewell_.async_wait([self = shared_from_this()](error_code cancelled) {
    if (!cancelled) self->lose_client();
  });
}

void Session::lose_client() {
  if (gone_) return;
  gone_ = true;
  farewell_.cancel();
  bell_.cancel();
  cancel_handler_.emit(asio::cancellation_type::terminal);
}

void Session::close_after(std::chrono::milliseconds time) {
  write_deadline_.expires_after(time);
  write_deadline_.async_wait([self = shared_from_this()](error_code cancelled) {
    if (!cancelled) self->close();
  });
}

// After an error the next read fails too.
asio::awaitable<bool> Session::begins_as_probe() {
  close_after(shared_->limits.idle_timeout);
  error_code code;
  co_await stream_.socket().async_receive(asio::buffer(scratch_, 1), Stream::Socket::message_peek, asio::redirect_error(asio::use_awaitable, code));
  write_deadline_.cancel();
  co_return !code && scratch_.front() == kProbeByte;
}

// The kernel answers them. This process is woken only to throw them away, and a prober whose connection ends makes another.
asio::awaitable<void> Session::take_probes() {
  constexpr int kAtOnce = 256;
  error_code code;
  stream_.socket().set_option(Stream::Socket::receive_low_watermark(kAtOnce), code);
  for (std::size_t size = 0; !code && size < scratch_.size();) {
    waits_since_ = steady_clock::now();
    close_after(std::chrono::minutes(10));
    size = co_await stream_.socket().async_receive(asio::buffer(scratch_), asio::redirect_error(asio::use_awaitable, code));
  }
  write_deadline_.cancel();
}

asio::awaitable<void> Session::run() {
  if (shared_->limits.takes_probes) {
    const bool is_probe = co_await begins_as_probe();
    if (is_probe) co_return co_await take_probes();
  }
  if (tls_ != nullptr) {
    const bool agreed = co_await shake_hands();
    if (!agreed) co_return;
  }
  while (!gone_) {
    const bool goes_on = co_await serve_one();
    if (!goes_on) co_return;
  }
}

asio::awaitable<bool> Session::shake_hands() {
  auto& tls = stream_.start_tls(tls_);
  close_after(shared_->limits.header_timeout);
  error_code code;
  co_await tls.async_handshake(ssl::stream_base::server, asio::redirect_error(asio::use_awaitable, code));
  write_deadline_.cancel();
  if (code) co_return false;
  // A client with Nagle's algorithm holds its request back until the end of the handshake is acknowledged. Slower without, not wrong.
  stream_.socket().set_option(asio::detail::socket_option::boolean<IPPROTO_TCP, TCP_QUICKACK>(true), code);
  read_certificate(tls.native_handle(), peer_);
  co_return true;
}

// One request and its answer; true when another may follow.
asio::awaitable<bool> Session::serve_one() {
  auto parsed = co_await read_request();
  if (!parsed) co_return false;
  if (ended_) await_last_answer();
  else if (received_.size() < kMaxReadAhead) start_reading();
  const Framing framing = parsed->framing;
  Writer writer(*this, framing);
  bool broken = false;
  auto response = co_await handle(std::move(parsed->request), writer, broken);
  let_go_of_body();
  if (gone_ || broken) co_return false;
  if (writer.started()) {
    // A response beside a stream is the handler's mistake: the client must see that the stream is not whole.
    if (response) co_return false;
    co_return co_await writer.finish();
  }
  if (!response) response = HttpResponse{.status = 500, .body = "the request handler returned no response\n"};
  co_return co_await respond(std::move(*response), framing);
}

asio::awaitable<std::optional<Session::Parsed>> Session::read_request() {
  std::optional<HttpResponse> refusal;
  auto parsed = co_await receive(refusal);
  if (refusal) co_await refuse(std::move(*refusal));  // takes a while; what came of the body is gone by now
  co_return parsed;
}

asio::awaitable<std::optional<Session::Parsed>> Session::receive(std::optional<HttpResponse>& refusal) {
  const auto& limits = shared_->limits;
  waits_since_ = steady_clock::now();
  if (received_.empty()) {
    const auto arrival = co_await next_bytes(steady_clock::now() + limits.idle_timeout);
    if (arrival != Arrival::kBytes) co_return std::nullopt;
  }
  const auto began = steady_clock::now();
  RequestParser parser;
  parser.header_limit(static_cast<std::uint32_t>(limits.max_header));
  parser.body_limit(limits.max_body);
  parser.eager(true);
  bool is_judged = false;
  std::size_t seen = 0;
  while (true) {
    if (!parser.is_header_done()) mend_line_ends(received_, seen);
    error_code code;
    const std::size_t used = received_.empty() ? 0 : parser.put(asio::buffer(received_), code);
    received_.erase(0, used);
    if (code && code != http::error::need_more) {
      refusal = plain(status_for(code), code.message());
      co_return std::nullopt;
    }
    if (!hold_body(parser.get().body().size())) {
      refusal = plain(503, "too much request data is being received at once: try again in a moment");
      co_return std::nullopt;
    }
    if (parser.is_done()) break;
    if (parser.is_header_done() && !is_judged) {
      is_judged = true;
      if (shared_->doorkeeper) refusal = shared_->doorkeeper(head_of(parser.get()), peer_);
      if (refusal) co_return std::nullopt;
      const auto expected = parser.get()[http::field::expect];
      if (!expected.empty() && !boost::beast::iequals(expected, "100-continue")) {
        refusal = plain(417, "only Expect: 100-continue is supported");
        co_return std::nullopt;
      }
      if (!expected.empty()) {
        const bool sent = co_await send(std::string(kContinue));
        if (!sent) co_return std::nullopt;
      }
    }
    if (used > 0 && !received_.empty()) continue;
    // The parser bounds a head, but neither the line before a chunk nor a trailer.
    if (received_.size() > limits.max_header) {
      refusal = plain(431, "header limit exceeded");
      co_return std::nullopt;
    }
    const auto allowed = parser.is_header_done() ? limits.read_timeout : std::min(limits.header_timeout, limits.read_timeout);
    const auto arrival = co_await next_bytes(began + allowed);
    if (arrival == Arrival::kLate) refusal = plain(408, "the request did not arrive in time");
    if (arrival != Arrival::kBytes) co_return std::nullopt;
  }
  waits_since_.reset();
  Parsed parsed;
  parsed.framing.version = parser.get().version();
  parsed.framing.keep_alive = parser.keep_alive();
  parsed.framing.is_head = parser.get().method() == http::verb::head;
  parsed.request = to_request(parser.release());
  co_return parsed;
}

// `broken`: the handler failed after it had begun to answer.
asio::awaitable<std::optional<HttpResponse>> Session::handle(HttpRequest request, Writer& writer, bool& broken) {
  std::optional<HttpResponse> response;
  std::string failure;
  try {
    auto working = shared_->handler(std::move(request), peer_, writer);
    response = co_await asio::co_spawn(stream_.get_executor(), std::move(working),
                                       asio::bind_cancellation_slot(cancel_handler_.slot(), asio::use_awaitable));
    co_return response;
  } catch (const std::exception& error) {
    failure = error.what();
  } catch (...) {
    failure = "unknown exception";
  }
  broken = writer.started();
  response = HttpResponse{.status = 500, .body = failure + "\n"};
  co_return response;
}

asio::awaitable<bool> Session::respond(HttpResponse response, Framing framing) {
  const bool keep_alive = framing.keep_alive && !wants_close(response);
  std::optional<std::size_t> length = response.body.size();
  if (has_no_body(response.status)) length.reset();
  std::string bytes = serialize_head(response, framing.version, keep_alive, length, false);
  if (length && !framing.is_head) bytes.append(response.body);
  const bool sent = co_await send(std::move(bytes));
  if (sent && !keep_alive && stream_.tls()) {
    // OpenSSL resumes no session that ended without close_notify. The client's own is not waited for.
    ::SSL_set_shutdown(stream_.tls()->native_handle(), SSL_RECEIVED_SHUTDOWN);
    close_after(kLinger);
    error_code is_gone_already;
    co_await stream_.tls()->async_shutdown(asio::redirect_error(asio::use_awaitable, is_gone_already));
    write_deadline_.cancel();
  }
  co_return sent&& keep_alive;
}

// Answers a request that is not taken, and gives the client a moment to read that.
asio::awaitable<void> Session::refuse(HttpResponse response) {
  let_go_of_body();
  Framing framing;
  framing.keep_alive = false;
  co_await respond(std::move(response), framing);
  if (gone_) co_return;
  error_code ignored;
  stream_.socket().shutdown(Stream::Socket::shutdown_send, ignored);
  const auto deadline = steady_clock::now() + kLinger;
  for (int i = 0; i < kMaxLingerReads; ++i) {
    received_.clear();
    const auto arrival = co_await next_bytes(deadline);
    if (arrival != Arrival::kBytes) co_return;
  }
}

asio::awaitable<bool> Session::send(std::string bytes) {
  close_after(shared_->limits.write_timeout);
  error_code code;
  co_await asio::async_write(stream_, asio::buffer(bytes), asio::redirect_error(asio::use_awaitable, code));
  write_deadline_.cancel();
  if (code) close();
  co_return !code;
}

bool Session::hold_body(std::size_t size) {
  const std::size_t counted = peer_.is_unix || size <= kSmallBody ? 0 : size;
  if (counted <= held_) return true;
  auto& total = *shared_->bodies;
  if (total - held_ + counted > shared_->limits.max_bodies) return false;
  total += counted - held_;
  held_ = counted;
  return true;
}

void Session::let_go_of_body() { *shared_->bodies -= std::exchange(held_, 0); }

void Session::start_reading() {
  if (reading_ || ended_ || gone_) return;
  reading_ = true;
  stream_.async_read_some(asio::buffer(scratch_), [self = shared_from_this()](error_code code, std::size_t size) {
    self->reading_ = false;
    self->received_.append(self->scratch_.data(), size);
    self->ended_ = code == asio::error::eof;
    if (code && !self->ended_) return self->lose_client();
    self->bell_.cancel();
    if (self->received_.size() < kMaxReadAhead) self->start_reading();
    if (self->ended_ && !self->waits_since_) self->await_last_answer();
  });
}

asio::awaitable<Session::Arrival> Session::next_bytes(steady_clock::time_point deadline) {
  const std::size_t had = received_.size();
  start_reading();
  while (received_.size() == had) {
    if (gone_ || ended_) co_return Arrival::kGone;
    if (steady_clock::now() >= deadline) co_return Arrival::kLate;
    bell_.expires_at(deadline);
    error_code rung;
    co_await bell_.async_wait(asio::redirect_error(asio::use_awaitable, rung));
  }
  co_return Arrival::kBytes;
}

}  // namespace matriarch::net
