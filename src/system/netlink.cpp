#include "system/netlink.hpp"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <algorithm>

#include "system/fd.hpp"

namespace matriarch::system {

std::string_view beyond(std::string_view bytes, std::size_t count) {
  return bytes.substr(std::min(count, bytes.size()));
}

std::string attribute(std::uint16_t type, std::string_view value) {
  return as_bytes(rtattr{static_cast<std::uint16_t>(sizeof(rtattr) + value.size()), type}).append(value);
}

std::string_view attribute_in(std::string_view attributes, std::uint16_t type) {
  for (rtattr head{}; attributes.size() >= sizeof head; attributes = beyond(attributes, RTA_ALIGN(head.rta_len))) {
    head = from_bytes<rtattr>(attributes);
    if (head.rta_len < sizeof head) break;
    if (head.rta_type == type) return attributes.substr(sizeof head, head.rta_len - sizeof head);
  }
  return {};
}

SystemResult<std::vector<std::string>> ask_kernel(std::uint16_t type, int flags, const std::string& body,
                                                  int protocol) {
  const Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
  nlmsghdr head{.nlmsg_len = static_cast<std::uint32_t>(sizeof head + body.size()),
                .nlmsg_type = type,
                .nlmsg_flags = static_cast<std::uint16_t>(flags | NLM_F_REQUEST)};
  const std::string request = as_bytes(head) + body;
  if (!socket || ::send(socket.get(), request.data(), request.size(), 0) < 0) return failed("netlink");
  std::vector<std::string> answers;
  for (std::string buffer(32 << 10, '\0');;) {
    const ssize_t size = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (size < 0) return failed("netlink");
    for (std::string_view rest(buffer.data(), static_cast<std::size_t>(size)); rest.size() >= sizeof head;
         rest = beyond(rest, NLMSG_ALIGN(head.nlmsg_len))) {
      head = from_bytes<nlmsghdr>(rest);
      if (head.nlmsg_len < sizeof head) return failed_with(EBADMSG, "netlink");
      const auto answer = rest.substr(sizeof head, head.nlmsg_len - sizeof head);
      const bool is_last = head.nlmsg_type == NLMSG_ERROR || head.nlmsg_type == NLMSG_DONE;
      if (is_last && from_bytes<int>(answer) < 0) return failed_with(-from_bytes<int>(answer), "netlink");
      if (is_last) return answers;
      answers.emplace_back(answer);
    }
  }
}

}  // namespace matriarch::system
