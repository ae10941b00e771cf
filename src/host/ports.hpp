// A node's TCP ports, and checks that a port is free on this host or reachable on another.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "model/settings.hpp"

namespace matriarch::host {

// The ports that a new node uses in addition to PostgreSQL's.
struct NodePorts {
  std::uint16_t api = 8008, store = 7400, store_clients = 7401;

  std::array<std::uint16_t, 3> all() const { return {api, store, store_clients}; }
  // For another node on the same host.
  NodePorts next() const {
    return {static_cast<std::uint16_t>(api + 1), static_cast<std::uint16_t>(store + 2),
            static_cast<std::uint16_t>(store_clients + 2)};
  }
};

// True if a process listens on the port, on any address of this host.
bool is_taken(std::uint16_t port);
// Returns those of the given remote ports that accept no connection within two seconds, each with the reason.
std::map<std::string, std::string> closed_ports(const std::map<std::string, model::HostPort>& ports);

}  // namespace matriarch::host
