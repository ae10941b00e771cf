#include "postgres/files/spare_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

constexpr off_t kSpaceToGrow = 16 << 10;

// PostgreSQL's include_dir skips names that begin with a dot.
std::string spare_of(const std::filesystem::path& file) {
  return file.parent_path() / ("." + file.filename().string() + ".spare");
}

}  // namespace

system::SystemResult<void> allocate_spare(const std::string& file, mode_t mode) {
  const system::Fd current(::open(file.c_str(), O_WRONLY | O_CLOEXEC));
  const system::Fd spare(::open(spare_of(file).c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode));
  struct stat status{};
  if (!current || !spare || ::fstat(current.get(), &status) != 0)
    return system::failed("open the spare file for", file);
  // The file itself too, because it becomes the spare after an exchange.
  for (const system::Fd* one : {&spare, &current}) {
    if (::fallocate(one->get(), FALLOC_FL_KEEP_SIZE, 0, status.st_size + kSpaceToGrow) != 0)
      return system::failed("allocate the spare file for", file);
  }
  return {};
}

bool has_spare(const std::string& file) {
  struct stat current{};
  struct stat spare{};
  return ::stat(file.c_str(), &current) == 0 && ::stat(spare_of(file).c_str(), &spare) == 0 &&
         spare.st_blocks * S_BLKSIZE > current.st_size;
}

system::SystemResult<void> replace_by_spare(const std::string& file, std::string content, mode_t mode) {
  const std::string name = spare_of(file);
  const system::Fd spare(::open(name.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (!spare || ::fstat(spare.get(), &status) != 0 || ::fchmod(spare.get(), mode) != 0)
    return system::failed("open", name);
  content.resize(std::max(content.size(), static_cast<std::size_t>(status.st_size)), '\n');
  errno = ENOSPC;  // the cause of a short write
  if (::pwrite(spare.get(), content.data(), content.size(), 0) != std::ssize(content) || ::fsync(spare.get()) != 0)
    return system::failed("write", name);
  if (::renameat2(AT_FDCWD, name.c_str(), AT_FDCWD, file.c_str(), RENAME_EXCHANGE) != 0)
    return system::failed("exchange " + name + " with", file);
  return system::sync_path(std::filesystem::path(file).parent_path());
}

}  // namespace matriarch::postgres
