#include "system/socket_owner.hpp"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>

#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <string>

#include "system/netlink.hpp"

namespace matriarch::system {
namespace {

struct End {
  std::array<std::uint32_t, 4> address{};  // as on the wire; of IPv4 the first word
  std::uint16_t port = 0;                  // as on the wire
  bool is_v4 = false;
};

End end_of(const sockaddr_storage& from) {
  End end;
  if (from.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(from);
    end = {.address = {v4.sin_addr.s_addr}, .port = v4.sin_port, .is_v4 = true};
  } else if (from.ss_family == AF_INET6) {
    const auto& v6 = reinterpret_cast<const sockaddr_in6&>(from);
    end.port = v6.sin6_port;
    std::memcpy(end.address.data(), &v6.sin6_addr, sizeof v6.sin6_addr);
    end.is_v4 = IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr) != 0;
    if (end.is_v4) end.address = {end.address[3]};
  }
  return end;
}

struct Answer {
  bool known = false;  // whether the kernel could be asked this way
  std::optional<unsigned> owner = {};
};

std::optional<unsigned> owner_if_held(unsigned owner, unsigned long inode) {
  return inode == 0 ? std::nullopt : std::optional(owner);
}

// One question about one socket: its cost does not grow with their number.
Answer ask_by_netlink(const End& end, const End& other) {
  inet_diag_req_v2 request{.sdiag_protocol = IPPROTO_TCP, .idiag_states = ~0U};
  request.sdiag_family = end.is_v4 ? AF_INET : AF_INET6;
  auto& id = request.id;
  id.idiag_sport = end.port;
  id.idiag_dport = other.port;
  std::memcpy(id.idiag_src, end.address.data(), sizeof id.idiag_src);
  std::memcpy(id.idiag_dst, other.address.data(), sizeof id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const auto answers = ask_kernel(SOCK_DIAG_BY_FAMILY, NLM_F_ACK, as_bytes(request), NETLINK_SOCK_DIAG);
  if (!answers || answers->empty()) return {.known = !answers && answers.error().code == ENOENT};
  const auto found = from_bytes<inet_diag_msg>(answers->front());
  // If no connection matches, the kernel answers with the listening socket.
  if (found.id.idiag_dport != other.port) return {.known = true};
  return {.known = true, .owner = owner_if_held(found.idiag_uid, found.idiag_inode)};
}

std::string as_listed(const End& end, bool v6) {
  std::array<char, 40> text{};
  const auto& at = end.address;
  if (!v6)
    std::snprintf(text.data(), text.size(), "%08X:%04X", at[0], ntohs(end.port));
  else if (end.is_v4)
    std::snprintf(text.data(), text.size(), "%08X%08X%08X%08X:%04X", 0, 0, htonl(0xFFFF), at[0], ntohs(end.port));
  else
    std::snprintf(text.data(), text.size(), "%08X%08X%08X%08X:%04X", at[0], at[1], at[2], at[3], ntohs(end.port));
  return text.data();
}

// Where netlink is forbidden, or the kernel lacks the module.
std::optional<unsigned> look_into(const char* list, const std::string& end, const std::string& other) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(list, "re"), std::fclose);
  if (!file) return std::nullopt;
  std::array<char, 512> line{};
  while (std::fgets(line.data(), line.size(), file.get()) != nullptr) {
    std::array<char, 64> local{}, remote{};
    unsigned owner = 0;
    unsigned long inode = 0;
    const int read = std::sscanf(line.data(), " %*d: %63s %63s %*x %*x:%*x %*x:%*x %*x %u %*u %lu", local.data(),
                                 remote.data(), &owner, &inode);
    if (read == 4 && end == local.data() && other == remote.data()) return owner_if_held(owner, inode);
  }
  return std::nullopt;
}

}  // namespace

std::optional<unsigned> owner_of_connection(const sockaddr_storage& end, const sockaddr_storage& other_end) {
  const End one = end_of(end), other = end_of(other_end);
  if (one.port == 0 || other.port == 0 || one.is_v4 != other.is_v4) return std::nullopt;
  if (const auto answer = ask_by_netlink(one, other); answer.known) return answer.owner;
  if (one.is_v4) {
    if (const auto owner = look_into("/proc/net/tcp", as_listed(one, false), as_listed(other, false))) return owner;
  }
  return look_into("/proc/net/tcp6", as_listed(one, true), as_listed(other, true));
}

}  // namespace matriarch::system
