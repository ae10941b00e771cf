#include "system/silent_peers.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <array>

#include "system/netlink.hpp"

namespace matriarch::system {
namespace {

constexpr int kAttempts = 3;

// The older form of the request covers IPv4 and IPv6 in one pass over the kernel's table.
SystemResult<std::vector<std::string>> connections_of(std::uint16_t own_port, std::uint8_t extensions) {
  inet_diag_req request{};
  request.idiag_ext = extensions;
  request.idiag_states = 1U << TCP_ESTABLISHED;
  request.id.idiag_sport = htons(own_port);
  return ask_kernel(TCPDIAG_GETSOCK, NLM_F_DUMP, as_bytes(request), NETLINK_SOCK_DIAG);
}

bool has_been_tried_again(const std::string& answer) {
  return from_bytes<inet_diag_msg>(answer).idiag_retrans >= kAttempts;
}

bool is_silent(const tcp_info& connection, std::chrono::milliseconds least) {
  // The two times are milliseconds ago. An answer resets the count of probes, but not that of retransmissions.
  const bool resends_in_vain =
      connection.tcpi_retransmits >= kAttempts && connection.tcpi_last_data_sent < connection.tcpi_last_ack_recv;
  return connection.tcpi_last_ack_recv >= least.count() && (resends_in_vain || connection.tcpi_probes >= kAttempts);
}

}  // namespace

SystemResult<std::vector<SilentPeer>> silent_peers(std::uint16_t own_port, std::chrono::milliseconds least) {
  std::vector<SilentPeer> peers;
  // The details take a lock of each socket, and are seldom needed.
  auto answers = connections_of(own_port, 0);
  if (answers && std::ranges::none_of(*answers, has_been_tried_again)) return peers;
  answers = connections_of(own_port, 1U << (INET_DIAG_INFO - 1));
  if (!answers) return std::unexpected(answers.error());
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
