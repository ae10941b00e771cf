#include "postgres/connection/accepting.hpp"

#include <libpq-fe.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cerrno>
#include <optional>

#include "postgres/connection/host_names.hpp"
#include "postgres/formats/text.hpp"
#include "system/fd.hpp"

namespace matriarch::postgres {
namespace {

using Endpoint = asio::generic::stream_protocol::endpoint;

// A directory or abstract name of a Unix socket, or an address.
std::optional<Endpoint> endpoint_of(const Conninfo& conninfo) {
  const auto value = [&](const char* keyword) {
    const auto found = conninfo.find(keyword);
    return found == conninfo.end() ? std::string() : found->second;
  };
  const std::string host = value("host"), port = value("port");
  if (host.starts_with('/') || host.starts_with('@')) {
    std::string path = host + "/.s.PGSQL." + port;
    if (path.starts_with('@')) path.front() = '\0';
    if (path.size() >= sizeof(sockaddr_un::sun_path)) return std::nullopt;
    return Endpoint(asio::local::stream_protocol::endpoint(path));
  }
  boost::system::error_code error;
  const std::string hostaddr = value("hostaddr");
  const auto address =
      asio::ip::make_address(std::string(split(hostaddr.empty() ? host : hostaddr, ',').front()), error);
  if (error) return std::nullopt;
  return Endpoint(asio::ip::tcp::endpoint(address, to_number<std::uint16_t>(port).value_or(0)));
}

}  // namespace

asio::awaitable<Reception> knock_without_a_word(Conninfo address, Deadline deadline) {
  const auto resolved = co_await with_addresses(std::move(address), deadline);
  const auto endpoint = resolved ? endpoint_of(*resolved) : std::nullopt;
  if (!endpoint) co_return Reception::kAnswer;  // nothing was tested, so no fault is known
  const auto executor = co_await asio::this_coro::executor;
  system::Fd fd(::socket(endpoint->protocol().family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd) co_return Reception::kAnswer;
  asio::posix::stream_descriptor connection(executor, fd.release());
  const auto connect = [&] {
    return ::connect(connection.native_handle(), endpoint->data(), static_cast<socklen_t>(endpoint->size())) == 0
               ? 0
               : errno;
  };
  int code = connect();
  while (code == EAGAIN) {  // the listen queue is full: a storm of clients, or the postmaster does not accept
    if (has_passed(deadline)) co_return Reception::kSilence;
    co_await sleep_for(model::Milliseconds(50));
    code = connect();
  }
  if (code == EINPROGRESS) {
    const bool has_connected = co_await wait_ready(connection, asio::posix::stream_descriptor::wait_write, deadline);
    if (!has_connected) co_return Reception::kSilence;
  } else if (code != 0) {
    co_return Reception::kAnswer;
  }
  ::shutdown(connection.native_handle(), SHUT_WR);
  const bool has_reacted = co_await wait_ready(connection, asio::posix::stream_descriptor::wait_read, deadline);
  if (!has_reacted) co_return Reception::kSilence;
  char type = 0;
  const bool is_error = ::recv(connection.native_handle(), &type, 1, MSG_DONTWAIT) == 1 && type == 'E';
  co_return is_error ? Reception::kNoProcess : Reception::kAnswer;
}

bool answers_login(const Conninfo& address) {
  const ConninfoArrays arrays(address);
  const PGPing answer = PQpingParams(arrays.keywords.data(), arrays.values.data(), 0);
  return answer == PQPING_OK || answer == PQPING_REJECT;
}

}  // namespace matriarch::postgres
