// The TCP connections to a port of ours whose other host has stopped answering, as the kernel sees them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "system/error.hpp"

namespace matriarch::system {

struct SilentPeer {
  std::string address;
  std::uint16_t port = 0;
};

// Those that have acknowledged nothing for `least`, although the kernel has tried several times. A peer that is idle,
// or does not read, is not among them: its host still answers.
SystemResult<std::vector<SilentPeer>> silent_peers(std::uint16_t own_port, std::chrono::milliseconds least);

}  // namespace matriarch::system
