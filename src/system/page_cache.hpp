// Which blocks of a file are in the kernel's page cache, and how to get others there.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "system/error.hpp"
#include "system/fd.hpp"

namespace matriarch::system {

struct ByteRange {
  std::uint64_t offset = 0, length = 0;
};

class CachedFile {
 public:
  // ENOENT also for what is not a regular file.
  static SystemResult<CachedFile> open(const std::string& path);

  std::uint64_t size() const { return size_; }
  // The ranges that are in the cache, in order. It reads nothing. The kernel tells this only to the file's owner.
  SystemResult<std::vector<ByteRange>> cached() const;
  // Reads the ranges, all at once. With `is_hot` the kernel keeps them in preference to pages that were used only once.
  SystemResult<void> load(std::span<const ByteRange> ranges, bool is_hot) const;

 private:
  Fd fd_;
  std::string path_;
  std::uint64_t size_ = 0;
};

}  // namespace matriarch::system
