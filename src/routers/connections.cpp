#include "routers/connections.hpp"

#include <fmt/format.h>
#include <linux/capability.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>
#include <sstream>

#include "host/programs.hpp"
#include "model/host_port.hpp"

namespace matriarch::routers {
namespace {

using host::Words;

model::Result<std::string> run_ss(const Words& words) {
  Words line{"ss", "--tcp", "--numeric", "--no-header"};
  line.insert(line.end(), words.begin(), words.end());
  return host::output_of(std::move(line));
}

model::Result<void> kill_sockets(const std::string& address, Words filter) {
  // Without the capability ss complains, and exits with 0.
  if (!may_end_connections()) {
    return std::unexpected(
        fmt::format("clients may hang on their connections to {}. Closing these requires CAP_NET_ADMIN, or --console "
                    "with PgBouncer 1.24 or later",
                    address));
  }
  filter.insert(filter.begin(), "--kill");
  filter.insert(filter.end(), {"dst", address});
  if (const auto said = run_ss(filter); !said)
    return std::unexpected(
        fmt::format("could not close the connections to {}: {}. Install iproute2", address, said.error()));
  return {};
}

}  // namespace

bool may_end_connections() {
  return ::geteuid() == 0 || ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_NET_ADMIN, 0, 0) == 1;
}

model::Result<void> try_ending_a_connection(boost::asio::io_context& io) {
  using boost::asio::ip::tcp;
  if (!may_end_connections())
    return std::unexpected(std::string("closing this host's connections requires root or CAP_NET_ADMIN"));
  const tcp::acceptor server(io, {boost::asio::ip::address_v4::loopback(), 0});
  tcp::socket client(io);
  client.connect(server.local_endpoint());
  auto killed = kill_sockets(fmt::format("127.0.0.1:{}", server.local_endpoint().port()), {});
  pollfd ended{.fd = client.native_handle(), .events = POLLIN, .revents = 0};
  if (!killed || ::poll(&ended, 1, 1'000) == 1) return killed;
  return std::unexpected(
      std::string("`ss --kill` did not close a test connection. It requires a kernel with CONFIG_INET_DIAG_DESTROY "
                  "and, in a container, CAP_NET_ADMIN"));
}

model::Result<std::multiset<std::string>> clients_of_port(std::uint16_t port) {
  const auto listed = run_ss({"state", "established", "sport", fmt::format(":{}", port)});
  if (!listed) return std::unexpected(listed.error());
  std::multiset<std::string> addresses;
  std::istringstream words(*listed);
  for (std::string received, sent, local, peer; words >> received >> sent >> local >> peer;) {
    peer.resize(std::min(peer.rfind(':'), peer.size()));
    std::erase_if(peer, [](char c) { return c == '[' || c == ']'; });
    addresses.insert(peer.starts_with("::ffff:") ? peer.substr(7) : peer);
  }
  return addresses;
}

model::Result<bool> end_connections_to(const model::HostPort& server) {
  const std::string address = model::host_and_port(server);
  // A server that shut down cleanly has left no connections.
  const auto open = run_ss({"state", "established", "state", "syn-sent", "dst", address});
  if (open && open->empty()) return false;
  return kill_sockets(address, {}).transform([] { return true; });
}

model::Result<void> end_attempts_at(const model::HostPort& server) {
  return kill_sockets(model::host_and_port(server), {"state", "syn-sent"});
}

model::Result<void> end_connection_from(const model::HostPort& client, std::uint16_t port) {
  return kill_sockets(model::host_and_port(client), {"sport", fmt::format(":{}", port), "and"});
}

}  // namespace matriarch::routers
