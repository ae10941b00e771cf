// How the programs of a node exit after the node was removed from its cluster.
#pragma once

#include <sysexits.h>

#include <cstdlib>

namespace matriarch::system {

// The exit code of store and agent. Neither the guardian nor the systemd unit starts them again.
inline constexpr int kRemoved = 79;

// Scripts recognize a removed node by EX_CONFIG. systemd needs a separate code, to tell it from the other reasons for
// EX_CONFIG, such as an address that is not up yet, after which it tries again.
inline int exit_code_of_service(int code) {
  return code == kRemoved && std::getenv("NOTIFY_SOCKET") == nullptr ? EX_CONFIG : code;
}

}  // namespace matriarch::system
