// Closes TCP connections of this host, whichever process has opened them.
#pragma once

#include <boost/asio/io_context.hpp>
#include <set>

#include "model/names.hpp"
#include "model/settings.hpp"

namespace matriarch::routers {

// This process is root, or has CAP_NET_ADMIN.
bool may_end_connections();
// Opens a test connection and tries to close it.
model::Result<void> try_ending_a_connection(boost::asio::io_context& io);
// The addresses of the clients that are connected to the port, once for each connection.
model::Result<std::multiset<std::string>> clients_of_port(std::uint16_t port);
// Returns whether there were any.
model::Result<bool> end_connections_to(const model::HostPort& server);
// Aborts the connection attempts that still wait for the server's first answer, so that their clients try the next
// host.
model::Result<void> end_attempts_at(const model::HostPort& server);
// From `client` to that port of this host.
model::Result<void> end_connection_from(const model::HostPort& client, std::uint16_t port);

}  // namespace matriarch::routers
