#include "net/endpoint.hpp"

namespace matriarch::net {

std::string to_string(const TcpEndpoint& endpoint) {
  const bool is_ipv6 = endpoint.host.contains(':');
  return (is_ipv6 ? "[" + endpoint.host + "]" : endpoint.host) + ":" + std::to_string(endpoint.port);
}

std::string to_string(const Endpoint& endpoint) {
  if (const auto* path = std::get_if<UnixEndpoint>(&endpoint)) return "unix:" + path->path;
  return to_string(std::get<TcpEndpoint>(endpoint));
}

}  // namespace matriarch::net
