// Requests to the kernel. libmnl is not used, because the guardian is linked statically and Debian has no static
// library of it.
#pragma once

#include <linux/netlink.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "system/error.hpp"

namespace matriarch::system {

template <typename T>
std::string as_bytes(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// What is missing is zero.
template <typename T>
T from_bytes(std::string_view bytes) {
  T value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

std::string_view beyond(std::string_view bytes, std::size_t count);

// REQUIRES: the size of `value` is a multiple of four.
std::string attribute(std::uint16_t type, std::string_view value);
// Empty: there is none.
std::string_view attribute_in(std::string_view attributes, std::uint16_t type);

// One request of netlink(7), and the bodies of its answers. The kernel answers within the call, so nothing is
// awaited.
SystemResult<std::vector<std::string>> ask_kernel(std::uint16_t type, int flags, const std::string& body,
                                                  int protocol = NETLINK_ROUTE);

}  // namespace matriarch::system
