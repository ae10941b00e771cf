// The files of the data directory, and which of their blocks the kernel has cached. All functions block.
#pragma once

#include <stop_token>
#include <string>

#include "postgres/formats/working_set.hpp"
#include "system/page_cache.hpp"

namespace matriarch::postgres {

// A bit for each block of the file. A file that does not exist has none: tables are dropped at any moment, and a
// standby has no unlogged ones. Throws Failure.
BlockSet cached_blocks_of(const std::string& path);

// For all tables and indexes. Throws Failure.
BlocksByFile cached_blocks_below(const std::string& data_directory, const std::stop_token& stop);

// Throws Failure.
void load_blocks(const std::string& path, std::span<const BlockRange> ranges, bool is_hot);

}  // namespace matriarch::postgres
