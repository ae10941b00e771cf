#include "tools/web_service.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include "model/host_port.hpp"
#include "net/http_url.hpp"

namespace matriarch::tools {

namespace asio = boost::asio;

net::NetResult<WebService> WebService::open(asio::any_io_executor executor, const std::string& url, const net::TlsClientSettings& tls) {
  const std::uint16_t usual_port = url.starts_with("https") ? 443 : 80;
  const auto place = net::parse_http_url(url, usual_port);
  if (!place) return std::unexpected(net::NetError{.failure = net::NetFailure::kUnresolved, .what = "not an http or https URL: " + url});
  net::TcpEndpoint endpoint{.host = place->host, .port = place->port};
  if (place->is_tls) {
    auto context = net::make_client_context(tls);
    if (!context) return std::unexpected(context.error());
    endpoint.tls = *context;
  }
  const std::string path = place->target.substr(0, place->target.find('?'));
  const auto slash = path.rfind('/');
  std::string host = model::bracketed(place->host);
  if (place->port != usual_port) host += fmt::format(":{}", place->port);
  return WebService(net::HttpClient(std::move(executor), std::move(endpoint)), std::move(host), slash == std::string::npos ? "/" : path.substr(0, slash + 1));
}

asio::awaitable<net::NetResult<net::HttpResponse>> WebService::request(net::HttpRequest request, std::chrono::milliseconds limit) {
  return client_.request(std::move(request), limit);
}

asio::awaitable<void> pause(std::chrono::milliseconds duration) {
  asio::steady_timer timer(co_await asio::this_coro::executor, duration);
  co_await timer.async_wait(asio::use_awaitable);
}

}  // namespace matriarch::tools
