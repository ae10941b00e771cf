#include "system/silent_peers.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

#include <array>

#include "system/netlink.hpp"

namespace matriarch::system {
namespace {

bool is_silent(const tcp_info& connection, std::chrono::milliseconds least) {
  constexpr int kAttempts = 3;
  // The two times are milliseconds ago. An answer resets the count of probes, but not that of retransmissions.
  const bool resends_in_vain =
      connection.tcpi_retransmits >= kAttempts && connection.tcpi_last_data_sent < connection.tcpi_last_ack_recv;
  return connection.tcpi_last_ack_recv >= least.count() && (resends_in_vain || connection.tcpi_probes >= kAttempts);
}

}  // namespace

SystemResult<std::vector<SilentPeer>> silent_peers(std::uint16_t own_port, std::chrono::milliseconds least) {
  // The older form of the request covers IPv4 and IPv6 in one pass over the kernel's table.
  inet_diag_req request{};
  request.idiag_ext = 1U << (INET_DIAG_INFO - 1);
  request.idiag_states = 1U << TCP_ESTABLISHED;
  request.id.idiag_sport = htons(own_port);
  const auto answers = ask_kernel(TCPDIAG_GETSOCK, NLM_F_DUMP, as_bytes(request), NETLINK_SOCK_DIAG);
  if (!answers) return std::unexpected(answers.error());
  std::vector<SilentPeer> peers;
  for (const std::string& answer : *answers) {
    const auto socket = from_bytes<inet_diag_msg>(answer);
    const auto connection = from_bytes<tcp_info>(attribute_in(beyond(answer, sizeof socket), INET_DIAG_INFO));
    if (socket.id.idiag_sport != htons(own_port) || !is_silent(connection, least)) continue;
    std::array<char, INET6_ADDRSTRLEN> address{};
    if (::inet_ntop(socket.idiag_family, socket.id.idiag_dst, address.data(), address.size()) != nullptr)
      peers.push_back({.address = address.data(), .port = ntohs(socket.id.idiag_dport)});
  }
  return peers;
}

}  // namespace matriarch::system
