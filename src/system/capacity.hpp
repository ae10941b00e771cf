// How much memory and how many cores this process can have.
#pragma once

#include <cstdint>
#include <string>

#include "system/error.hpp"

namespace matriarch::system {

struct Capacity {
  std::uint64_t memory = 0;        // bytes
  bool is_memory_limited = false;  // by a control group, to less than the host has
  int cores = 1;
};

// The limits of our control group and of those above it count, in version 1 and 2. `root` is for tests.
SystemResult<Capacity> measure_capacity(const std::string& root = "");

// Bytes that the page cache of this process can grow to, within the same limits.
struct CacheRoom {
  std::uint64_t all = 0;   // memory that is free or holds files
  std::uint64_t idle = 0;  // memory that is free, or holds pages of files that nobody has used again
};
SystemResult<CacheRoom> measure_cache_room(const std::string& root = "");

}  // namespace matriarch::system
