// An IP address on a network interface of this host: set, removed, and announced to the neighbours.
//
// Each call may wait for a lock of the kernel's network configuration.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "system/error.hpp"

namespace matriarch::system {

class InterfaceAddress {
 public:
  // "10.0.0.100/24", "fd00::100/64". The interface is looked up at each use.
  static SystemResult<InterfaceAddress> parse(std::string_view address, std::string interface);
  const std::string& text() const { return text_; }  // "10.0.0.100/24 on eth0"

  // The kernel removes it after `life`, unless this is called again. Needs CAP_NET_ADMIN.
  SystemResult<void> set(std::chrono::seconds life) const;
  // Succeeds if the address is not set. Needs CAP_NET_ADMIN.
  SystemResult<void> remove() const;
  // When the first IPv4 address of a subnet is removed or expires, the kernel removes all later ones. This sets the
  // interface's promote_secondaries, so that it keeps them. Needs CAP_NET_ADMIN.
  SystemResult<void> spare_other_addresses() const;
  // A gratuitous ARP (RFC 5227) or an unsolicited neighbour advertisement (RFC 4861, 7.2.6). Needs CAP_NET_RAW.
  SystemResult<void> announce() const;
  // After remove(): makes the peer of each TCP connection that this host has at the address send a packet, by a "tickle
  // ACK" as in CTDB. If another host has the address now, that host answers with a reset; otherwise nothing happens.
  // Needs CAP_NET_RAW.
  SystemResult<void> tickle_peers() const;
  // Whether another host has the address, as ARP or neighbour discovery shows. Blocks for `patience`. Needs
  // CAP_NET_ADMIN.
  SystemResult<bool> is_answered(std::chrono::milliseconds patience) const;
  // Whether some interface of this host has the address for longer than `life`.
  SystemResult<bool> outlives(std::chrono::seconds life) const;

 private:
  using Mac = std::array<std::uint8_t, 6>;
  std::string_view bytes() const;
  SystemResult<unsigned> index() const;
  SystemResult<void> change(std::uint16_t type, std::uint16_t flags, const std::string& attributes) const;
  SystemResult<void> send_arp(unsigned index, const Mac& mac) const;
  SystemResult<void> send_advertisement(unsigned index, const Mac& mac) const;

  std::uint8_t family_ = 0, prefix_ = 0;
  std::array<char, 16> bytes_{};
  std::string interface_, text_;
};

// Whether this process has CAP_NET_ADMIN and CAP_NET_RAW, and keeps them through exec.
bool has_ambient_network_rights();
// The processes that this one forks from now on lose both capabilities at their exec.
void keep_network_rights_from_children();

}  // namespace matriarch::system
