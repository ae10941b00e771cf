// Replacing a configuration file on a full disk. Commits wait until postgresql.conf names another synchronous standby,
// and a standby needs its password file to follow a new primary.
//
// Deleting a reserve would not help: when root has filled a disk, the freed blocks are root's. So each file has a
// hidden spare whose blocks are allocated. The spare is overwritten, and the two exchange their names. Blocking.
#pragma once

#include <sys/types.h>

#include <string>

#include "system/error.hpp"

namespace matriarch::postgres {

// Allocates the blocks that the next replacement of `file` needs. Fails if the disk is already full.
system::SystemResult<void> allocate_spare(const std::string& file, mode_t mode);
bool has_spare(const std::string& file);
// Atomic and durable. `content` may get empty lines at its end, because truncating the spare would free its blocks.
system::SystemResult<void> replace_by_spare(const std::string& file, std::string content, mode_t mode);

}  // namespace matriarch::postgres
