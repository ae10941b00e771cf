// Which user owns the other end of a TCP connection within this machine.
#pragma once

#include <sys/socket.h>

#include <optional>

namespace matriarch::system {

// `end` and `other_end` as the process at `end` would name them: the address it is bound to, and whom it is connected
// with. Nothing when no process of this network namespace holds that socket any more: a socket whose process has closed
// it belongs to root in the kernel's lists.
std::optional<unsigned> owner_of_connection(const sockaddr_storage& end, const sockaddr_storage& other_end);

}  // namespace matriarch::system
