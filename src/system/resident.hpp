// Keeps pages in memory. A page that the kernel has dropped must be read from the disk, behind all other pending I/O.
#pragma once

#include "system/error.hpp"

namespace matriarch::system {

// What this process has used once, its code above all, stays in memory; what it never uses costs nothing.
// Needs CAP_IPC_LOCK or an RLIMIT_MEMLOCK as large as the address space.
SystemResult<void> keep_used_pages();

}  // namespace matriarch::system
