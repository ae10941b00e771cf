#include "postgres/files/file_system.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "postgres/files/spare_files.hpp"
#include "system/disk_space.hpp"
#include "system/fd.hpp"

namespace matriarch::postgres {
namespace {

using model::TroubleKind;

// A checkpoint, a reload and a promotion each make a few files.
constexpr std::uint64_t kLeastFreeInodes = 32;

TroubleKind kind_if_full(Holds holds, TroubleKind of_data) {
  if (holds == Holds::kTablespace) return TroubleKind::kTablespaceFull;
  return holds == Holds::kSharedMemory ? TroubleKind::kSharedMemoryFull : of_data;
}

FileSystemLook measure_room(const std::string& directory, Holds holds) {
  const auto space = system::disk_space(directory);
  if (!space || space->bytes.size == 0) return {};
  const auto& [bytes, inodes] = *space;
  FileSystemLook look{.used = bytes.percent(), .disks = {{directory, bytes.size, bytes.available}}};
  const bool may_be_small = holds == Holds::kTablespace || holds == Holds::kSharedMemory;
  if (bytes.available < kLeastFreeBytes && (!may_be_small || bytes.available < bytes.size / 20)) {
    look.troubles.push_back({kind_if_full(holds, TroubleKind::kDiskFull),
                             fmt::format("only {} MB are free in {}", bytes.available >> 20, directory)});
  }
  if (!inodes) return look;
  look.used = std::max(look.used, inodes->percent());
  if (inodes->available < kLeastFreeInodes) {
    look.troubles.push_back({kind_if_full(holds, TroubleKind::kNoInodes),
                             fmt::format("only {} inodes are free in {}", inodes->available, directory)});
  }
  return look;
}

// The errno with which a new file of one block fails, or 0. Only a new block is counted against a group's quota.
int error_of_new_file(const std::string& directory) {
  const system::Fd fd(::open(directory.c_str(), O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600));
  const std::array<char, 4096> block{};
  return fd && ::write(fd.get(), block.data(), block.size()) >= 0 ? 0 : errno;
}

std::string probe_in(const std::string& directory, Holds holds) {
  return directory + (holds == Holds::kWal ? "/matriarch.probe" : "/pgsql_tmp.matriarch.probe");
}

// No base backup includes these files. A named probe file needs no new disk space, which may be lacking. But DROP
// TABLESPACE fails on a file that it does not know, so a tablespace gets an unnamed one.
system::Fd open_probe(const std::string& directory, Holds holds) {
  if (holds == Holds::kTablespace) return system::Fd(::open(directory.c_str(), O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600));
  return system::Fd(::open(probe_in(directory, holds).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
}

model::Troubles write_a_block(const std::string& directory, Holds holds) {
  const system::Fd fd = open_probe(directory, holds);
  const std::array<char, 512> block{};
  const bool is_written =
      fd && ::pwrite(fd.get(), block.data(), block.size(), 0) == std::ssize(block) && ::fdatasync(fd.get()) == 0;
  const int why = is_written ? error_of_new_file(directory) : errno;
  if (is_written && why != EDQUOT) return {};
  const std::string says = fmt::format("cannot write to {}: {}", directory, std::generic_category().message(why));
  if (why == EIO || why == EROFS) return {{TroubleKind::kDiskFails, says}};
  if (why == EDQUOT) return {{kind_if_full(holds, TroubleKind::kDiskFull), says}};
  // Not every file system supports O_TMPFILE, and a tablespace may be being dropped.
  if (why == ENOSPC || holds == Holds::kTablespace) return {};
  return {{TroubleKind::kDiskUnknown, says}};
}

constexpr std::string_view kSharedMemory = "/dev/shm";

std::string shared_memory_file_of(pid_t postmaster) {
  std::ifstream maps(fmt::format("/proc/{}/maps", postmaster));
  for (std::string word; maps >> word;) {
    if (word.starts_with(fmt::format("{}/PostgreSQL.", kSharedMemory))) return word;
  }
  return {};
}

bool is_removed(const std::string& file) {
  return ::access(file.c_str(), F_OK) != 0 && errno == ENOENT;
}

}  // namespace

void FileSystemLook::add(const FileSystemLook& other) {
  troubles.insert(troubles.end(), other.troubles.begin(), other.troubles.end());
  used = std::max(used, other.used);
  disks.insert(disks.end(), other.disks.begin(), other.disks.end());
}

void with_spare_inodes(const std::string& data_directory, const std::function<void()>& write) {
  std::vector<std::pair<std::string, Holds>> spent{{data_directory, Holds::kData},
                                                   {data_directory + "/pg_wal", Holds::kWal}};
  std::erase_if(spent, [](const auto& one) { return ::unlink(probe_in(one.first, one.second).c_str()) != 0; });
  write();
  // if this fails, the next check tries again
  for (const auto& [directory, holds] : spent) open_probe(directory, holds);
}

FileSystemLook look_at_file_system(const std::string& directory, Holds holds) {
  FileSystemLook look = measure_room(directory, holds);
  if (holds != Holds::kSharedMemory) look.add({write_a_block(directory, holds)});
  return look;
}

model::Troubles look_at_config_file(const std::string& file) {
  std::error_code is_missing;
  const std::filesystem::path target = std::filesystem::canonical(file, is_missing);
  if (is_missing) return {};
  const std::string directory = target.parent_path();
  int why = error_of_new_file(directory);
  if (why == EOPNOTSUPP) {
    const auto space = system::disk_space(directory);
    why = space && space->bytes.size > 0 && space->bytes.available == 0 ? ENOSPC : 0;
  }
  const std::string says = fmt::format("cannot write to {}, which contains {}: {}", directory,
                                       target.filename().string(), std::generic_category().message(why));
  if (why == EIO || why == EROFS) return {{TroubleKind::kDiskFails, says}};
  if (why != ENOSPC && why != EDQUOT) return {};
  return {{has_spare(target) ? TroubleKind::kConfigDiskFull : TroubleKind::kDiskFull, says}};
}

bool are_on_two_devices(const std::string& one, const std::string& other) {
  struct stat first{};
  struct stat second{};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 && first.st_dev != second.st_dev;
}

FileSystemLook SharedMemoryWatch::look(pid_t postmaster, bool sessions_need_it) {
  if (file_.empty() || is_removed(file_)) file_ = shared_memory_file_of(postmaster);  // a crash makes a new one
  const bool is_missing = !file_.empty() && is_removed(file_);
  // It must be missing in two checks, because the postmaster itself may be removing it.
  if (std::exchange(was_missing_, is_missing) && is_missing && sessions_need_it)
    return {{{TroubleKind::kSharedMemoryLost, file_ + " was removed, so no new session can start"}}};
  if (file_.empty()) return {};
  return {look_at_file_system(std::string(kSharedMemory), Holds::kSharedMemory).troubles};
}

}  // namespace matriarch::postgres
