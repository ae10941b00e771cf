#include "postgres/formats/working_set.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

bool is_oid(std::string_view text) {
  return to_number<std::uint32_t>(text).has_value();
}

// "16384", "16384_vm", "16384.2". Temporary tables begin with "t", and only unlogged ones have an "_init".
bool is_name_of_relation(std::string_view name) {
  const std::size_t dot = name.find('.');
  if (dot != std::string_view::npos && !is_oid(name.substr(dot + 1))) return false;
  name = name.substr(0, dot);
  const std::size_t fork = std::min(name.find('_'), name.size());
  return is_oid(name.substr(0, fork)) &&
         (fork == name.size() || name.substr(fork) == "_fsm" || name.substr(fork) == "_vm");
}

// `spanned` counts the bits of `files`. False: the line is invalid.
bool read_line_of_blocks(std::string_view line, std::uint64_t& spanned, BlocksByFile& files) {
  const auto words = split(line, ' ');
  if (words.size() % 2 == 0 || words.size() == 1 || !is_relation_file(words.front())) return false;
  std::vector<BlockRange> ranges;
  std::uint64_t end = 0;
  for (std::size_t i = 1; i < words.size(); i += 2) {
    const auto skipped = to_number<std::uint32_t>(words[i]), count = to_number<std::uint32_t>(words[i + 1]);
    if (!skipped || !count || *count == 0) return false;
    ranges.push_back({.first = end + *skipped, .count = *count});
    end = ranges.back().first + *count;
  }
  if (spanned + end > kMostBlocksSpanned || files.size() >= kMostFiles) return true;
  spanned += end;
  BlockSet& blocks = files[std::string(words.front())];
  for (const BlockRange& range : ranges | std::views::reverse) add_blocks(blocks, range);
  return true;
}

std::uint64_t blocks_read_with(const BlocksByFile& files, std::uint64_t gap) {
  std::uint64_t count = 0;
  for (const auto& [path, blocks] : files) {
    for (const BlockRange& range : ranges_of(blocks, gap)) count += range.count;
  }
  return count;
}

}  // namespace

bool is_relation_file(std::string_view path) {
  const auto parts = split(path, '/');
  if (parts.size() < 2 || !is_name_of_relation(parts.back())) return false;
  if (parts.size() == 2) return parts[0] == "global";
  if (parts.size() == 3) return parts[0] == "base" && is_oid(parts[1]);
  return parts.size() == 5 && parts[0] == "pg_tblspc" && is_oid(parts[1]) && parts[2].starts_with("PG_") &&
         parts[2].find_first_not_of("0123456789_", 3) == std::string_view::npos && is_oid(parts[3]);
}

std::string to_text(const WorkingSet& set) {
  std::string text;
  for (const BlocksByFile* files : {&set.shared_buffers, &set.page_cache}) {
    for (const auto& [path, blocks] : *files) {
      std::string line = path;
      std::uint64_t end = 0;
      for (const auto& [first, count] : ranges_of(blocks)) {
        fmt::format_to(std::back_inserter(line), " {} {}", first - end, count);
        end = first + count;
      }
      if (end > 0 && text.size() + line.size() + 2 < kLongestWorkingSetText) text += line + '\n';
    }
    if (files == &set.shared_buffers) text += '\n';
  }
  return text;
}

model::Result<WorkingSet> parse_working_set(std::string_view text) {
  WorkingSet set;
  BlocksByFile* files = &set.shared_buffers;
  std::uint64_t spanned = 0;
  for (const std::string_view line : lines_of(text)) {
    if (line.empty()) {
      if (std::exchange(files, &set.page_cache) != &set.page_cache) spanned = 0;
    } else if (!read_line_of_blocks(line, spanned, *files)) {
      return std::unexpected("the list of cached blocks has an invalid line");
    }
  }
  return set;
}

std::vector<BlockRange> ranges_of(const BlockSet& blocks, std::uint64_t gap, std::uint64_t longest) {
  std::vector<BlockRange> ranges;
  for (std::size_t block = blocks.find_first(); block != BlockSet::npos; block = blocks.find_next(block)) {
    const bool extends = !ranges.empty() && block - ranges.back().first < longest &&
                         block - ranges.back().first - ranges.back().count <= gap;
    if (!extends) ranges.push_back({.first = block});
    ranges.back().count = block - ranges.back().first + 1;
  }
  return ranges;
}

void add_blocks(BlockSet& blocks, BlockRange range) {
  if (range.count == 0) return;
  blocks.resize(std::max<std::size_t>(blocks.size(), range.first + range.count));
  blocks.set(range.first, range.count, true);
}

void add_blocks(BlockSet& blocks, const BlockSet& more) {
  BlockSet others = more;
  blocks.resize(std::max(blocks.size(), more.size()));
  others.resize(blocks.size());
  blocks |= others;
}

BlockSet without(BlockSet blocks, BlockSet others) {
  others.resize(blocks.size());
  blocks -= others;
  return blocks;
}

WarmingPlan plan_warming(const WorkingSet& set, std::uint64_t most_blocks) {
  WarmingPlan plan;
  std::uint64_t left = most_blocks;
  for (const BlocksByFile* files : {&set.shared_buffers, &set.page_cache}) {
    for (const auto& [path, blocks] : *files) {
      if (left == 0) return plan;
      BlockSet& wanted = plan.wanted[path];
      for (BlockRange range : ranges_of(without(blocks, wanted))) {
        range.count = std::min(range.count, left);
        left -= range.count;
        add_blocks(wanted, range);
      }
    }
  }
  // A cloud's disk transfers about 64 kB in the time of one request.
  for (const std::uint64_t gap : {8U, 2U}) {
    if (plan.gap == 0 && blocks_read_with(plan.wanted, gap) <= most_blocks) plan.gap = gap;
  }
  return plan;
}

}  // namespace matriarch::postgres
