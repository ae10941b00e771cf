#include "postgres/connection/host_names.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/system/system_error.hpp>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

// An address needs no resolution, nor does a directory (a Unix socket) or an abstract one.
bool needs_resolution(std::string_view host) {
  if (host.empty() || host.starts_with('/') || host.starts_with('@')) return false;
  boost::system::error_code error;
  asio::ip::make_address(std::string(host), error);
  return error.failed();
}

// The system's resolver cannot be interrupted, so this object outlives a coroutine that gave up waiting.
struct Resolution {
  explicit Resolution(const asio::any_io_executor& executor, Deadline deadline)
      : resolver(executor), done(executor, deadline) {}
  asio::ip::tcp::resolver resolver;
  asio::steady_timer done;
  std::vector<std::string> addresses;
};

// All addresses of a name; empty when it has none or the deadline passed.
asio::awaitable<std::vector<std::string>> resolve(std::string host, Deadline deadline) {
  const auto resolution = std::make_shared<Resolution>(co_await asio::this_coro::executor, deadline);
  resolution->resolver.async_resolve(host, "",
                                     [resolution](const boost::system::error_code& error, const auto& results) {
                                       if (!error) {
                                         for (const auto& entry : results)
                                           resolution->addresses.push_back(entry.endpoint().address().to_string());
                                       }
                                       resolution->done.expires_at(Deadline::min());
                                     });
  boost::system::error_code expired;
  co_await resolution->done.async_wait(asio::redirect_error(asio::use_awaitable, expired));
  const auto state = co_await asio::this_coro::cancellation_state;
  if (state.cancelled() != asio::cancellation_type::none)
    throw boost::system::system_error(asio::error::operation_aborted);
  co_return std::move(resolution->addresses);
}

}  // namespace

std::vector<Conninfo> host_by_host(const Conninfo& conninfo) {
  if (!conninfo.contains("host") || conninfo.contains("hostaddr")) return {conninfo};
  const auto hosts = split(conninfo.at("host"), ',');
  const auto ports = split(conninfo.contains("port") ? std::string_view(conninfo.at("port")) : "", ',');
  std::vector<Conninfo> each(hosts.size(), conninfo);
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    each[i]["host"] = hosts[i];
    if (ports.size() == hosts.size()) each[i]["port"] = ports[i];
  }
  return each;
}

asio::awaitable<model::Result<Conninfo>> with_addresses(Conninfo conninfo, Deadline deadline) {
  const std::string host = conninfo.contains("host") ? conninfo["host"] : std::string();
  if (!needs_resolution(host) || conninfo.contains("hostaddr")) co_return conninfo;
  const std::vector<std::string> addresses = co_await resolve(host, deadline);
  if (addresses.empty()) co_return std::unexpected("could not resolve host name \"" + host + "\"");
  conninfo["hostaddr"] = addresses.front();
  for (std::size_t i = 1; i < addresses.size(); ++i) {
    conninfo["host"] += "," + host;
    conninfo["hostaddr"] += "," + addresses[i];
  }
  co_return conninfo;
}

}  // namespace matriarch::postgres
