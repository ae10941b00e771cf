// The server that a client connects to, and the client's limits.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>

#include "net/renewed_tls.hpp"

namespace matriarch::net {

struct TcpEndpoint {
  std::string host;  // name or address, IPv6 without brackets
  std::uint16_t port = 0;
  RenewedTls tls = nullptr;  // null = clear text
};
struct UnixEndpoint {
  std::string path;
};
using Endpoint = std::variant<TcpEndpoint, UnixEndpoint>;

struct ClientLimits {
  std::size_t max_body = 16u << 20;  // bytes of one answer, or of one chunk of a stream
  std::size_t max_idle_connections = 2;
  std::chrono::milliseconds tcp_user_timeout{0};  // 0 = the system's
};

// "db1:8008", "[::1]:8008", "unix:/run/x": how an endpoint reads in an error and, for TCP, in a Host header.
std::string to_string(const Endpoint& endpoint);
std::string to_string(const TcpEndpoint& endpoint);

}  // namespace matriarch::net
