// An HTTP/1.1 client for one endpoint, with kept-alive connections, deadlines and bounds.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "net/endpoint.hpp"
#include "net/http.hpp"
#include "net/http_stream.hpp"

namespace matriarch::net {

// Not thread-safe: used from its executor only. Destroying it cancels what is under way (kCancelled).
class HttpClient {
 public:
  HttpClient(boost::asio::any_io_executor executor, Endpoint endpoint, ClientLimits limits = {});
  ~HttpClient();
  HttpClient(HttpClient&&) noexcept;
  HttpClient& operator=(HttpClient&&) noexcept;

  // One exchange within `timeout` (connect, handshake, write, read together). Never throws for network reasons.
  // A kept-alive connection that turns out closed before a byte was answered is retried once on a new one,
  // only if the request is known not to have been processed.
  // `on_contact` is called if a new connection was needed and the host took it, before TLS.
  boost::asio::awaitable<NetResult<HttpResponse>> request(HttpRequest request, std::chrono::milliseconds timeout,
                                                          std::function<void()> on_contact = nullptr);

  using OnChunk = net::OnChunk;
  using OnSilence = net::OnSilence;

  // A long answer (a watch). `connect_timeout` bounds the time to the answer's head; `idle_timeout` the silence
  // between two pieces (0 = for ever), and after it `on_silence` decides, if there is one. Returns the head's status when the stream ends; a non-2xx answer is
  // returned with its (bounded) body and without calling on_chunk. Cancelled through the coroutine's slot.
  boost::asio::awaitable<NetResult<HttpResponse>> stream(HttpRequest request, OnChunk on_chunk,
                                                         std::chrono::milliseconds connect_timeout,
                                                         std::chrono::milliseconds idle_timeout,
                                                         OnSilence on_silence = nullptr);

  // The next request makes a new connection, which a balancer may lead to another server.
  void close_idle_connections();

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace matriarch::net
