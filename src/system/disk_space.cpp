#include "system/disk_space.hpp"

#include <fcntl.h>
#include <sys/quota.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <format>
#include <fstream>
#include <sstream>

#include "system/fd.hpp"

namespace matriarch::system {
namespace {

// Nothing without quotas, and before Linux 5.14.
std::optional<dqblk> own_quota(const std::string& path) {
  const Fd place(::open(path.c_str(), O_PATH | O_CLOEXEC));
  constexpr unsigned kGetUserQuota = (static_cast<unsigned>(Q_GETQUOTA) << SUBCMDSHIFT) | USRQUOTA;
  dqblk quota{};
  if (::syscall(SYS_quotactl_fd, place.get(), kGetUserQuota, ::geteuid(), &quota) != 0) return std::nullopt;
  return quota;
}

// A soft limit is enforced too, once its grace period is over.
std::uint64_t lower_limit(std::uint64_t soft, std::uint64_t hard) {
  return soft != 0 && (hard == 0 || soft < hard) ? soft : hard;
}

}  // namespace

int Usage::percent() const {
  return static_cast<int>(used * 100 / std::max<std::uint64_t>(used + available, 1));
}

DiskSpace disk_space_in(const struct statvfs& counts) {
  const std::uint64_t block = counts.f_frsize;
  DiskSpace space{
      .bytes = {counts.f_blocks * block, (counts.f_blocks - counts.f_bfree) * block, counts.f_bavail * block},
      .inodes = std::nullopt};
  // CephFS counts the inodes in use as all of them, and has -1 free ones.
  if (counts.f_files != 0 && counts.f_ffree <= counts.f_files)
    space.inodes = {counts.f_files, counts.f_files - counts.f_ffree, counts.f_favail};
  return space;
}

Usage within_quota(Usage of_disk, std::uint64_t used, std::uint64_t limit) {
  const Usage of_quota{limit, used, limit - std::min(used, limit)};
  return limit != 0 && of_quota.available < of_disk.available ? of_quota : of_disk;
}

SystemResult<DiskSpace> disk_space(const std::string& path) {
  struct statvfs counts{};
  if (::statvfs(path.c_str(), &counts) != 0) return failed("read the free space of", path);
  DiskSpace space = disk_space_in(counts);
  const auto quota = own_quota(path);
  if (!quota) return space;
  constexpr std::uint64_t kQuotaBlock = 1024;
  space.bytes = within_quota(space.bytes, quota->dqb_curspace,
                             lower_limit(quota->dqb_bsoftlimit, quota->dqb_bhardlimit) * kQuotaBlock);
  if (space.inodes) {
    space.inodes =
        within_quota(*space.inodes, quota->dqb_curinodes, lower_limit(quota->dqb_isoftlimit, quota->dqb_ihardlimit));
  }
  return space;
}

// A line is "ID PARENT MAJOR:MINOR ROOT PLACE OPTIONS... - TYPE SOURCE OPTIONS" (proc_pid_mountinfo(5)).
std::string shared_pool_in(std::string_view mountinfo, std::uint64_t mount_id) {
  std::istringstream lines{std::string(mountinfo)};
  for (std::string line; std::getline(lines, line);) {
    const auto separator = line.find(" - ");
    if (!line.starts_with(std::format("{} ", mount_id)) || separator == std::string::npos) continue;
    std::string type, source;
    std::istringstream(line.substr(separator + 3)) >> type >> source;
    if (type == "btrfs") return "btrfs " + source;
    if (type == "zfs") return "zfs " + source.substr(0, source.find('/'));
  }
  return {};
}

std::string storage_pool_of(const std::string& path) {
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &status) != 0) return {};
  std::string mounts;
  std::getline(std::ifstream("/proc/self/mountinfo"), mounts, '\0');
  const std::string shared = (status.stx_mask & STATX_MNT_ID) != 0 ? shared_pool_in(mounts, status.stx_mnt_id) : "";
  return shared.empty() ? std::format("device {}:{}", status.stx_dev_major, status.stx_dev_minor) : shared;
}

}  // namespace matriarch::system
