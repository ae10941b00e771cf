#include "system/page_cache.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>

namespace matriarch::system {

SystemResult<CachedFile> CachedFile::open(const std::string& path) {
  CachedFile file;
  file.fd_ = Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status{};
  if (!file.fd_ || ::fstat(file.fd_.get(), &status) != 0) return failed("open", path);
  if (!S_ISREG(status.st_mode)) return failed_with(ENOENT, "open " + path);
  file.path_ = path;
  file.size_ = static_cast<std::uint64_t>(status.st_size);
  (void)::posix_fadvise(file.fd_.get(), 0, 0, POSIX_FADV_RANDOM);  // advice: without it the kernel only reads more
  return file;
}

SystemResult<std::vector<ByteRange>> CachedFile::cached() const {
  std::vector<ByteRange> ranges;
  if (size_ == 0) return ranges;
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  std::vector<unsigned char> pages((size_ + page - 1) / page);
  void* const mapping = ::mmap(nullptr, size_, PROT_NONE, MAP_SHARED, fd_.get(), 0);
  if (mapping == MAP_FAILED) return failed("map", path_);
  const int error = ::mincore(mapping, size_, pages.data()) == 0 ? 0 : errno;
  ::munmap(mapping, size_);
  if (error != 0) return failed_with(error, "find the cached pages of " + path_);
  for (std::uint64_t i = 0; i < pages.size(); ++i) {
    if ((pages[i] & 1U) == 0) continue;
    if (ranges.empty() || ranges.back().offset + ranges.back().length != i * page)
      ranges.push_back({.offset = i * page});
    ranges.back().length += page;
  }
  return ranges;
}

SystemResult<void> CachedFile::load(std::span<const ByteRange> ranges, bool is_hot) const {
  // The advice only starts the reads, so that the disk works on several. Each pread() waits for its own.
  for (const auto& [offset, length] : ranges)
    (void)::posix_fadvise(fd_.get(), static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_WILLNEED);
  std::vector<char> buffer;
  // A second read moves a page to the kernel's active list.
  for (int pass = is_hot ? 2 : 1; pass > 0; --pass) {
    for (const auto& [offset, length] : ranges) {
      buffer.resize(std::max<std::size_t>(buffer.size(), length));
      if (::pread(fd_.get(), buffer.data(), length, static_cast<off_t>(offset)) < 0) return failed("read", path_);
    }
  }
  return {};
}

}  // namespace matriarch::system
