#include "host/virtual_ip.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <net/if.h>

#include <algorithm>
#include <bit>
#include <memory>
#include <vector>

#include "host/addresses.hpp"
#include "model/json_fields.hpp"
#include "model/quantity.hpp"
#include "system/interface_address.hpp"

namespace matriarch::host {
namespace {

using AddressBytes = std::vector<unsigned char>;

AddressBytes bytes_of(const sockaddr* address) {
  const auto of = [](const auto& field) {
    const auto* first = reinterpret_cast<const unsigned char*>(&field);
    return AddressBytes(first, first + sizeof field);
  };
  if (address == nullptr) return {};
  if (address->sa_family == AF_INET) return of(reinterpret_cast<const sockaddr_in*>(address)->sin_addr);
  return address->sa_family == AF_INET6 ? of(reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr)
                                        : AddressBytes();
}

// Returns the prefix length of the entry's network if `wanted` is in that network, and otherwise 0.
int prefix_around(const AddressBytes& wanted, const ifaddrs& entry) {
  const AddressBytes own = bytes_of(entry.ifa_addr), mask = bytes_of(entry.ifa_netmask);
  if (own.size() != wanted.size() || mask.size() != wanted.size() || (entry.ifa_flags & IFF_LOOPBACK) != 0) return 0;
  int bits = 0;
  for (std::size_t i = 0; i < own.size(); ++i) {
    if (((own[i] ^ wanted[i]) & mask[i]) != 0) return 0;
    bits += std::popcount(mask[i]);
  }
  return bits;
}

}  // namespace

Result<boost::json::object> place_virtual_ip(const std::string& wanted, const std::string& interface) {
  const std::size_t slash = wanted.find('/');
  const std::string host = wanted.substr(0, slash);
  const bool is_v4 = !host.contains(':');
  AddressBytes bytes(is_v4 ? sizeof(in_addr) : sizeof(in6_addr));
  auto prefix = slash == std::string::npos ? std::nullopt : model::parse_integer(wanted.substr(slash + 1));
  const bool has_prefix = prefix && *prefix > 0 && *prefix <= 8 * std::ssize(bytes);
  if (::inet_pton(is_v4 ? AF_INET : AF_INET6, host.c_str(), bytes.data()) != 1 ||
      (slash != std::string::npos && !has_prefix))
    return std::unexpected(fmt::format("'{}' is not a valid address. Examples: 10.0.0.100, 10.0.0.100/24", wanted));
  if (!interface.empty() && ::if_nametoindex(interface.c_str()) == 0)
    return std::unexpected(fmt::format("this host has no interface {}; `ip link` lists them", interface));

  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return std::unexpected(std::string("could not list the addresses of this host"));
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, ::freeifaddrs);
  std::string found = interface;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    const int bits = prefix_around(bytes, *entry);
    if (bits == 0 || bytes_of(entry->ifa_addr) == bytes || (!found.empty() && found != entry->ifa_name)) continue;
    found = entry->ifa_name;
    prefix = prefix.value_or(bits);
  }
  if (found.empty() || !prefix) {
    return std::unexpected(fmt::format(
        "{} is not an unused address in one of this host's subnets. A virtual IP can move only within a subnet", host));
  }
  return boost::json::object{{"address", fmt::format("{}/{}", host, *prefix)}, {"interface", found}};
}

Result<void> require_unused(const boost::json::object& section) {
  constexpr std::chrono::milliseconds kTwoQuestions{1'200};
  const std::string address = model::text_at(section, "address"), host = address.substr(0, address.find('/'));
  if (std::ranges::contains(own_addresses(), host))
    return std::unexpected(host + " already belongs to this host: choose an unused address");
  const auto is_used =
      system::InterfaceAddress::parse(address, model::text_at(section, "interface")).and_then([&](const auto& one) {
        return one.is_answered(kTwoQuestions);
      });
  if (!is_used && is_used.error().code != EPERM)
    return std::unexpected(fmt::format("could not check whether {} is in use: {}", host, is_used.error().message()));
  if (is_used.value_or(false))
    return std::unexpected(fmt::format("{} is in use by another host: choose an unused address", host));
  return {};
}

}  // namespace matriarch::host
