// The blocks that a primary has in memory, as it reports them to its standbys, and which of them a standby loads.
//
// The text has a line for each file: its path below the data directory, then pairs of numbers. Each pair is the blocks
// to skip and the blocks that are in memory: "base/5/16384.1 0 12 3 1". The files of shared_buffers come first, then an
// empty line, then those of the kernel's page cache. preload/buffer_list.c writes the first part.
#pragma once

#include <boost/dynamic_bitset.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "model/failure.hpp"
#include "model/names.hpp"

namespace matriarch::postgres {

inline constexpr std::uint64_t kBlockBytes = 8192;
inline constexpr std::size_t kLongestWorkingSetText = std::size_t{32} << 20U;
// For each of the two parts. A bit stands for each block up to the last cached one of a file: 32 MB for 2 TB. A file
// takes about 200 bytes more, and the agent's memory is locked.
inline constexpr std::uint64_t kMostBlocksSpanned = std::uint64_t{1} << 28U;
inline constexpr std::size_t kMostFiles = 100'000;

using BlockSet = boost::dynamic_bitset<>;
using BlocksByFile = std::map<std::string, BlockSet>;

struct WorkingSet {
  BlocksByFile shared_buffers;  // the hottest
  BlocksByFile page_cache;
  bool operator==(const WorkingSet&) const = default;
};

// Whether this path below the data directory is that of a table or index that a standby has too.
bool is_relation_file(std::string_view path);

// Files beyond the limits are left out.
std::string to_text(const WorkingSet& set);
model::Result<WorkingSet> parse_working_set(std::string_view text);

struct BlockRange {
  std::uint64_t first = 0, count = 0;
  bool operator==(const BlockRange&) const = default;
};
// In order. Ranges that are at most `gap` blocks apart are merged, and none is longer than `longest`.
std::vector<BlockRange> ranges_of(const BlockSet& blocks, std::uint64_t gap = 0, std::uint64_t longest = UINT64_MAX);
void add_blocks(BlockSet& blocks, BlockRange range);
void add_blocks(BlockSet& blocks, const BlockSet& more);
BlockSet without(BlockSet blocks, BlockSet others);

struct WarmingPlan {
  BlocksByFile wanted;
  std::uint64_t gap = 0;  // for ranges_of(): reading so many blocks is cheaper than another request, and they fit too
};
// At most `most_blocks`, those of shared_buffers first.
WarmingPlan plan_warming(const WorkingSet& set, std::uint64_t most_blocks);

}  // namespace matriarch::postgres
