#include "system/interface_address.hpp"

#include <arpa/inet.h>
#include <linux/capability.h>
#include <linux/inet_diag.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <thread>
#include <vector>

#include "system/fd.hpp"
#include "system/file.hpp"
#include "system/netlink.hpp"

namespace matriarch::system {
namespace {

constexpr std::array<unsigned long, 2> kNetworkRights{CAP_NET_ADMIN, CAP_NET_RAW};

template <typename Address>
SystemResult<void> send_packet(const Fd& socket, const std::string& packet, const Address& to) {
  const auto* address = reinterpret_cast<const sockaddr*>(&to);
  if (::sendto(socket.get(), packet.data(), packet.size(), MSG_DONTWAIT, address, sizeof to) >= 0) return {};
  return failed("announce the address");
}

// RFC 1071. REQUIRES: an even size.
std::uint16_t internet_checksum(std::string_view bytes) {
  std::uint32_t sum = 0;
  for (; !bytes.empty(); bytes.remove_prefix(2)) sum += from_bytes<std::uint16_t>(bytes);
  while (sum > 0xFFFF) sum = (sum & 0xFFFFU) + (sum >> 16U);
  return static_cast<std::uint16_t>(~sum);
}

// The segment's sequence number lies outside the peer's window, which makes the peer send an ACK with its own (RFC
// 9293, 3.10.7.4).
SystemResult<void> send_tickle(const Fd& socket, const inet_diag_msg& connection) {
  const inet_diag_sockid& id = connection.id;
  const bool is_v4 = connection.idiag_family == AF_INET;
  const std::size_t size = is_v4 ? sizeof(in_addr) : sizeof(in6_addr);
  const std::string from = as_bytes(id.idiag_src).substr(0, size), to = as_bytes(id.idiag_dst).substr(0, size);
  tcphdr segment{};
  segment.th_sport = id.idiag_sport;
  segment.th_dport = id.idiag_dport;
  segment.th_off = sizeof segment / 4;
  segment.th_flags = TH_ACK;
  segment.th_win = htons(1024);
  segment.th_sum =
      internet_checksum(from + to + as_bytes(htons(IPPROTO_TCP)) + as_bytes(htons(sizeof segment)) + as_bytes(segment));
  if (is_v4) {  // the kernel adds length and checksum
    iphdr head{};
    head.version = 4;
    head.ihl = sizeof head / 4;
    head.ttl = IPDEFTTL;
    head.protocol = IPPROTO_TCP;
    head.saddr = id.idiag_src[0];
    head.daddr = id.idiag_dst[0];
    return send_packet(socket, as_bytes(head) + as_bytes(segment),
                       sockaddr_in{.sin_family = AF_INET, .sin_addr = from_bytes<in_addr>(to)});
  }
  ip6_hdr head{};
  head.ip6_vfc = 6U << 4U;
  head.ip6_plen = htons(sizeof segment);
  head.ip6_nxt = IPPROTO_TCP;
  head.ip6_hlim = IPDEFTTL;
  head.ip6_src = from_bytes<in6_addr>(from);
  head.ip6_dst = from_bytes<in6_addr>(to);
  return send_packet(socket, as_bytes(head) + as_bytes(segment),
                     sockaddr_in6{.sin6_family = AF_INET6, .sin6_addr = head.ip6_dst});
}

}  // namespace

SystemResult<InterfaceAddress> InterfaceAddress::parse(std::string_view address, std::string interface) {
  InterfaceAddress parsed;
  const std::string host(address.substr(0, address.find('/')));
  const std::string_view length = beyond(address, host.size() + 1);
  parsed.family_ = !host.contains(':') ? AF_INET : AF_INET6;
  const auto [end, error] = std::from_chars(length.begin(), length.end(), parsed.prefix_);
  const bool has_length = error == std::errc{} && end == length.end() && parsed.prefix_ <= 8 * parsed.bytes().size();
  if (!has_length || ::inet_pton(parsed.family_, host.c_str(), parsed.bytes_.data()) != 1)
    return failed_with(EINVAL, "parse the address " + std::string(address));
  parsed.text_ = std::string(address) + " on " + interface;
  parsed.interface_ = std::move(interface);
  return parsed;
}

std::string_view InterfaceAddress::bytes() const {
  return {bytes_.data(), family_ == AF_INET ? sizeof(in_addr) : sizeof(in6_addr)};
}

SystemResult<unsigned> InterfaceAddress::index() const {
  const unsigned found = ::if_nametoindex(interface_.c_str());
  if (found == 0) return failed("find the interface", interface_);
  return found;
}

SystemResult<void> InterfaceAddress::change(std::uint16_t type, std::uint16_t flags,
                                            const std::string& attributes) const {
  const auto interface = index();
  if (!interface) return std::unexpected(interface.error());
  const ifaddrmsg which{.ifa_family = family_, .ifa_prefixlen = prefix_, .ifa_index = *interface};
  const auto done = ask_kernel(type, flags | NLM_F_ACK, as_bytes(which) + attribute(IFA_LOCAL, bytes()) + attributes);
  if (!done) return std::unexpected(done.error());
  return {};
}

// For IPv6, the address is usable at once, is never the source of this host's own connections, and does not affect how
// long the route to its network lasts.
SystemResult<void> InterfaceAddress::set(std::chrono::seconds life) const {
  const auto seconds = static_cast<std::uint32_t>(life.count());
  const ifa_cacheinfo times{.ifa_prefered = family_ == AF_INET ? seconds : 0, .ifa_valid = seconds};
  const std::uint32_t flags = family_ == AF_INET ? 0 : IFA_F_NODAD | IFA_F_NOPREFIXROUTE;
  return change(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE,
                attribute(IFA_CACHEINFO, as_bytes(times)) + attribute(IFA_FLAGS, as_bytes(flags)));
}

SystemResult<void> InterfaceAddress::remove() const {
  auto removed = change(RTM_DELADDR, 0, {});
  if (!removed && (removed.error().code == EADDRNOTAVAIL || removed.error().code == ENODEV)) return {};
  return removed;
}

// Read first, since each change wakes whoever watches the links. Set by netlink, since /proc/sys may be read-only.
SystemResult<void> InterfaceAddress::spare_other_addresses() const {
  if (family_ != AF_INET) return {};
  if (read_file("/proc/sys/net/ipv4/conf/" + interface_ + "/promote_secondaries", 16).value_or("") == "1\n") return {};
  const auto interface = index();
  if (!interface) return std::unexpected(interface.error());
  const auto setting =
      attribute(IFLA_INET_CONF, attribute(IPV4_DEVCONF_PROMOTE_SECONDARIES, as_bytes(std::uint32_t{1})));
  const ifinfomsg link{.ifi_index = static_cast<int>(*interface)};
  const auto done =
      ask_kernel(RTM_SETLINK, NLM_F_ACK, as_bytes(link) + attribute(IFLA_AF_SPEC, attribute(AF_INET, setting)));
  if (!done) return failed_with(done.error().code, "set promote_secondaries of " + interface_);
  return {};
}

SystemResult<bool> InterfaceAddress::outlives(std::chrono::seconds life) const {
  const auto all = ask_kernel(RTM_GETADDR, NLM_F_DUMP, as_bytes(ifaddrmsg{.ifa_family = family_}));
  if (!all) return std::unexpected(all.error());
  return std::any_of(all->begin(), all->end(), [&](const std::string& one) {
    const auto attributes = beyond(one, sizeof(ifaddrmsg));
    return attribute_in(attributes, family_ == AF_INET ? IFA_LOCAL : IFA_ADDRESS) == bytes() &&
           from_bytes<ifa_cacheinfo>(attribute_in(attributes, IFA_CACHEINFO)).ifa_valid > life.count();
  });
}

// Deletes the kernel's neighbour entry, so that the kernel asks the network again.
SystemResult<bool> InterfaceAddress::is_answered(std::chrono::milliseconds patience) const {
  const auto interface = index();
  if (!interface) return std::unexpected(interface.error());
  const auto neighbour = [&](std::uint8_t flags) {
    return as_bytes(ndmsg{.ndm_family = family_, .ndm_ifindex = static_cast<int>(*interface), .ndm_flags = flags}) +
           attribute(NDA_DST, bytes());
  };
  auto done = ask_kernel(RTM_DELNEIGH, NLM_F_ACK, neighbour(0));
  if (done || done.error().code == ENOENT)
    done = ask_kernel(RTM_NEWNEIGH, NLM_F_ACK | NLM_F_CREATE, neighbour(NTF_USE));
  if (!done) return std::unexpected(done.error());
  std::this_thread::sleep_for(patience);
  const auto all = ask_kernel(RTM_GETNEIGH, NLM_F_DUMP, as_bytes(ndmsg{.ndm_family = family_}));
  if (!all) return std::unexpected(all.error());
  return std::any_of(all->begin(), all->end(), [&](const std::string& one) {
    return attribute_in(beyond(one, sizeof(ndmsg)), NDA_DST) == bytes() &&
           (from_bytes<ndmsg>(one).ndm_state & NUD_REACHABLE) != 0;
  });
}

SystemResult<void> InterfaceAddress::announce() const {
  const auto interface = index();
  if (!interface) return std::unexpected(interface.error());
  const Fd any(::socket(family_, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq link{};
  interface_.copy(link.ifr_name, sizeof link.ifr_name - 1);
  if (!any || ::ioctl(any.get(), SIOCGIFHWADDR, &link) != 0) return failed("read the MAC address of", interface_);
  if (link.ifr_hwaddr.sa_family != ARPHRD_ETHER) return {};  // a tunnel has no neighbours
  const auto mac = from_bytes<Mac>({link.ifr_hwaddr.sa_data, sizeof(Mac)});
  return family_ == AF_INET ? send_arp(*interface, mac) : send_advertisement(*interface, mac);
}

SystemResult<void> InterfaceAddress::tickle_peers() const {
  const inet_diag_req_v2 open{.sdiag_family = family_,
                              .sdiag_protocol = IPPROTO_TCP,
                              .idiag_states = ~(1U << TCP_LISTEN | 1U << TCP_TIME_WAIT)};
  const auto all = ask_kernel(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, as_bytes(open), NETLINK_SOCK_DIAG);
  if (!all) return failed_with(all.error().code, "list the connections to the address");
  const Fd socket(::socket(family_, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW));
  if (!socket) return failed("open a raw socket");
  SystemResult<void> outcome;
  for (const std::string& one : *all) {
    const auto connection = from_bytes<inet_diag_msg>(one);
    if (!as_bytes(connection.id.idiag_src).starts_with(bytes())) continue;
    if (const auto sent = send_tickle(socket, connection); !sent)
      outcome = failed_with(sent.error().code, "notify the clients of the address");
  }
  return outcome;
}

SystemResult<void> InterfaceAddress::send_arp(unsigned index, const Mac& mac) const {
  const arphdr head{htons(ARPHRD_ETHER), htons(ETHERTYPE_IP), sizeof mac, sizeof(in_addr), htons(ARPOP_REQUEST)};
  const sockaddr_ll everybody{.sll_family = AF_PACKET,
                              .sll_protocol = htons(ETHERTYPE_ARP),
                              .sll_ifindex = static_cast<int>(index),
                              .sll_halen = sizeof mac,
                              .sll_addr = {0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}};
  const Fd socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket) return failed("open a socket for ARP");
  const std::string sender = as_bytes(mac).append(bytes()), target = as_bytes(Mac{}).append(bytes());
  return send_packet(socket, as_bytes(head) + sender + target, everybody);
}

SystemResult<void> InterfaceAddress::send_advertisement(unsigned index, const Mac& mac) const {
  nd_neighbor_advert advertisement{};
  advertisement.nd_na_type = ND_NEIGHBOR_ADVERT;
  advertisement.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
  advertisement.nd_na_target = from_bytes<in6_addr>(bytes());
  sockaddr_in6 all_nodes{.sin6_family = AF_INET6, .sin6_scope_id = index};
  ::inet_pton(AF_INET6, "ff02::1", &all_nodes.sin6_addr);
  const int hops = 255;  // anything else is discarded
  const Fd socket(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6));
  if (!socket || ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops) != 0)
    return failed("open a socket for ICMPv6");
  const nd_opt_hdr option{.nd_opt_type = ND_OPT_TARGET_LINKADDR, .nd_opt_len = 1};
  return send_packet(socket, as_bytes(advertisement) + as_bytes(option) + as_bytes(mac), all_nodes);
}

bool has_ambient_network_rights() {
  return std::ranges::all_of(kNetworkRights, [](unsigned long right) {
    return ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, right, 0L, 0L) == 1;
  });
}

void keep_network_rights_from_children() {
  ::pthread_atfork(nullptr, nullptr, [] {
    for (const unsigned long right : kNetworkRights) ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, right, 0L, 0L);
  });
}

}  // namespace matriarch::system
