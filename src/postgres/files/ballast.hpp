// A file in pg_wal that only takes room. It is given up when the disk is full, so that the server can still recover,
// write a checkpoint and remove old WAL.
#pragma once

#include <cstdint>
#include <string>

#include "system/error.hpp"

namespace matriarch::postgres {

// With less nobody writes for long: a promotion alone takes a new file of WAL.
inline constexpr std::uint64_t kLeastFreeBytes = 32 << 20;

enum class Ballast { kNone, kCarried, kReleased };

// Releases it below kLeastFreeBytes, and makes it once as much again would be left beyond that. `free`: bytes, of the
// disk of `wal_directory`. A `size` of 0 removes it. May wait for the disk.
system::SystemResult<Ballast> trim_ballast(const std::string& wal_directory, std::uint64_t size, std::uint64_t free);

}  // namespace matriarch::postgres
