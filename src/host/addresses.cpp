#include "host/addresses.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <fstream>
#include <memory>
#include <sstream>

namespace matriarch::host {
namespace {

bool is_plain_text(std::string_view text, std::size_t longest) {
  const auto is_plain = [](unsigned char c) {
    return c < 0x80 && (std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_');
  };
  return !text.empty() && text.size() <= longest && std::ranges::all_of(text, is_plain);
}

// Returns the interface of the default route: the entry of the kernel's IPv4 routing table whose destination is all
// zeros.
std::string way_out() {
  std::ifstream routes("/proc/net/route");
  for (std::string line; std::getline(routes, line);) {
    std::istringstream fields(line);
    std::string interface, destination;
    if (fields >> interface >> destination && destination == "00000000") return interface;
  }
  return {};
}

std::string text_of(const sockaddr& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = address.sa_family == AF_INET
                          ? static_cast<const void*>(&reinterpret_cast<const sockaddr_in&>(address).sin_addr)
                          : &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr;
  return ::inet_ntop(address.sa_family, bytes, text.data(), text.size()) == nullptr ? "" : text.data();
}

bool is_for_other_hosts(const ifaddrs& entry) {
  if (entry.ifa_addr == nullptr || (entry.ifa_flags & IFF_UP) == 0 || (entry.ifa_flags & IFF_LOOPBACK) != 0)
    return false;
  if (entry.ifa_addr->sa_family == AF_INET) return true;
  return entry.ifa_addr->sa_family == AF_INET6 &&
         !IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(entry.ifa_addr)->sin6_addr);
}

std::string name_in_kernel() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace

bool is_plain_name(std::string_view name) {
  return is_plain_text(name, 63);
}

bool is_ip_address(const std::string& text) {
  in6_addr bytes{};
  return !text.contains('\0') &&
         (::inet_pton(AF_INET, text.c_str(), &bytes) == 1 || ::inet_pton(AF_INET6, text.c_str(), &bytes) == 1);
}

bool is_host(const std::string& text) {
  if (is_ip_address(text)) return true;
  const bool is_number = text.find_first_not_of("0123456789.") == std::string::npos;
  return is_plain_text(text, 253) && !is_number && text.front() != '.' && text.front() != '-' && !text.contains("..");
}

std::vector<std::string> own_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, ::freeifaddrs);
  const std::string preferred = way_out();
  std::vector<std::pair<int, std::string>> found;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (!is_for_other_hosts(*entry)) continue;
    const int rank = (entry->ifa_name == preferred ? 0 : 2) + (entry->ifa_addr->sa_family == AF_INET ? 0 : 1);
    found.emplace_back(rank, text_of(*entry->ifa_addr));
  }
  std::stable_sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<std::string> addresses;
  addresses.reserve(found.size());
  for (auto& [rank, address] : found) addresses.push_back(std::move(address));
  return addresses;
}

std::vector<std::string> own_networks() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, ::freeifaddrs);
  std::vector<std::string> networks;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (!is_for_other_hosts(*entry) || entry->ifa_netmask == nullptr) continue;
    int length = 0;
    if (entry->ifa_addr->sa_family == AF_INET) {
      length = std::popcount(reinterpret_cast<const sockaddr_in*>(entry->ifa_netmask)->sin_addr.s_addr);
    } else {
      for (const std::uint8_t byte : reinterpret_cast<const sockaddr_in6*>(entry->ifa_netmask)->sin6_addr.s6_addr)
        length += std::popcount(byte);
    }
    networks.push_back(text_of(*entry->ifa_addr) + "/" + std::to_string(length));
  }
  return networks;
}

std::string host_name() {
  const std::string name = name_in_kernel();
  return name.substr(0, name.find('.'));
}

std::vector<std::string> own_names() {
  std::vector<std::string> names{host_name(), name_in_kernel()};
  // getaddrinfo() returns no aliases, and /etc/hosts often lists the fully qualified name as an alias.
  const hostent* entry = ::gethostbyname2(names.back().c_str(), AF_INET);
  if (entry == nullptr) entry = ::gethostbyname2(names.back().c_str(), AF_INET6);
  if (entry != nullptr) {
    names.emplace_back(entry->h_name);
    for (char** alias = entry->h_aliases; *alias != nullptr; ++alias) names.emplace_back(*alias);
  }
  std::erase_if(names, [own = host_name()](const std::string& name) {
    return !is_host(name) || ::strcasecmp(name.substr(0, name.find('.')).c_str(), own.c_str()) != 0;
  });
  return names;
}

bool resolves(const std::string& host) {
  addrinfo* found = nullptr;
  const addrinfo any{};
  if (::getaddrinfo(host.c_str(), nullptr, &any, &found) != 0) return false;
  ::freeaddrinfo(found);
  return true;
}

// Debian's /etc/hosts gives the host's own name a loopback address.
bool is_this_host(const std::string& host) {
  if (std::ranges::any_of(own_names(),
                          [&](const std::string& name) { return ::strcasecmp(name.c_str(), host.c_str()) == 0; }))
    return true;
  addrinfo* first = nullptr;
  const addrinfo any{};
  if (::getaddrinfo(host.c_str(), nullptr, &any, &first) != 0) return false;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(first, ::freeaddrinfo);
  const std::vector<std::string> own = own_addresses();
  for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next) {
    if (std::ranges::contains(own, text_of(*entry->ai_addr))) return true;
  }
  return false;
}

}  // namespace matriarch::host
