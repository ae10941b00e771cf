// From which address of this host a connection would come.
// Only a header: the guardian links this module statically, and must not get glibc's resolver with it.
#pragma once

#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <memory>
#include <string>

#include "system/fd.hpp"

namespace matriarch::system {

// `target` is an IP address. Empty: there is no route to it. Connecting a datagram socket sends nothing.
inline std::string source_address_towards(const std::string& target) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  if (::getaddrinfo(target.c_str(), "5432", &hints, &found) != 0) return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> end(found, ::freeaddrinfo);
  const Fd socket(::socket(end->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  std::array<char, NI_MAXHOST> text{};
  const bool is_known =
      ::connect(socket.get(), end->ai_addr, end->ai_addrlen) == 0 &&
      ::getsockname(socket.get(), end->ai_addr, &end->ai_addrlen) == 0 &&
      ::getnameinfo(end->ai_addr, end->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0;
  return is_known ? text.data() : "";
}

}  // namespace matriarch::system
