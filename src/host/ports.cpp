#include "host/ports.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <list>

#include "system/fd.hpp"

namespace matriarch::host {

bool is_taken(std::uint16_t port) {
  const system::Fd socket(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const system::Fd old_socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  sockaddr_in6 address6{};
  address6.sin6_family = AF_INET6;
  address6.sin6_port = htons(port);
  const auto is_refused = [&](const system::Fd& fd, const auto& wanted) {
    if (!fd) return false;
    ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    return ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&wanted), sizeof wanted) != 0 && errno == EADDRINUSE;
  };
  if (socket) ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
  return is_refused(old_socket, address) || is_refused(socket, address6);
}

std::map<std::string, std::string> closed_ports(const std::map<std::string, model::HostPort>& ports) {
  using boost::asio::ip::tcp;
  std::map<std::string, std::string> closed;
  boost::asio::io_context io;
  tcp::resolver resolver(io);
  std::list<tcp::socket> sockets;
  for (const auto& [what, address] : ports) {
    boost::system::error_code unknown;
    const auto found = resolver.resolve(address.host, std::to_string(address.port), unknown);
    closed[what] = unknown ? unknown.message() : "no response";
    if (unknown) continue;
    boost::asio::async_connect(sockets.emplace_back(io), found,
                               [&closed, key = what](const boost::system::error_code& failed, const tcp::endpoint&) {
                                 if (failed)
                                   closed[key] = failed.message();
                                 else
                                   closed.erase(key);
                               });
  }
  io.run_for(std::chrono::seconds{2});
  return closed;
}

}  // namespace matriarch::host
