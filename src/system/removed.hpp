// How the programs of a node end that was removed from its cluster.
#pragma once

#include <sysexits.h>

#include <cstdlib>

namespace matriarch::system {

// The exit code of store and agent. Neither the guardian nor the systemd unit starts them again.
inline constexpr int kRemoved = 79;

// Scripts know a removed node by EX_CONFIG. systemd must tell it from the other reasons for that code, such as an
// address that is not up yet, after which it tries again.
inline int exit_code_of_service(int code) {
  return code == kRemoved && std::getenv("NOTIFY_SOCKET") == nullptr ? EX_CONFIG : code;
}

}  // namespace matriarch::system
