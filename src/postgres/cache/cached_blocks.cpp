#include "postgres/cache/cached_blocks.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>

namespace matriarch::postgres {
namespace {

std::optional<system::CachedFile> open_if_present(const std::string& path) {
  auto file = system::CachedFile::open(path);
  if (!file && file.error().code == ENOENT) return std::nullopt;
  return model::must(std::move(file));
}

// A directory that cannot be listed belongs to a database that has just been dropped, or is lost+found.
void add_files_below(const std::string& data_directory, const std::string& directory, int depth,
                     const std::stop_token& stop, std::uint64_t& spanned, BlocksByFile& files) {
  std::error_code error;
  const std::filesystem::path place = std::filesystem::path(data_directory) / directory;
  for (std::filesystem::directory_iterator entry(place, error), end; !error && entry != end && !stop.stop_requested();
       entry.increment(error)) {
    const std::string path = directory + "/" + entry->path().filename().string();
    if (depth > 0) add_files_below(data_directory, path, depth - 1, stop, spanned, files);
    if (depth > 0 || !is_relation_file(path) || files.size() >= kMostFiles) continue;
    BlockSet blocks = cached_blocks_of(entry->path());
    if (blocks.none() || spanned + blocks.size() > kMostBlocksSpanned) continue;
    spanned += blocks.size();
    files[path] = std::move(blocks);
  }
}

}  // namespace

BlockSet cached_blocks_of(const std::string& path) {
  const auto file = open_if_present(path);
  if (!file) return BlockSet();
  BlockSet blocks(file->size() / kBlockBytes);
  for (const auto& [offset, length] : model::must(file->cached())) {
    const std::uint64_t first = (offset + kBlockBytes - 1) / kBlockBytes;
    const std::uint64_t end = std::min<std::uint64_t>((offset + length) / kBlockBytes, blocks.size());
    if (end > first) add_blocks(blocks, {.first = first, .count = end - first});
  }
  return blocks;
}

BlocksByFile cached_blocks_below(const std::string& data_directory, const std::stop_token& stop) {
  BlocksByFile files;
  std::uint64_t spanned = 0;
  for (const auto& [directory, depth] : {std::pair{"global", 0}, {"base", 1}, {"pg_tblspc", 3}})
    add_files_below(data_directory, directory, depth, stop, spanned, files);
  return files;
}

void load_blocks(const std::string& path, std::span<const BlockRange> ranges, bool is_hot) {
  std::vector<system::ByteRange> bytes;
  for (const auto& [first, count] : ranges) bytes.push_back({first * kBlockBytes, count * kBlockBytes});
  if (const auto file = open_if_present(path)) model::must(file->load(bytes, is_hot));
}

}  // namespace matriarch::postgres
